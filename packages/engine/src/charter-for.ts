import { type Charter, hasClock, type TxSnapshot, type Verify } from "@quorate/core";
import type { ClusterConfig } from "@quorate/ports";
import type { TrustedCharters } from "./trusted-charters.ts";

export interface CharterForDependencies {
  readonly charters: Pick<TrustedCharters, "closedAt">;
  readonly verify: Verify;
}

/**
 * The charter under which an id is voted on. Any trustee can write a record, so votes go first: a clock under the
 * charter that the record names, or else under the one in force. Without a clock the named one holds while it counts.
 */
export function charterFor(
  tx: Pick<TxSnapshot, "txId" | "record" | "votes">,
  { set, sets }: Pick<ClusterConfig, "set" | "sets">,
  { charters, verify }: CharterForDependencies,
): Charter {
  const named = tx.record === null ? undefined : sets.get(tx.record.epoch);
  if (named === undefined || named.epoch === set.epoch) return set;
  if (hasClock(tx, named, verify)) return named;
  const counts = named.epoch === set.epoch - 1 && charters.closedAt(named.epoch) === null;
  return counts && !hasClock(tx, set, verify) ? named : set;
}
