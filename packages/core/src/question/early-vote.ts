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
  const { charter, votes } = facts.attempt;
  const early = standings.filter(
    ({ trustee }) => (votes.get(trustee.nodeId) ?? value) !== value && !trustee.isBanned,
  );
  if (early.length === 0 || !convictsMinority(charter)) return [];
  if (attempt === 1) return early;
  // If every attempt were given up, one faulty trustee could use them all. An honest node votes on a
  // retry only with t ready trustees, and 2t − N of those must since have corrected their value.
  // That is more than the faulty trustees can claim.
  const corrected = standings.filter(({ preVote }) => (preVote?.correctedOn ?? 0) >= attempt);
  return corrected.length >= 2 * charter.threshold - charter.trustees.length ? early : [];
}

/** Whether a trustee says that it has signed a vote for another value, which the tally does not show. */
export function hasUnseenVote(
  { value, attempt }: Question,
  { attempt: { votes } }: QuestionFacts,
  { trustee, preVote }: Standing,
): boolean {
  const announced = preVote?.attempt === attempt ? preVote.earlyVote : null;
  return announced !== null && announced !== value && !votes.has(trustee.nodeId);
}

/** The trustees that have voted for this trustee's value on the current attempt, or still could. */
export function possibleVoters(
  question: Question,
  facts: QuestionFacts,
  standings: readonly Standing[],
): readonly Standing[] {
  return standings.filter((one) => {
    if (one.vote !== null) return one.vote === question.value;
    const isFree = !one.preVote?.heldBy.length && !hasUnseenVote(question, facts, one);
    return isFree && isSupporter(one) && one.trustee.isOnline;
  });
}

/**
 * Whether this node may vote beside an early vote. Such votes only serve to start the deadline. At
 * most t − 1 are cast, by the first trustees in the charter's order that could cast one.
 */
export function mayVoteBeside(
  question: Question,
  facts: QuestionFacts,
  standings: readonly Standing[],
): boolean {
  const { charter, votes } = facts.attempt;
  if (votes.size >= votersForClock(charter)) return false;
  const ownPlace = standings.findIndex(({ trustee }) => trustee.nodeId === facts.self);
  const voters = possibleVoters(question, facts, standings).filter(
    (one) => one.vote !== null || standings.indexOf(one) <= ownPlace,
  );
  return voters.length < charter.threshold;
}
