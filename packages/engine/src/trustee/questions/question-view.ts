// How a question looks to a backend. It only informs, and no vote follows from it.

import {
  attemptIn,
  holdersOf,
  isOpenQuestion,
  type NodeId,
  nextStep,
  type PreVote,
  type Question,
  type QuestionFacts,
  type Standing,
  stalledBy,
  standingsOf,
  stateOf,
  type Wait,
  waitFor,
} from "@quorate/core";
import type { Loss } from "../outcomes/known-results.ts";
import type { QuestionView, TrusteeView } from "./questions.ts";

export function viewOf(question: Question, facts: QuestionFacts, settledMs: number): QuestionView {
  const { name, value, result, secondRecord, askedAtMs, expiresAtMs, changedAtMs } = question;
  const isOpen = isOpenQuestion(question);
  const holders = isOpen ? holdersOf(question) : [];
  const isShown = ({ trustee: { nodeId } }: Standing): boolean =>
    isOpen || nodeId === facts.self || question.dissent.some((one) => one.nodeId === nodeId);
  const voted = result === null ? (facts.attempt.ownVote?.value ?? null) : null;
  return {
    name,
    state: stateOf(question),
    value,
    attempt: result?.attempt ?? attemptIn(question),
    wait: isOpen ? waitOf(question, facts, settledMs) : null,
    trustees: standingsOf(question, facts)
      .filter(isShown)
      .map((one) => trusteeView(one, question.attempt, holders)),
    standingVote: voted === value || facts.attempt.isAborted ? null : voted,
    result,
    secondRecord,
    lost: null,
    askedAtMs,
    expiresAtMs,
    changedAtMs,
  };
}

/** The stored result never changes, so that the node votes no more. Only clients see its loss. */
export function withLoss(view: QuestionView, lost: Loss): QuestionView {
  if (lost === "dropped") return { ...view, state: "withdrawn", result: null, lost };
  return { ...view, state: "waiting", wait: waitFor("chain"), result: null, lost };
}

/** A backend that has given no value must not learn the others', or it could just copy them. */
export function withoutOthersValues(view: QuestionView, self: NodeId): QuestionView {
  if (view.result !== null) return view;
  const trustees = view.trustees.map((one) =>
    one.nodeId === self ? one : { ...one, value: null, vote: null },
  );
  return { ...view, trustees };
}

function waitOf(question: Question, facts: QuestionFacts, settledMs: number): Wait {
  const step = nextStep(question, facts, settledMs);
  if (step.kind === "store") return waitOf(step.question, facts, settledMs);
  const isVoting = step.kind === "vote" || ["votes", "chain"].includes(step.wait.kind);
  const excluded = isVoting ? stalledBy(facts, standingsOf(question, facts)) : [];
  if (excluded.length > 0) return waitFor("charter", excluded);
  if (step.kind === "wait") {
    // Just after a confirmation, the trustees that are still held matter more than the settle window.
    const isHeld = ({ value, heldBy }: PreVote): boolean =>
      value === question.value && heldBy.length > 0;
    const looksAhead =
      step.wait.kind === "settling" && !question.isReady && facts.preVotes.values().some(isHeld);
    return looksAhead ? waitOf({ ...question, isReady: true }, facts, settledMs) : step.wait;
  }
  // In BFT mode the log refuses votes on a lone id of an ended charter, and the node repeats them.
  const { isStranded, ownVote } = facts.attempt;
  return waitFor(isStranded && ownVote !== null ? "charter" : "ownNode");
}

function trusteeView(
  { trustee, stance, value, vote, preVote }: Standing,
  attempt: number,
  holders: readonly NodeId[],
): TrusteeView {
  const { nodeId, isOnline, runsOldRelease } = trustee;
  const isReady = preVote?.isReady === true && preVote.attempt === attempt;
  return {
    nodeId,
    stance,
    value,
    vote,
    isReady: isReady || (vote !== null && vote === value),
    isOnline,
    isCorrected: (preVote?.correctedOn ?? 0) > 0,
    isConfirmed: preVote?.isConfirmed === true,
    holds: holders.includes(nodeId),
    heldBy: preVote?.heldBy ?? [],
    runsOldRelease,
  };
}
