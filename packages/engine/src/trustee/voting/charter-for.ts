import { type Charter, hasClock, type TxSnapshot, type Verify } from "@quorate/core";
import type { ClusterConfig } from "@quorate/ports";
import type { TrustedCharters } from "../../shared/contract/trusted-charters.ts";

export interface CharterForDependencies {
  readonly charters: Pick<TrustedCharters, "closedAt">;
  readonly verify: Verify;
}

/**
 * The charter under which an id is voted on. Any trustee can write a record, so votes go first: the charter under which
 * the id has a clock. Without a clock it is the record's while that counts, and else the one in force.
 */
export function charterFor(
  tx: Pick<TxSnapshot, "txId" | "record" | "votes">,
  { set, sets }: Pick<ClusterConfig, "set" | "sets">,
  { charters, verify }: CharterForDependencies,
): Charter {
  if (tx.record === null) return set;
  const counts = ({ epoch }: Charter): boolean =>
    epoch === set.epoch || (epoch === set.epoch - 1 && charters.closedAt(epoch) === null);
  const named = sets.get(tx.record.epoch) ?? set;
  const usual = counts(named) ? named : set;
  // The hot path verifies nothing.
  if ([...tx.votes.values()].every(({ vote }) => vote.epoch === usual.epoch)) return usual;
  const candidates = [named, set, ...[...sets.values()].filter(counts)];
  return [...new Set(candidates)].find((one) => hasClock(tx, one, verify)) ?? usual;
}
