// An early vote is a vote on the current attempt for a value that has since lost its support, or that
// a program has cast without comparing. If t trustees voted for another value, its author would be
// banned. So only t − 1 do, and the attempt ends without a result and without a ban.

import { convictsMinority } from "../evidence/evidence.ts";
import { votersForClock } from "../tally/clock.ts";
import type { QuestionFacts } from "./facts.ts";
import type { Question } from "./question.ts";
import type { Standing } from "./standings.ts";

/** How long each trustee after the first t − 1 waits for the one before it to vote, in ms. */
const TURN_MS = 10_000;

/** The trustees that a result on the current attempt would get banned, and that are protected. */
export function earlyVoters(
  { value, attempt }: Question,
  facts: QuestionFacts,
  standings: readonly Standing[],
): readonly Standing[] {
  const { charter } = facts.attempt;
  const early = standings.filter(({ trustee, vote, preVote }) => {
    // The author announces its vote, because the tally may show it too late.
    const voted = vote ?? (preVote?.attempt === attempt ? preVote.earlyVote : null);
    return voted !== null && voted !== value && !trustee.isBanned;
  });
  if (early.length === 0 || !convictsMinority(charter)) return [];
  if (attempt === 1) return early;
  // If every attempt were given up, one faulty trustee could use them all. An honest node votes on a
  // retry only with t ready trustees, and 2t − N of those must since have corrected their value.
  // That is more than the faulty trustees can claim.
  const corrected = standings.filter(({ preVote }) => (preVote?.correctedOn ?? 0) >= attempt);
  return corrected.length >= 2 * charter.threshold - charter.trustees.length ? early : [];
}

/**
 * How long this node waits before it votes beside an early vote, in ms. The first t − 1 other trustees
 * of the charter vote at once. The rest follow one by one, but only until the deadline has started.
 * @returns null if it must not vote
 */
export function turnInMs(
  { value }: Question,
  { self, attempt: { charter, votes } }: QuestionFacts,
  others: readonly Standing[],
): number | null {
  const places = charter.threshold - 1;
  if ([...votes.values()].filter((voted) => voted === value).length >= places) return null;
  const place = others.findIndex(({ trustee }) => trustee.nodeId === self);
  if (place < places) return 0;
  return votes.size < votersForClock(charter) ? (place - places + 1) * TURN_MS : null;
}
