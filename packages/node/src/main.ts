import { isMainThread } from "node:worker_threads";
import { adviseOnState, nodeSchema, runMain, VERSION } from "@quorate/platform/settings";
import { composeNode } from "./compose.ts";
import { runDocumentThread } from "./documents/thread/run-tasks.ts";

// The threads that hash documents run this same file, so that the node remains one bundle.
if (isMainThread)
  void runMain(
    {
      name: "quorate node",
      description: "Runs one trustee's node.",
      version: VERSION,
      schema: nodeSchema,
      usualFile: "node.json",
      advise: adviseOnState,
    },
    (settings) => composeNode(settings, VERSION, import.meta.filename),
  );
else runDocumentThread();
