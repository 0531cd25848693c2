import { backoffMs } from "../backoff.ts";
import type { NodeId, Value } from "../ids.ts";
import { votersForClock } from "../tally/clock.ts";
import { isOpenQuestion, type Question } from "./question.ts";
import type { AttemptFacts } from "./verdict.ts";

const HOUR_MS = 3_600_000;
/**
 * The pause before a retry that can succeed, in ms. The first retry has none. With the doubling, 64
 * attempts last more than two days.
 */
const HOPEFUL_MS = { first: 10_000, max: HOUR_MS } as const;
/** The pause before a retry for which too few trustees are known, in ms. A month takes 34 of them. */
const HOPELESS_MS = { first: HOUR_MS, max: 24 * HOUR_MS } as const;

/** A vote on the question's current attempt. */
export interface PlannedVote {
  readonly value: Value;
  /** When it is due, in ms since the Unix epoch. */
  readonly atMs: number;
}

/**
 * Decides this trustee's vote on the current attempt, which is the only one that it ever votes on.
 * The first line that matches decides.
 * @returns null if no vote is due before the facts change
 */
export function nextVote(
  question: Question,
  facts: AttemptFacts,
  self: NodeId,
  nowMs: number,
): PlannedVote | null {
  const { value, attempt, valueAttempt, dispute, tries } = question;
  const { ownVote, claim, charter } = facts;
  const now = { value, atMs: nowMs };

  // A question with a record is not open.
  if (!isOpenQuestion(question)) return null;
  if (facts.isAborted || facts.isAbortFinal) return null;
  // Dissent can't stop a claimed result, and would only get this trustee banned.
  if (claim !== null && claim !== (ownVote?.value ?? value)) return null;
  // A vote is binding, so one that the tally has lost is cast again with its own value.
  if (ownVote !== null) return ownVote.isInTally ? null : { value: ownVote.value, atMs: nowMs };
  if (attempt < valueAttempt) return null;
  if (dispute === null && tries === 0) return now;
  if (isContested(value, facts)) return now;
  if (dispute !== null) return null;
  // The deadline runs, so the attempt is used up with or without this vote.
  if (facts.votes().size >= votersForClock(charter)) return now;

  const newcomers = [...facts.votes()].flatMap(([nodeId, voted]) =>
    voted === value ? nodeId : [],
  );
  const atMs = retryAtMs(question, self, newcomers, charter.threshold);
  // A clock that was set back must not prolong the pause.
  return nowMs < question.reachedAtMs ? now : { value, atMs };
}

/**
 * When a waiting question gets its vote on the current attempt, unless others start the deadline.
 * @param newcomers the trustees that have voted for this trustee's value on that attempt
 */
export function retryAtMs(
  { earlierVoters, reachedAtMs, tries }: Question,
  self: NodeId,
  newcomers: readonly NodeId[],
  threshold: number,
): number {
  const wasAbsent = !earlierVoters.includes(self);
  const areEnough = new Set([...earlierVoters, ...newcomers]).size >= threshold;
  if (wasAbsent || areEnough)
    return reachedAtMs + (tries <= 1 ? 0 : backoffMs(tries - 2, HOPEFUL_MS.first, HOPEFUL_MS.max));
  return reachedAtMs + backoffMs(Math.max(0, tries - 1), HOPELESS_MS.first, HOPELESS_MS.max);
}

/**
 * Whether others have opened the attempt with another value: it has started the deadline, or lacks
 * only one vote. A lone vote is not answered. Otherwise one trustee could use up every attempt, and
 * the first backend to correct its value would bind the others to their old ones.
 */
function isContested(value: Value, { votes, charter }: AttemptFacts): boolean {
  const needed = Math.min(votersForClock(charter), charter.threshold - 1);
  const byValue = Map.groupBy(votes().values(), (voted) => voted);
  return [...byValue].some(([voted, { length }]) => voted !== value && length >= needed);
}
