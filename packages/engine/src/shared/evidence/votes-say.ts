import {
  addViolation,
  type Backing,
  backing,
  type Charter,
  clockVoters,
  countVotes,
  hasClock,
  type NodeId,
  type TxRecord,
  type TxSnapshot,
  type ViolationType,
  votersForClock,
} from "@quorate/core";
import type { AbortOptions, TallyFeed } from "@quorate/ports";
import type { Uses } from "../uses.ts";
import { countsIn } from "./verify-violation.ts";
import type { Muted } from "./muted.ts";
import type { TrustedCharters } from "../contract/trusted-charters.ts";

export interface VotesSayDependencies extends Uses<"clock" | "verify" | "config"> {
  readonly store: Pick<TallyFeed, "readViolations">;
  readonly charters: Pick<TrustedCharters, "closedAt">;
  /** Not for a cosigner: it must be able to sign every abort that a submitter has kept, whenever that one started. */
  readonly muted?: Muted | undefined;
}

/** What genuine votes say of a transaction, and under which charter. */
export interface VotesSay {
  readonly charter: Charter;
  readonly backing: Backing;
  /** Its clock runs, or a proven double vote ends it by the charter's policy. Nothing else may be aborted. */
  readonly mayEnd: boolean;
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

/** Violations that their own evidence does not support count for nothing. */
export async function votesSay(
  snapshot: TxSnapshot,
  dependencies: VotesSayDependencies,
  options: AbortOptions,
): Promise<VotesSay> {
  const { store, config, verify, clock, muted } = dependencies;
  const stored =
    snapshot.violations.size > 0 ? await store.readViolations(snapshot.txId, options) : [];
  // Not by the record's epoch: a forger could name one in which a removed key counts.
  const under = (charter: Charter): TxSnapshot => {
    const violations = new Map<NodeId, Set<ViolationType>>();
    for (const violation of stored)
      if (violation.nodeId !== null && countsIn(charter.epoch, violation, config(), verify))
        addViolation(violations, violation.nodeId, violation.type);
    const proven = { ...snapshot, violations };
    return muted?.sift(proven, charter) ?? proven;
  };
  const isTimed = [...config().sets.values()].some(
    (one) => hasClock(snapshot, one, verify) && hasClock(under(one), one, verify),
  );
  const said = openCharters(dependencies).flatMap((charter) => {
    const heard = under(charter);
    const counts = [...countVotes(heard.votes.values())].toSorted(([, a], [, b]) => b - a);
    const isProven = [...heard.violations.values()].some((types) => types.has("DOUBLE_VOTING"));
    const mayEnd = isTimed || (isProven && charter.rules.policy === "strict-abort");
    const enough = counts.filter(([, count]) => count >= charter.threshold);
    return (enough.length > 0 ? enough : [counts[0] ?? [null]]).map(([value]) => {
      const record = recordOf(snapshot, charter, value, clock.nowMs());
      const own = { ...heard, claim: null, record };
      return { charter, backing: backing(own, charter, verify), mayEnd };
    });
  });
  return said.reduce((best, one) => (weightOf(one) > weightOf(best) ? one : best));
}

/** Whether a trustee of any charter has voted on it at all: nothing else tells an id from a made-up one. */
export function isVotedOn(
  snapshot: Pick<TxSnapshot, "txId" | "votes">,
  { config, verify }: Pick<VotesSayDependencies, "config" | "verify">,
): boolean {
  const charters = [...config().sets.values()];
  return charters.some((charter) => clockVoters(snapshot, charter, verify).length > 0);
}

/** Backed before disputed before unbacked, and then by the number of votes; of equals one that may end, then the newer charter. */
function weightOf({ backing: said, mayEnd }: VotesSay): number {
  if (said.kind === "backed") return Number.POSITIVE_INFINITY;
  return said.kind === "dissent" ? Number.MAX_VALUE : said.validVotes + (mayEnd ? 0.5 : 0);
}

export function recordOf(
  { record, votes }: TxSnapshot,
  charter: Charter,
  value: TxRecord["value"],
  nowMs: number,
): TxRecord {
  const { epoch, rules } = charter;
  const deadlineAtMs = record?.deadlineAtMs ?? nowMs + rules.deadlineMs;
  return {
    epoch,
    excluded: record?.epoch === epoch ? record.excluded : [],
    openedAtMs: record?.openedAtMs ?? nowMs,
    deadlineAtMs: votes.size < votersForClock(charter) ? null : deadlineAtMs,
    value,
    unanimous: false,
    thresholdAtMs: value === null ? null : nowMs,
    reason: null,
    offenders: [],
    absent: null,
    chain: null,
  };
}
