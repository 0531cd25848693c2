// The pause before a retry. Up to N − t faulty trustees can make an attempt time out, by saying that
// they are ready and then not voting. The pauses keep them from using up all attempts.

import { LIMITS } from "../limits.ts";
import { votersForClock } from "../tally/clock.ts";
import type { QuestionFacts } from "./facts.ts";
import type { Question } from "./question.ts";
import { isSupporter, type Standing } from "./standings.ts";

/** Maximum pauses of one question that a trustee's return cuts short. */
const RETURNS_MAX = 16;
/**
 * The pauses double until this attempt, and then stay at this fraction of a question's lifetime. Even
 * if the longest ones are cut short, the others add up to more than that lifetime.
 */
const LONGEST = (LIMITS.questionAttemptsMax - RETURNS_MAX) / 2;

export function pauseMs(attempt: number, expireAfterMs: number): number {
  return Math.ceil((expireAfterMs / LONGEST) * 2 ** Math.min(0, attempt - LONGEST));
}

/** When the pause before the current attempt ends, or null if it is over. */
export function pauseEndMs({ attempt, pausedAtMs }: Question, facts: QuestionFacts): number | null {
  const { nowMs, expireAfterMs, attempt: current } = facts;
  // A clock that was set back must not prolong the pause.
  if (pausedAtMs === null || nowMs < pausedAtMs) return null;
  // Once its deadline runs, the attempt is used up with or without this node.
  if (current.votes.size >= votersForClock(current.charter)) return null;
  const endMs = pausedAtMs + pauseMs(attempt, expireAfterMs);
  return nowMs < endMs ? endMs : null;
}

/** Ends the pause if a trustee that the last attempt lacked is here now. Otherwise returns null. */
export function withReturn(question: Question, standings: readonly Standing[]): Question | null {
  const { earlierVoters, returned } = question;
  const back = standings
    .filter((one) => isSupporter(one) && one.trustee.isOnline)
    .map(({ trustee }) => trustee.nodeId)
    .find((nodeId) => !earlierVoters.includes(nodeId) && !returned.includes(nodeId));
  if (back === undefined || returned.length >= RETURNS_MAX) return null;
  return { ...question, pausedAtMs: null, returned: [...returned, back] };
}
