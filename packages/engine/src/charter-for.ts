import { type Charter, hasClock, type TxSnapshot, type Verify } from "@quorate/core";
import type { ClusterConfig } from "@quorate/ports";
import type { TrustedCharters } from "./trusted-charters.ts";

export interface CharterForDependencies {
  readonly charters: Pick<TrustedCharters, "closedAt">;
  readonly verify: Verify;
}

/**
 * The charter under which an id is voted on: the one that its record names, while that counts or the id has a clock under it.
 * Else the one in force, for any trustee can write a record.
 */
export function charterFor(
  tx: Pick<TxSnapshot, "txId" | "record" | "votes">,
  { set, sets }: Pick<ClusterConfig, "set" | "sets">,
  { charters, verify }: CharterForDependencies,
): Charter {
  const named = tx.record === null ? undefined : sets.get(tx.record.epoch);
  if (named === undefined || named.epoch === set.epoch) return set;
  const counts = named.epoch === set.epoch - 1 && charters.closedAt(named.epoch) === null;
  return counts || hasClock(tx, named, verify) ? named : set;
}
