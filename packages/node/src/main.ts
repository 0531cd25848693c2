import { nodeSchema, runMain } from "@quorate/settings";
import { composeNode } from "./compose.ts";
import { VERSION } from "./version.ts";

void runMain(
  {
    name: "quorate node",
    description: "Runs one trustee's node.",
    version: VERSION,
    schema: nodeSchema,
  },
  (settings) => composeNode(settings, VERSION),
);
