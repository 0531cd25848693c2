import type { QuestionTrustee, QuestionView } from "@quorate/api";
import { isoTime, type NodeId, type WaitKind } from "@quorate/core";
import type { QuestionView as Stored, TrusteeView } from "@quorate/engine";

/** The waits whose trustees have nothing left to do. */
const NOT_AWAITED: ReadonlySet<WaitKind> = new Set(["correction", "timeout"]);

/** @param isDryRun whether the other trustees' values are withheld, although the node knows them */
export function questionJson(question: Stored, nodeId: NodeId, isDryRun = false): QuestionView {
  const { name, state, attempt, wait, trustees, result, lost } = question;
  const isOpen = lost === null && (state === "waiting" || state === "disputed");
  const until = wait === null || wait.untilMs === null ? null : isoTime(wait.untilMs);
  const ownVote = trustees.find((one) => one.nodeId === nodeId)?.vote ?? null;
  const standingVote = state === "withdrawn" && lost === null ? ownVote : question.standingVote;
  const isDissentKnown =
    isDryRun || trustees.some(({ stance, value }) => stance === "differs" && value !== null);
  return {
    name,
    nodeId,
    state,
    value: question.value.toString(),
    waitsFor: wait && { kind: wait.kind, trustees: wait.trustees, until },
    trustees: trustees.map((trustee) => trusteeJson(trustee, isOpen)),
    ...(standingVote !== null && { standingVote: standingVote.toString() }),
    attempt,
    nextAttempt: null,
    ...(state === "disputed" && { dispute: isDissentKnown ? "dissent" : "unknown" }),
    awaited: wait === null || NOT_AWAITED.has(wait.kind) ? [] : wait.trustees,
    retryAt: wait?.kind === "pause" ? until : null,
    result: result && { attempt: result.attempt, value: result.value.toString() },
    ...(lost !== null && { lost }),
    askedAt: isoTime(question.askedAtMs),
    expiresAt: isOpen ? isoTime(question.expiresAtMs) : null,
  };
}

function trusteeJson(trustee: TrusteeView, isOpen: boolean): QuestionTrustee {
  const { nodeId, stance, value, vote, heldBy } = trustee;
  return {
    nodeId,
    stance,
    value: value?.toString() ?? null,
    ...(vote !== null && { vote: vote.toString() }),
    ...(trustee.isReady && { ready: true }),
    ...(trustee.isCorrected && { corrected: true }),
    ...(trustee.isConfirmed && { confirmed: true }),
    ...(trustee.holds && { holds: true }),
    ...(heldBy.length > 0 && { heldBy }),
    ...(isOpen && !trustee.isOnline && { offline: true }),
    ...(trustee.runsOldRelease && { oldRelease: true }),
  };
}
