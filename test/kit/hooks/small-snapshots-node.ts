// The node, but it prunes its blocks after a few dozen, so that a short absence needs a snapshot.
import { isMainThread } from "node:worker_threads";
import { composeNode, runDocumentThread } from "@quorate/node";
import { nodeSchema, runMain, VERSION } from "@quorate/platform/settings";
import { SNAPSHOT_LIMITS } from "../../../packages/bft-mode/src/ordering/storage/snapshot-format.ts";

Object.assign(SNAPSHOT_LIMITS, { intervalChars: 24_000, kept: 2 });

if (!isMainThread) runDocumentThread();
else
  void runMain(
    {
      name: "quorate node",
      description: "A node for tests.",
      version: VERSION,
      schema: nodeSchema,
    },
    (settings) => composeNode(settings, VERSION, import.meta.filename),
  );
