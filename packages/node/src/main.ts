import { adviseOnState, nodeSchema, runMain, VERSION } from "@quorate/platform/settings";
import { composeNode } from "./compose.ts";

void runMain(
  {
    name: "quorate node",
    description: "Runs one trustee's node.",
    version: VERSION,
    schema: nodeSchema,
    usualFile: "node.json",
    advise: adviseOnState,
  },
  (settings) => composeNode(settings, VERSION),
);
