import type { SubmitterPorts } from "@quorate/submitter";
import { recordedChain } from "./recorded-chain.ts";
import { recordedSubmissions } from "./recorded-submissions.ts";
import { recordedMaintenance, recordedTally } from "./recorded-tally.ts";
import type { StepLog } from "./step-log.ts";

/**
 * The submitter's ports with each step of this process on record. To be put around the real ones, inside of everything
 * that loses or spoils: what is recorded is what reached the world.
 */
export function withStepLog(ports: SubmitterPorts, log: StepLog): SubmitterPorts {
  const submissions = recordedSubmissions(ports.submissions, log);
  return {
    store: recordedTally(ports.store, log),
    collectorStore: recordedMaintenance(ports.collectorStore, log),
    submissions,
    apiSubmissions: submissions,
    chain: recordedChain(ports.chain, log),
    // A signature that is not stored has no effect, and one that is is recorded with its attempt.
    signer: ports.signer,
    // History is no part of the model.
    audit: ports.audit,
  };
}
