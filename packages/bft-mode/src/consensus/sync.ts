import type { PeerId } from "@quorate/core";
import { type Certified, hashOf, type PacketOf } from "./messages.ts";
import { TIMES } from "./state.ts";
import type { Transition } from "./transition.ts";
import { isQuorum } from "./votes.ts";

// How a trustee learns its peers' heights, and fetches the blocks that it has missed.

export function sendHead(
  next: Transition,
  to: PeerId | null,
  wants = next.context.hasWork(),
): void {
  const { height, standing, nonce } = next.state;
  next.send(to, { kind: "head", height, wants, standing, nonce });
}

export function onHead(next: Transition, from: PeerId, head: PacketOf<"head">): void {
  const { state } = next;
  const isMember = next.isMember(from);
  const rejoin = isMember && head.standing === "rejoining" ? head.nonce : null;
  next.updatePeer(from, { height: head.height, rejoin });
  if (head.standing === "asking") {
    const { newest } = next.peer(from);
    next.send(from, { kind: "recall", nonce: head.nonce, height: state.height, newest });
  }
  if (head.wants && head.height < state.height) sendHead(next, from);
  if (head.wants && head.height === state.height && isMember) state.activeMs ??= next.context.nowMs;
}

export function onFinals(next: Transition, from: PeerId, finals: readonly Certified[]): void {
  const { state } = next;
  const rest = finals.filter(({ block }) => block.height >= state.height);
  if (rest.length > 0) state.fetched = { from, finals: rest };
  if (state.asked !== from) return;
  endWait(next, from);
  if (finals.length === 0) shun(next, from);
}

/**
 * Handles a reply that the requested blocks are pruned. An honest peer can send it, so the peer is
 * only skipped for a while, and is not reported. Another peer may still have the block.
 */
export function onPruned(next: Transition, from: PeerId, height: number): void {
  if (next.state.asked !== from) return;
  endWait(next, from);
  next.updatePeer(from, { shunnedUntilMs: next.context.nowMs + TIMES.fetch });
  if (height === next.state.height) next.effects.push({ kind: "pruned" });
}

/**
 * Ends the wait for a peer's blocks, and moves the peer back in the fetch order by ten times the
 * wait. A Byzantine peer can thus waste at most a tenth of the catch-up time.
 */
function endWait(next: Transition, peer: PeerId): void {
  const { nowMs } = next.context;
  next.updatePeer(peer, { askedMs: nowMs + 10 * (nowMs - next.peer(peer).askedMs) });
  next.state.asked = null;
}

/**
 * Takes the next fetched block, if its certificate is valid. Otherwise the sender is excluded from
 * fetches for a while.
 */
export function takeFetched(next: Transition): Certified | null {
  const { state } = next;
  const [first, ...finals] = state.fetched?.finals ?? [];
  if (state.fetched === null || first === undefined) return null;
  const { block, statements } = first;
  const follows = block.height === state.height && block.parent === state.parent;
  const { lastBlock } = next.context;
  const isCommitted = follows && isQuorum(next, statements, "COMMIT", hashOf(block));
  const isLast = lastBlock?.height === block.height;
  const isFinal = isLast ? follows && lastBlock.hash === hashOf(block) : isCommitted;
  if (!isFinal) shun(next, state.fetched.from);
  state.fetched = isFinal && finals.length > 0 ? { ...state.fetched, finals } : null;
  // Drop the statements unless they were verified, so that no unverified signature is stored.
  return isFinal ? { block, statements: isCommitted ? statements : [] } : null;
}

function shun(next: Transition, peer: PeerId): void {
  next.updatePeer(peer, { height: 0, shunnedUntilMs: next.context.nowMs + TIMES.shun });
  next.effects.push({ kind: "withholding", peer });
}

/** Requests missing blocks from one peer at a time, so that no block is downloaded twice. */
export function catchUp(next: Transition): void {
  const { state, context } = next;
  if (state.asked !== null) {
    const { askedMs, height } = next.peer(state.asked);
    const isAwaited = height > state.height && context.isConnected(state.asked);
    if (isAwaited && next.waitUntil(askedMs + TIMES.fetch) === "waiting") return;
    if (isAwaited) shun(next, state.asked);
    endWait(next, state.asked);
  }
  const source = chooseSource(next);
  if (source === null) return;
  state.behindMs ??= context.nowMs;
  const isOneBehind = next.peer(source).height === state.height + 1;
  if (isOneBehind && next.waitUntil(state.behindMs + TIMES.lag) === "waiting") return;
  state.asked = source;
  next.updatePeer(source, { askedMs: context.nowMs });
  next.send(source, { kind: "fetch", height: state.height });
  next.wakeAt(context.nowMs + TIMES.fetch);
}

/**
 * Picks the least recently asked of the connected peers that are ahead. For each peer that is
 * temporarily excluded, it schedules a tick for the end of the exclusion.
 */
function chooseSource(next: Transition): PeerId | null {
  const { state, context } = next;
  let source: PeerId | null = null;
  for (const [peer, { height, shunnedUntilMs, askedMs }] of state.peers) {
    if (height <= state.height || !context.isConnected(peer)) continue;
    if (next.waitUntil(shunnedUntilMs) === "waiting") continue;
    if (source === null || askedMs <= next.peer(source).askedMs) source = peer;
  }
  return source;
}
