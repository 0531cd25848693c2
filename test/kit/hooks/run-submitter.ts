import { isMainThread, workerData } from "node:worker_threads";
import {
  composeSubmitter,
  type HistoryPorts,
  runHistory,
} from "@quorate/etcd-mode/submitter-program";
import { runMain, submitterSchema, VERSION } from "@quorate/platform/settings";
import {
  type SendingPorts,
  withFaultPoints,
  withLedgerFaultPoints,
  withProjectorFaultPoints,
} from "./faults/faulty-ports.ts";
import { type Hooks, takeHooks } from "./hooks.ts";
import { recordedCollector, withStepLog } from "./steps/recorded-ports.ts";

/**
 * Runs the submitter, with its steps recorded and fault points around its ports.
 * @param spoil a mutant's mistake, outside of both
 */
export function runSubmitter(spoil = (ports: SendingPorts): SendingPorts => ports): Promise<never> {
  const hooks = takeHooks();
  if (!isMainThread) return runHistory(workerData, (bare) => hookedHistory(bare, hooks));
  return runMain(
    {
      name: "quorate submitter",
      description: "A submitter for tests.",
      version: VERSION,
      schema: submitterSchema,
    },
    async (settings) => {
      const { clusterId } = settings;
      return await composeSubmitter(settings, VERSION, process.argv[1], (bare) => {
        const steps = hooks.record({ program: "submitter", name: bare.signer.address, clusterId });
        const real = steps === null ? bare : withStepLog(bare, steps);
        const ports =
          hooks.fault === null ? real : { ...real, ...withFaultPoints(real, hooks.fault) };
        return { ...ports, ...spoil(ports) };
      });
    },
  );
}

function hookedHistory(bare: HistoryPorts, hooks: Hooks): HistoryPorts {
  const { clusterId } = workerData.settings;
  const steps = hooks.record({ program: "history", name: "collector", clusterId });
  const { fault } = hooks;
  const { audit, ledger, collectorStore } = bare;
  return {
    audit: fault === null ? audit : withProjectorFaultPoints(audit, fault),
    ledger: fault === null ? ledger : withLedgerFaultPoints(ledger, fault),
    collectorStore: steps === null ? collectorStore : recordedCollector(collectorStore, steps),
  };
}
