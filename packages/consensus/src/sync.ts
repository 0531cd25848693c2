import type { PeerId } from "@quorate/core";
import { type Certified, hashOf, type PacketOf, type Statement } from "./messages.ts";
import { TIMES, type Turn } from "./state.ts";

// How a trustee gets the blocks that it has missed, and learns whether it may sign.

export function sendHead(turn: Turn, to: PeerId | null): void {
  const { height, standing, nonce } = turn.state;
  turn.send(to, { kind: "head", height, wants: turn.context.hasWork(), standing, nonce });
}

export function onHead(turn: Turn, from: PeerId, head: PacketOf<"head">): void {
  const { state } = turn;
  const isMember = turn.isMember(from);
  const rejoin = isMember && head.standing === "rejoining" ? head.nonce : null;
  turn.note(from, { height: head.height, rejoin });
  if (head.standing === "asking") {
    const { newest } = turn.peer(from);
    turn.send(from, { kind: "recall", nonce: head.nonce, height: state.height, newest });
  }
  if (head.wants && head.height < state.height) sendHead(turn, from);
  if (head.wants && head.height === state.height && isMember) state.activeMs ??= turn.context.nowMs;
}

export function onRecall(turn: Turn, from: PeerId, recall: PacketOf<"recall">): void {
  const { state } = turn;
  const { nonce, height, newest } = recall;
  if (nonce !== state.nonce) return;
  turn.note(from, { height, hasRecalled: true });
  if (newest?.from === state.self && isForgotten(turn, newest) && turn.isGenuine(newest))
    beginRejoin(turn);
}

function isForgotten({ state: { journal } }: Turn, own: Statement): boolean {
  if (journal?.height !== own.height) return own.height > (journal?.height ?? 0);
  const kept = journal.statements.find(({ type }) => type === own.type);
  return own.round > (kept?.round ?? 0) || (own.round === kept?.round && own.hash !== kept.hash);
}

export function beginRejoin(turn: Turn): void {
  if (turn.state.standing === "rejoining") return;
  turn.state.standing = "rejoining";
  turn.persist(null);
  sendHead(turn, null);
}

export function reviewStanding(turn: Turn): void {
  const { state, committee } = turn;
  if (state.standing !== "asking" || !turn.isMember(state.self)) return;
  const answers = committee.filter((peer) => turn.peer(peer).hasRecalled);
  if (state.journal === null) beginRejoin(turn);
  else if (answers.length >= turn.quorum - 1) state.standing = "signing";
}

export function onFinals(turn: Turn, from: PeerId, finals: readonly Certified[]): void {
  const { state } = turn;
  const rest = finals.filter(({ block }) => block.height >= state.height);
  if (rest.length > 0) state.fetched = { from, finals: rest };
  if (state.asked !== from) return;
  endWait(turn, from);
  if (finals.length === 0) shun(turn, from);
}

/** However a wait ends, a long one puts its peer far back. So a liar takes a tenth of the time at most. */
function endWait(turn: Turn, peer: PeerId): void {
  const { nowMs } = turn.context;
  turn.note(peer, { askedMs: nowMs + 10 * (nowMs - turn.peer(peer).askedMs) });
  turn.state.asked = null;
}

/** The next fetched block, if its certificate holds. */
export function takeFetched(turn: Turn): Certified | null {
  const { state } = turn;
  const [next, ...finals] = state.fetched?.finals ?? [];
  if (state.fetched === null || next === undefined) return null;
  const { block, statements } = next;
  const follows = block.height === state.height && block.parent === state.parent;
  const isFinal = follows && turn.isQuorum(statements, "COMMIT", hashOf(block));
  if (!isFinal) shun(turn, state.fetched.from);
  state.fetched = isFinal && finals.length > 0 ? { ...state.fetched, finals } : null;
  return isFinal ? next : null;
}

function shun(turn: Turn, peer: PeerId): void {
  turn.note(peer, { height: 0, shunnedUntilMs: turn.context.nowMs + TIMES.shun });
  turn.effects.push({ kind: "withholding", peer });
}

/** Asks one peer at a time, so nothing comes twice. */
export function catchUp(turn: Turn): void {
  const { state, context } = turn;
  if (state.asked !== null) {
    const { askedMs, height } = turn.peer(state.asked);
    const isAwaited = height > state.height && context.isConnected(state.asked);
    if (isAwaited && !turn.hasCome(askedMs + TIMES.fetch)) return;
    if (isAwaited) shun(turn, state.asked);
    endWait(turn, state.asked);
  }
  const ahead = [...state.peers].filter(
    ([peer, { height, shunnedUntilMs }]) =>
      height > state.height && context.isConnected(peer) && turn.hasCome(shunnedUntilMs),
  );
  const [next] = ahead.toSorted(([, a], [, b]) => Number(a.askedMs > b.askedMs) - 0.5);
  if (next === undefined) return;
  state.behindMs ??= context.nowMs;
  if (next[1].height === state.height + 1 && !turn.hasCome(state.behindMs + TIMES.lag)) return;
  [state.asked] = next;
  turn.note(state.asked, { askedMs: context.nowMs });
  turn.send(state.asked, { kind: "fetch", height: state.height });
  turn.hasCome(context.nowMs + TIMES.fetch);
}
