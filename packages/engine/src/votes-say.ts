import {
  addViolation,
  type Backing,
  backing,
  type Charter,
  countVotes,
  type HeardVote,
  type NodeId,
  type TxRecord,
  type TxSnapshot,
  type Verify,
  type ViolationType,
  votedUnder,
} from "@quorate/core";
import type { AbortOptions, Clock, ClusterConfig, TallyStore } from "@quorate/ports";
import { countsIn } from "./borne-out.ts";
import type { TrustedCharters } from "./trusted-charters.ts";

export interface VotesSayDependencies {
  readonly store: Pick<TallyStore, "readViolations">;
  readonly config: () => ClusterConfig;
  readonly charters: Pick<TrustedCharters, "closedAt">;
  readonly verify: Verify;
  readonly clock: Clock;
}

/** What genuine votes say of a transaction, and under which charter. */
export interface VotesSay {
  readonly charter: Charter;
  readonly backing: Backing;
}

/**
 * The charter in force, and the one before unless the contract is known to take nothing more under it. So what is decided
 * is not lost while no endpoint tells which charters count.
 */
export function openCharters({
  config,
  charters,
}: Pick<VotesSayDependencies, "config" | "charters">): readonly Charter[] {
  const { set, sets } = config();
  const before = [...sets.values()].find(({ epoch }) => epoch === set.epoch - 1);
  return before === undefined || charters.closedAt(before.epoch) !== null ? [set] : [set, before];
}

/** Violations that their own evidence does not bear out count for nothing. */
export async function votesSay(
  snapshot: TxSnapshot,
  dependencies: VotesSayDependencies,
  options: AbortOptions,
): Promise<VotesSay> {
  const { store, config, verify, clock } = dependencies;
  const violations = new Map<NodeId, Set<ViolationType>>();
  if (snapshot.violations.size > 0)
    for (const violation of await store.readViolations(snapshot.txId, options))
      if (
        violation.nodeId !== null &&
        countsIn(snapshot.record?.epoch, violation, config(), verify)
      )
        addViolation(violations, violation.nodeId, violation.type);
  const counts = [...countVotes(snapshot.votes.values())].toSorted(([, a], [, b]) => b - a);
  const said = openCharters(dependencies).flatMap((charter) => {
    const enough = counts.filter(([, count]) => count >= charter.threshold);
    return (enough.length > 0 ? enough : [counts[0] ?? [null]]).map(([value]) => {
      const record = recordOf(snapshot, charter, value, clock.nowMs());
      const own = { ...snapshot, violations, claim: null, record };
      return { charter, backing: backing(own, charter, verify) };
    });
  });
  return said.reduce((best, one) => (weightOf(one) > weightOf(best) ? one : best));
}

/** Whether a trustee of any charter has voted on it at all: nothing else tells an id from a made-up one. */
export function isVotedOn(
  snapshot: Pick<TxSnapshot, "txId" | "votes">,
  {
    config,
    verify,
    heard,
  }: Pick<VotesSayDependencies, "config" | "verify"> & { readonly heard?: HeardVote | undefined },
): boolean {
  const one = [...config().sets.values()].map((charter) => ({ ...charter, threshold: 1 }));
  const values = countVotes(snapshot.votes.values()).keys();
  return [...values].some((value) => votedUnder(snapshot, value, one, verify, heard) !== null);
}

/** Backed before disputed before unbacked, and then by the number of votes; of equals the newer charter. */
function weightOf({ backing: said }: VotesSay): number {
  if (said.kind === "backed") return Number.POSITIVE_INFINITY;
  return said.kind === "dissent" ? Number.MAX_VALUE : said.validVotes;
}

export function recordOf(
  { record }: TxSnapshot,
  { epoch, rules }: Charter,
  value: TxRecord["value"],
  nowMs: number,
): TxRecord {
  return {
    epoch,
    excluded: record?.epoch === epoch ? record.excluded : [],
    openedAtMs: record?.openedAtMs ?? nowMs,
    deadlineAtMs: record?.deadlineAtMs ?? nowMs + rules.deadlineMs,
    value,
    unanimous: false,
    thresholdAtMs: value === null ? null : nowMs,
    reason: null,
    offenders: [],
    absent: null,
    chain: null,
  };
}
