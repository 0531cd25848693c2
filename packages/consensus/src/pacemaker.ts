import { change } from "./round.ts";
import { journalOf } from "./signing.ts";
import { TIMES } from "./state.ts";
import type { Transition } from "./transition.ts";
import { heardFrom, heardOfType } from "./votes.ts";

// When a trustee leaves a round. The model allows that at any time, so only progress rests on it.

/** Moves on for as many rounds as are over. */
export function changeRounds(next: Transition): void {
  const { state } = next;
  for (let round = runTimer(next); round > state.round; round = runTimer(next)) {
    change(next, round);
    state.resentMs = -Infinity;
    sendChangeIfDue(next);
  }
  sendChangeIfDue(next);
}

/**
 * No trustee runs ahead. A round's timer runs only once c trustees have asked for that round or a later
 * one. With N − c + 1 beyond its own round, a trustee joins them. So honest ones stay within a round.
 * @returns the round in which this trustee should be
 */
function runTimer(next: Transition): number {
  const { state, context, committee, quorum } = next;
  const asked = heardOfType(next, "CHANGE").map(({ round }) => round);
  asked.sort((a, b) => b - a);
  const begunRound = Math.max(1, asked[quorum - 1] ?? 0, state.proposal?.statement.round ?? 0);
  if (begunRound >= state.round) state.timerMs ??= context.nowMs;
  const isOver =
    state.timerMs !== null && next.waitUntil(state.timerMs + timeoutMs(next)) === "over";
  const joinedRound = asked[committee.length - quorum] ?? 0;
  return Math.max(isOver ? state.round + 1 : state.round, joinedRound);
}

/** A leader that is disconnected and has not proposed is not waited for. */
function timeoutMs(next: Transition): number {
  const { self, round, proposal } = next.state;
  const leader = next.leaderOf(round) ?? self;
  const isAway = leader !== self && !next.context.isConnected(leader);
  if (isAway && proposal?.statement.round !== round) return 0;
  return Math.min(TIMES.round * 1.5 ** (round - 1), TIMES.roundMax);
}

/** Packets get lost, so the newest CHANGE is repeated. Only its round's leader needs the lock. */
function sendChangeIfDue(next: Transition): void {
  const { state, context } = next;
  const statement = heardFrom(next, state.self, "CHANGE");
  if (statement === undefined) return;
  if (next.waitUntil(state.resentMs + TIMES.resend) === "waiting") return;
  state.resentMs = context.nowMs;
  next.wakeAt(state.resentMs + TIMES.resend);
  for (const peer of next.committee) {
    const lock = peer === next.leaderOf(statement.round) ? journalOf(next).lock : null;
    if (peer !== state.self) next.send(peer, { kind: "statement", statement, lock });
  }
}
