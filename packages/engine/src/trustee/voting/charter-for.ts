import { type Charter, hasClock, type TxSnapshot, type Verify } from "@quorate/core";
import type { ClusterConfig } from "@quorate/core/ports";
import type { TrustedCharters } from "../../shared/contract/trusted-charters.ts";

export interface CharterForDependencies {
  readonly charters: Pick<TrustedCharters, "closedAt">;
  readonly verify: Verify;
}

/**
 * Returns the charter under which to vote on an id. Any trustee can forge a record, so the votes
 * take precedence: use the charter under which enough have voted to start the deadline. Failing
 * that, use the record's charter if it is still valid, or else the current one.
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
  // Fast path: all votes name the expected epoch, so no signature needs verifying.
  if ([...tx.votes.values()].every(({ vote }) => vote.epoch === usual.epoch)) return usual;
  const candidates = [named, set, ...[...sets.values()].filter(counts)];
  return [...new Set(candidates)].find((one) => hasClock(tx, one, verify)) ?? usual;
}
