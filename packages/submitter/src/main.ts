import { adviseOnState, runMain, submitterSchema, VERSION } from "@quorate/settings";
import { composeSubmitter } from "./compose.ts";

void runMain(
  {
    name: "quorate submitter",
    description:
      "Runs the submitter: writes decided values to the chain, and history to PostgreSQL.",
    version: VERSION,
    schema: submitterSchema,
    usualFile: "submitter.json",
    advise: adviseOnState,
  },
  (settings) => composeSubmitter(settings, VERSION),
);
