import type { AbortReason, TxId, Value } from "@quorate/core";
import type { Claim, Decision } from "./entry.ts";
import type { Divergence } from "./fold.ts";

/** How an id has ended, by the ledger. */
export interface Outcome {
  readonly status: "SUBMITTED" | "CONFIRMED" | "ABORTED_BYZANTINE";
  /** The decided value. An id keeps it when it is aborted because its charter has expired. */
  readonly value: Value | null;
  readonly reason: AbortReason | null;
  readonly submission: string | null;
  /** The entry that has set the status. */
  readonly year: number;
  readonly entry: number;
}

/**
 * Each id's outcome over the whole ledger. The fold forgets, and this does not: about 300 bytes an id.
 * A result replaces an abort, for the submitter reverts an abort that the trustees have not signed.
 */
export class Outcomes {
  readonly all = new Map<TxId, Outcome>();
  /** Final results whose decision has not come yet. */
  readonly undecided = new Set<TxId>();

  /** @param claim of an entry that the fold has admitted */
  apply(claim: Claim, at: Pick<Outcome, "year" | "entry">): Divergence | null {
    if (claim.type === "final")
      for (const { txId, value } of claim.results) {
        const before = this.all.get(txId);
        if ((before?.value ?? value) !== value)
          return { invariant: "RULES", message: `${txId} is final with an undecided value` };
        if (before?.value !== value) this.undecided.add(txId);
        const submission = before?.submission ?? claim.submission;
        this.all.set(txId, { status: "CONFIRMED", value, reason: null, submission, ...at });
      }
    for (const decision of claim.type === "decisions" ? claim.decisions : []) {
      const divergence = this.#decide(decision, at);
      if (divergence !== null) return divergence;
    }
    return null;
  }

  #decide(claim: Decision, at: Pick<Outcome, "year" | "entry">): Divergence | null {
    const { txId, reason } = claim;
    const before = this.all.get(txId);
    const value = before?.value ?? claim.value;
    if (claim.value !== null && claim.value !== value)
      return { invariant: "S1", message: `${txId} has the result ${value} already` };
    if (claim.value !== null) this.undecided.delete(txId);
    const mayAbort = value === null || reason === "QUORUM_UNREACHABLE";
    if (before?.status === "CONFIRMED" || (claim.value === null && !mayAbort)) return null;
    const status = claim.value === null ? "ABORTED_BYZANTINE" : "SUBMITTED";
    this.all.set(txId, { status, value, reason, submission: null, ...at });
    return null;
  }
}
