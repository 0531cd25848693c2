import type { PeerId } from "@quorate/core";
import { type Certified, faultsOf } from "./messages.ts";
import { change } from "./round.ts";
import { journalOf } from "./signing.ts";
import { TIMES } from "./state.ts";
import type { Transition } from "./transition.ts";
import { heardFrom, heardOfType } from "./votes.ts";

// Decides when a trustee leaves a round. The TLA+ model allows a round change at any time, so this
// file affects only liveness, never safety.

/**
 * The first round's timeout, as a multiple of a block's usual time from proposal to finality. A
 * whole round takes up to twice that time, because it includes the wait for the proposal. The rest
 * is a margin for slower blocks.
 */
const TIMEOUT_PER_BLOCK_TIME = 4;

/**
 * Records how long a final block took, and adapts the first round's timeout. The timeout follows
 * the median over the last 2f + 1 distinct leaders, so f faulty leaders cannot move it outside the
 * range of the honest leaders' times. A block is timed from its proposal, because any trustee can
 * start a peer's round timer early.
 */
export function timeBlock(next: Transition, final: Certified): void {
  const { state, context, committee } = next;
  const proposed = state.proposal?.statement;
  const ms = context.nowMs - state.proposedMs;
  // This process has not seen the deciding proposal arrive if it is catching up, or has restarted.
  if (!proposed || proposed.round !== final.statements[0]?.round || ms === Infinity) return;
  const faults = faultsOf(committee.length);
  const others = (state.blockTimes?.samples ?? []).filter(
    ({ leader }) => leader !== proposed.from && next.isMember(leader),
  );
  const samples = [{ leader: proposed.from, ms }, ...others].slice(0, 2 * faults + 1);
  const medianMs = samples.toSorted((a, b) => b.ms - a.ms)[faults]?.ms ?? 0;
  const wantedMs = Math.max(TIMES.round, TIMEOUT_PER_BLOCK_TIME * medianMs);
  state.blockTimes = { samples, timeoutMs: Math.min(wantedMs, TIMES.roundMax) };
}

/** Advances past every round that has ended, and sends a CHANGE for each new round. */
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
 * Runs the round timer, and keeps honest trustees within one round of each other. A round's timer
 * starts only once a quorum has asked for that round or a later one. A trustee jumps ahead when so
 * many have asked for a later round that the rest are not a quorum.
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

/** The current round's timeout. It is 0 if the leader is disconnected and has not proposed. */
function timeoutMs(next: Transition): number {
  const { self, round, proposal, blockTimes } = next.state;
  const leader = next.leaderOf(round) ?? self;
  if (isOffline(next, leader) && proposal?.statement.round !== round) return 0;
  const firstMs = blockTimes && !isDeserted(next) ? blockTimes.timeoutMs : TIMES.round;
  return Math.min(firstMs * 1.5 ** (round - 1), TIMES.roundMax);
}

/**
 * Whether some trustees have left the current round, and the connected ones that remain are not a
 * quorum. The round can't finish then, so waiting longer would only delay those that have left.
 */
function isDeserted(next: Transition): boolean {
  const later = heardOfType(next, "CHANGE").filter(({ round }) => round > next.state.round);
  if (later.length === 0) return false;
  const left = new Set(later.map(({ from }) => from));
  const remaining = next.committee.filter((peer) => !left.has(peer) && !isOffline(next, peer));
  return remaining.length < next.quorum;
}

function isOffline({ state, context }: Transition, peer: PeerId): boolean {
  return peer !== state.self && !context.isConnected(peer);
}

/**
 * Sends this trustee's newest CHANGE, and repeats it because packets can be lost. Only the new
 * round's leader receives the locked block.
 */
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
