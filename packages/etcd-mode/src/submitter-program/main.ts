import { isMainThread, workerData } from "node:worker_threads";
import { adviseOnState, runMain, submitterSchema, VERSION } from "@quorate/platform/settings";
import { composeSubmitter } from "./compose.ts";
import { runHistory } from "./thread/run-history.ts";

// The history thread runs this same file, so that the submitter remains one bundle.
if (isMainThread)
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
    (settings) => composeSubmitter(settings, VERSION, import.meta.filename),
  );
else void runHistory(workerData);
