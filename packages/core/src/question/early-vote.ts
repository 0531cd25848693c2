// An early vote is a vote on the current attempt for a value that has since lost its support, or that
// a program has cast without comparing. If t trustees voted for another value, its author would be
// banned. So only t − 1 do, and the attempt ends without a result and without a ban.

import { convictsMinority } from "../evidence/evidence.ts";
import { votersForClock } from "../tally/clock.ts";
import type { QuestionFacts } from "./facts.ts";
import type { Question } from "./question.ts";
import { isSupporter, type Standing } from "./standings.ts";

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
 * Whether this node may vote beside an early vote. Such votes only serve to start the deadline. At
 * most t − 1 are cast, by the first trustees in the charter's order that could cast one.
 */
export function mayVoteBeside(
  { value }: Question,
  { self, attempt: { charter, votes } }: QuestionFacts,
  standings: readonly Standing[],
  early: readonly Standing[],
): boolean {
  if (votes.size >= votersForClock(charter)) return false;
  const ownPlace = standings.findIndex(({ trustee }) => trustee.nodeId === self);
  const mayVote = (one: Standing): boolean =>
    isSupporter(one) && one.trustee.isOnline && !early.includes(one) && !one.preVote?.heldBy.length;
  const voters = standings.filter(
    (one, place) => one.vote === value || (place <= ownPlace && mayVote(one)),
  );
  return voters.length < charter.threshold;
}
