import { adviseOnState, nodeSchema, runMain, VERSION } from "@quorate/settings";
import { composeNode } from "./compose.ts";

void runMain(
  {
    name: "quorate node",
    description: "Runs one trustee's node.",
    version: VERSION,
    schema: nodeSchema,
    advise: adviseOnState,
  },
  (settings) => composeNode(settings, VERSION),
);
