// The node, with its steps recorded and fault points around its ports. Started by `hookedProgram`.
import { isMainThread } from "node:worker_threads";
import { composeNode, runDocumentThread } from "@quorate/node";
import { nodeSchema, runMain, VERSION } from "@quorate/platform/settings";
import { withNodeFaultPoints } from "./faults/faulty-ports.ts";
import { takeHooks } from "./hooks.ts";
import { recordedTally } from "./steps/recorded-ports.ts";

const hooks = takeHooks();

if (!isMainThread) runDocumentThread();
else
  void runMain(
    {
      name: "quorate node",
      description: "A node for tests.",
      version: VERSION,
      schema: nodeSchema,
    },
    (settings) => {
      const { nodeId, clusterId } = settings;
      const steps = hooks.record({ program: "node", name: nodeId, clusterId });
      if (settings.order === "trustees") {
        if (steps === null && hooks.fault === null)
          return composeNode(settings, VERSION, import.meta.filename);
        throw new Error("a node records steps and has fault points only with etcd");
      }
      return composeNode(settings, VERSION, import.meta.filename, (bare) => {
        // Inside of faults: what is recorded is what reached the world.
        const real = steps === null ? bare : { ...bare, store: recordedTally(bare.store, steps) };
        return hooks.fault === null ? real : withNodeFaultPoints(real, hooks.fault);
      });
    },
  );
