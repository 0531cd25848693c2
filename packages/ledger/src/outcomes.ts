import { type AbortReason, formatValue, type TxId, type Value } from "@quorate/core";
import type { Claim, Decision } from "./entry.ts";
import type { Divergence } from "./fold.ts";
import type { Table } from "./table.ts";

/** An id's outcome according to the ledger. */
export interface Outcome {
  readonly status: "SUBMITTED" | "CONFIRMED" | "ABORTED_BYZANTINE";
  /** The decided value. An id keeps it when it is aborted because its charter has expired. */
  readonly value: Value | null;
  readonly reason: AbortReason | null;
  readonly submission: string | null;
  /** The year of the ledger shard whose entry number `entry` set the status. */
  readonly year: number;
  readonly entry: number;
}

type At = Pick<Outcome, "year" | "entry">;

interface OutcomeTables {
  readonly all: Table<TxId, Outcome>;
  /** Ids whose `final` entry came before their decision. */
  readonly undecided: { add(txId: TxId): unknown; delete(txId: TxId): unknown };
}

/**
 * The outcome of each id in a range of ledger entries, in memory. Unlike `Fold`, it never forgets
 * old ids.
 */
export class Outcomes {
  readonly all = new Map<TxId, Outcome>();
  readonly undecided = new Set<TxId>();

  apply(claim: Claim, at: At): Divergence | null {
    return applyOutcomes(this, claim, at);
  }
}

/**
 * Updates the outcomes with one entry. A result replaces an abort, because the submitter reverts an
 * abort that the trustees have not signed.
 * @param claim the content of an entry that `Fold` has accepted
 */
export function applyOutcomes(tables: OutcomeTables, claim: Claim, at: At): Divergence | null {
  if (claim.type === "final")
    for (const { txId, value } of claim.results) {
      const before = tables.all.get(txId);
      if ((before?.value ?? value) !== value)
        return { invariant: "RULES", message: `${txId} is final with an undecided value` };
      if (before?.value !== value) tables.undecided.add(txId);
      const submission = before?.submission ?? claim.submission;
      tables.all.set(txId, { status: "CONFIRMED", value, reason: null, submission, ...at });
    }
  for (const decision of claim.type === "decisions" ? claim.decisions : []) {
    const divergence = decide(tables, decision, at);
    if (divergence !== null) return divergence;
  }
  return null;
}

function decide(tables: OutcomeTables, claim: Decision, at: At): Divergence | null {
  const { txId, reason } = claim;
  const before = tables.all.get(txId);
  const value = before?.value ?? claim.value;
  if (value !== null && claim.value !== null && claim.value !== value)
    return { invariant: "S1", message: `${txId} has the result ${formatValue(value)} already` };
  if (claim.value !== null) tables.undecided.delete(txId);
  const mayAbort = value === null || reason === "QUORUM_UNREACHABLE";
  if (before?.status === "CONFIRMED" || (claim.value === null && !mayAbort)) return null;
  const status = claim.value === null ? "ABORTED_BYZANTINE" : "SUBMITTED";
  tables.all.set(txId, { status, value, reason, submission: null, ...at });
  return null;
}
