import {
  addViolation,
  type Backing,
  backing,
  type Charter,
  clockVoters,
  countVotes,
  excludesFromLoneIds,
  hasClock,
  isProvenSplit,
  type NodeId,
  type TxRecord,
  type TxSnapshot,
  type ViolationType,
  votersForClock,
} from "@quorate/core";
import type { AbortOptions, TallyFeed } from "@quorate/core/ports";
import type { TrustedCharters } from "../contract/trusted-charters.ts";
import type { Uses } from "../uses.ts";
import type { Muted } from "./muted.ts";
import { countsIn } from "./verify-violation.ts";

export interface VotesSayDependencies extends Uses<"clock" | "verify" | "config"> {
  readonly store: Pick<TallyFeed, "readViolations">;
  readonly charters: Pick<TrustedCharters, "closedAt">;
  /**
   * Filters out the votes of banned trustees. A node's cosigner omits it: the filter depends on
   * when a process started, and the cosigner must be able to sign any abort that a submitter has
   * accepted.
   */
  readonly muted?: Muted | undefined;
}

/** The outcome that an id's genuine votes support, and the charter under which they do. */
export interface VotesSay {
  readonly charter: Charter;
  readonly backing: Backing;
  /**
   * Whether the id may be aborted: its deadline has started. Before rules version 3, a proven double
   * vote under `strict-abort` suffices too.
   */
  readonly mayEnd: boolean;
  /**
   * Whether the votes prove that the id can't get a result, by dissent or by a split. Its abort then
   * need not wait for the deadline.
   */
  readonly provesAbort: boolean;
}

type CharterSays = Omit<VotesSay, "provesAbort">;

/**
 * Returns the current charter, and the previous one unless the contract is known to reject it. The
 * previous charter is included when in doubt, so that decided results are not lost during an
 * endpoint outage.
 */
export function openCharters({
  config,
  charters,
}: Pick<VotesSayDependencies, "config" | "charters">): readonly Charter[] {
  const { set, sets } = config();
  const before = [...sets.values()].find(({ epoch }) => epoch === set.epoch - 1);
  return before === undefined || charters.closedAt(before.epoch) !== null ? [set] : [set, before];
}

/**
 * Evaluates an id from its genuine votes. Violations whose evidence does not verify are ignored.
 */
export async function votesSay(
  snapshot: TxSnapshot,
  dependencies: VotesSayDependencies,
  options: AbortOptions,
): Promise<VotesSay> {
  const { store, config, verify } = dependencies;
  const stored =
    snapshot.violations.size > 0 ? await store.readViolations(snapshot.txId, options) : [];
  // Ignore the epoch in the stored record: a forger could name an epoch in which a removed key is
  // valid.
  return evaluate(snapshot, dependencies, (charter) => {
    const violations = new Map<NodeId, Set<ViolationType>>();
    for (const violation of stored)
      if (violation.nodeId !== null && countsIn(charter.epoch, violation, config(), verify))
        addViolation(violations, violation.nodeId, violation.type);
    return violations;
  });
}

/**
 * Like `votesSay`, but it believes the stored violations, and so reads nothing. Use it only to
 * predict what `votesSay` will find.
 */
export function storedVotesSay(
  snapshot: TxSnapshot,
  dependencies: Omit<VotesSayDependencies, "store">,
): VotesSay {
  return evaluate(snapshot, dependencies, () => snapshot.violations);
}

function evaluate(
  snapshot: TxSnapshot,
  dependencies: Omit<VotesSayDependencies, "store">,
  violationsUnder: (charter: Charter) => TxSnapshot["violations"],
): VotesSay {
  const { config, verify, clock, muted } = dependencies;
  const proven = (charter: Charter): TxSnapshot => ({
    ...snapshot,
    violations: violationsUnder(charter),
  });
  const under = (charter: Charter): TxSnapshot =>
    muted?.sift(proven(charter), charter) ?? proven(charter);
  const open = openCharters(dependencies);
  const isTimed = [...config().sets.values()].some(
    (one) => hasClock(snapshot, one, verify) && hasClock(under(one), one, verify),
  );
  const said = open.flatMap((charter) => {
    const heard = under(charter);
    const counts = [...countVotes(heard.votes.values())].toSorted(([, a], [, b]) => b - a);
    const isProven = [...heard.violations.values()].some((types) => types.has("DOUBLE_VOTING"));
    const abortsLoneIds = charter.rules.policy === "strict-abort" && !excludesFromLoneIds(charter);
    const mayEnd = isTimed || (isProven && abortsLoneIds);
    const enough = counts.filter(([, count]) => count >= charter.threshold);
    return (enough.length > 0 ? enough : [counts[0] ?? [null]]).map(([value]) => {
      const record = recordOf(snapshot, charter, value, clock.nowMs());
      const own = { ...heard, claim: null, record };
      return { charter, backing: backing(own, charter, verify), mayEnd };
    });
  });
  const best = said.reduce((before, one) => (weightOf(one) > weightOf(before) ? one : before));
  if (best.backing.kind !== "unbacked" || !best.mayEnd)
    return { ...best, provesAbort: best.backing.kind === "dissent" };
  // The stored record can't be trusted to name the id's charter, so the split must hold under each
  // valid charter that has a vote. Otherwise former trustees could end the current ones' id early.
  const voted = open.filter((charter) => clockVoters(snapshot, charter, verify).length > 0);
  const isSplit = (charter: Charter): boolean => isProvenSplit(proven(charter), charter, verify);
  return { ...best, provesAbort: voted.length > 0 && voted.every(isSplit) };
}

/**
 * Whether any trustee of a recent charter (one in `config().sets`) has voted on the id. Only that
 * distinguishes a real id from a made-up one.
 */
export function isVotedOn(
  snapshot: Pick<TxSnapshot, "txId" | "votes">,
  { config, verify }: Pick<VotesSayDependencies, "config" | "verify">,
): boolean {
  const charters = [...config().sets.values()];
  return charters.some((charter) => clockVoters(snapshot, charter, verify).length > 0);
}

/**
 * Ranks the outcomes that different charters give. A supported result ranks highest, then dissent,
 * then the others by their number of valid votes. A tie goes to the outcome that may be aborted,
 * and then to the newer charter.
 */
function weightOf({ backing: said, mayEnd }: CharterSays): number {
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
