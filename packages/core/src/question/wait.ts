import type { NodeId } from "../ids.ts";
import { votersForClock } from "../tally/clock.ts";
import type { QuestionFacts } from "./facts.ts";
import type { Question } from "./question.ts";
import { isSupporter, leadingValue, namesOf, type Standing } from "./standings.ts";

export const WAIT_KINDS = [
  /** Too few trustees have this value. `trustees` have none, or have withdrawn or given it up. */
  "values",
  /** `trustees` hold the question, until they have this value or this trustee confirms it. */
  "hold",
  /** No value can reach t unless a trustee corrects its own. `trustees` have other values. */
  "agreement",
  /** t trustees, which are `trustees`, have another value. Only this trustee's value differs. */
  "correction",
  /** The question needs some of `trustees`, and this node can't reach theirs. */
  "connection",
  /** The question needs some of `trustees`, which are banned. */
  "ban",
  /** The question needs some of `trustees`, which run 0.7.0 and must give a value for `attempt`. */
  "oldRelease",
  /** t trustees have this value, and the node waits until `untilMs` for any dissent. */
  "settling",
  /** An attempt was aborted, and the next begins at `untilMs`, or when a missing trustee returns. */
  "pause",
  /** `trustees` have this value, but their nodes are not ready to vote, as under a hold. */
  "readiness",
  /** This node can't sign its vote yet. It may be catching up, or overloaded. */
  "ownNode",
  /**
   * The attempt was opened under an earlier charter, and the tally has yet to drop it. It takes no
   * vote, or none from `trustees`, which were banned under that charter.
   */
  "charter",
  /** The votes of `trustees` are due. The attempt times out at `untilMs`. */
  "votes",
  /** `trustees` have voted for another value, so the attempt must time out, at `untilMs`. */
  "timeout",
  /** The attempt is aborted, and the abort is not final yet. It can't be before `untilMs`. */
  "abort",
  /** t trustees have voted for one value, which is not final on the chain yet. */
  "chain",
] as const;

export type WaitKind = (typeof WAIT_KINDS)[number];

/** What an open question waits for. Removing that cause moves the question on. */
export interface Wait {
  readonly kind: WaitKind;
  readonly trustees: readonly NodeId[];
  /** In ms since the Unix epoch. Null if the wait has no known end. */
  readonly untilMs: number | null;
}

export function waitFor(
  kind: WaitKind,
  standings: readonly Standing[] = [],
  untilMs: number | null = null,
): Wait {
  return { kind, trustees: namesOf(standings), untilMs };
}

/**
 * The supporters whose exclusion (rule 7) stalls the attempt: the others are too few even to start its
 * deadline. With one such supporter, that needs t ≤ (N + 1) / 2, as in 2 of 3.
 */
export function stalledBy(
  { attempt: { excluded, charter, claim } }: QuestionFacts,
  standings: readonly Standing[],
): readonly Standing[] {
  const isExcluded = ({ trustee }: Standing): boolean => excluded.includes(trustee.nodeId);
  const voters = standings.filter((one) => isSupporter(one) || one.vote !== null);
  const counted = voters.filter((one) => !isExcluded(one));
  if (claim !== null || counted.length >= votersForClock(charter)) return [];
  return standings.filter((one) => isExcluded(one) && isSupporter(one));
}

/** Returns why this trustee's value lacks the support of t trustees, or null if it has it. */
export function lackOfSupport(
  question: Question,
  { charter: { threshold } }: QuestionFacts,
  standings: readonly Standing[],
): Wait | null {
  const hasDissent = question.dissent.length > 0;
  const leading = hasDissent ? leadingValue(standings, threshold) : null;
  if (leading !== null && leading !== question.value)
    return waitFor(
      "correction",
      standings.filter(({ value }) => value === leading),
    );
  const needed = threshold - standings.filter(isSupporter).length;
  if (needed <= 0) return null;

  const others = standings.filter((one) => !isSupporter(one) && !one.trustee.isBanned);
  if (others.length < needed)
    return waitFor(
      "ban",
      standings.filter(({ trustee }) => trustee.isBanned),
    );
  const silent = others.filter(({ stance }) => stance !== "differs");
  if (silent.length < needed)
    return waitFor(
      "agreement",
      others.filter(({ stance }) => stance === "differs"),
    );
  const offline = silent.filter(({ trustee }) => !trustee.isOnline);
  if (silent.length - offline.length < needed) return waitFor("connection", offline);
  // After differing votes, release 0.7.0 votes again only on a command.
  const wasDisputed = question.attempt > 1 && question.earlierVoters.length === 0;
  const old = silent.filter(({ trustee }) => wasDisputed && trustee.runsOldRelease);
  return silent.length - old.length < needed
    ? waitFor("oldRelease", old)
    : waitFor("values", silent);
}
