// The node, with its steps recorded and fault points around its ports. Started by `hookedProgram`.
import { composeNode } from "@quorate/node";
import { nodeSchema, runMain, VERSION } from "@quorate/settings";
import { withNodeFaultPoints } from "./faults/faulty-ports.ts";
import { takeHooks } from "./hooks.ts";
import { recordedTally } from "./steps/recorded-ports.ts";

const hooks = takeHooks();

void runMain(
  { name: "quorate node", description: "A node for tests.", version: VERSION, schema: nodeSchema },
  (settings) => {
    const { nodeId, clusterId } = settings;
    return composeNode(settings, VERSION, (bare) => {
      const steps = hooks.record({ program: "node", name: nodeId, clusterId });
      // Inside of faults: what is recorded is what reached the world.
      const real = steps === null ? bare : { ...bare, store: recordedTally(bare.store, steps) };
      return hooks.fault === null ? real : withNodeFaultPoints(real, hooks.fault);
    });
  },
);
