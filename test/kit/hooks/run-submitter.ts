import { composeSubmitter, type SubmitterPorts } from "@quorate/etcd-mode/submitter-program";
import { runMain, submitterSchema, VERSION } from "@quorate/platform/settings";
import type { FaultPoint } from "./faults/fault-point.ts";
import {
  type SendingPorts,
  withFaultPoints,
  withLedgerFaultPoints,
  withProjectorFaultPoints,
} from "./faults/faulty-ports.ts";
import { takeHooks } from "./hooks.ts";
import { withStepLog } from "./steps/recorded-ports.ts";

/**
 * Runs the submitter, with its steps recorded and fault points around its ports.
 * @param spoil a mutant's mistake, outside of both
 */
export function runSubmitter(spoil = (ports: SendingPorts): SendingPorts => ports): Promise<never> {
  const hooks = takeHooks();
  return runMain(
    {
      name: "quorate submitter",
      description: "A submitter for tests.",
      version: VERSION,
      schema: submitterSchema,
    },
    async (settings) => {
      const { clusterId } = settings;
      return await composeSubmitter(settings, VERSION, (bare) => {
        const steps = hooks.record({ program: "submitter", name: bare.signer.address, clusterId });
        const real = steps === null ? bare : withStepLog(bare, steps);
        const ports = hooks.fault === null ? real : faulty(real, hooks.fault);
        return { ...ports, ...spoil(ports) };
      });
    },
  );
}

const faulty = (ports: SubmitterPorts, fault: FaultPoint): SubmitterPorts => ({
  ...ports,
  ...withFaultPoints(ports, fault),
  audit: withProjectorFaultPoints(ports.audit, fault),
  ledger: withLedgerFaultPoints(ports.ledger, fault),
});
