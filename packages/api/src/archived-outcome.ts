// A node reports an archived id's outcome only in the message of TX_ARCHIVED. Observers and command
// lines of other releases parse that message, so its wording must not change. A hash follows it
// in its usual form.

import { valueInFull } from "./questions/value-text.ts";

/**
 * The outcome of an archived id. RECORDED means that the node has read the value from the contract.
 * SUBMIT and ABORT are the stored decision, which is unverified.
 */
export type ArchivedOutcome =
  | { readonly kind: "RECORDED" | "SUBMIT"; readonly value: bigint }
  | { readonly kind: "ABORT"; readonly reason: string };

/** Formats an outcome for the `{outcome}` placeholder in the message of the error TX_ARCHIVED. */
export function formatArchivedOutcome(outcome: ArchivedOutcome): string {
  if (outcome.kind === "ABORT") return `etcd says that it was aborted: ${outcome.reason}`;
  const decimal = outcome.value.toString();
  const inFull = valueInFull(decimal);
  const asHash = inFull === decimal ? "" : ` (as a hash: ${inFull})`;
  if (outcome.kind === "RECORDED") return `the contract holds ${decimal} for it${asHash}`;
  return `etcd says that it was submitted with value ${decimal}${asHash}`;
}

/** Reads the message of TX_ARCHIVED. Null if it names no outcome, as in the refusal of a vote. */
export function parseArchivedOutcome(message: string): ArchivedOutcome | null {
  const recorded = /the contract holds (\d+) for it/.exec(message)?.[1];
  if (recorded !== undefined) return { kind: "RECORDED", value: BigInt(recorded) };
  const submitted = /it was submitted with value (\d+)/.exec(message)?.[1];
  if (submitted !== undefined) return { kind: "SUBMIT", value: BigInt(submitted) };
  const reason = /it was aborted: (\w+)/.exec(message)?.[1];
  return reason === undefined ? null : { kind: "ABORT", reason };
}
