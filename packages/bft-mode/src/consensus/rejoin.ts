import type { PeerId } from "@quorate/core";
import type { Block, PacketOf, Statement } from "./messages.ts";
import { emptyJournal } from "./state.ts";
import { sendHead } from "./sync.ts";
import type { Transition } from "./transition.ts";
import { isGenuine } from "./votes.ts";

// The TLA+ model assumes that a trustee remembers everything it has signed. These rules stop a
// trustee with a lost or outdated journal from signing until it can no longer contradict its
// earlier statements.

export function onRecall(next: Transition, from: PeerId, recall: PacketOf<"recall">): void {
  const { state } = next;
  const { nonce, height, newest } = recall;
  if (nonce !== state.nonce) return;
  next.updatePeer(from, { height, hasRecalled: true });
  if (newest?.from === state.self && isForgotten(next, newest) && isGenuine(next, newest))
    beginRejoin(next);
}

function isForgotten({ state: { journal } }: Transition, own: Statement): boolean {
  if (journal?.height !== own.height) return own.height > (journal?.height ?? 0);
  const kept = journal.statements.find(({ type }) => type === own.type);
  return own.round > (kept?.round ?? 0) || (own.round === kept?.round && own.hash !== kept.hash);
}

function beginRejoin(next: Transition): void {
  if (next.state.standing === "rejoining") return;
  next.state.standing = "rejoining";
  next.persist(null);
  sendHead(next, null);
}

export function reviewStanding(next: Transition): void {
  const { state, committee } = next;
  if (state.standing !== "asking" || !next.isMember(state.self)) return;
  const answers = committee.filter((peer) => next.peer(peer).hasRecalled);
  if (state.journal === null) beginRejoin(next);
  else if (answers.length >= next.quorum - 1) state.standing = "signing";
}

/** The nonces of the trustees that wait to sign again because their journal is lost or outdated. */
export function waitingRejoins(next: Transition): string[] {
  return next.committee.flatMap((peer) => next.peer(peer).rejoin ?? []);
}

/**
 * Completes the rejoin of each trustee whose nonce is in this final block. A trustee signs at a
 * height only after the previous height is final, and a block with its new nonce was made after all
 * its forgotten statements. So it can safely sign from the next height on.
 */
export function applyRejoins(next: Transition, block: Block): void {
  const { state } = next;
  for (const [peer, { rejoin }] of state.peers)
    if (rejoin !== null && block.rejoins.includes(rejoin)) next.updatePeer(peer, { rejoin: null });
  if (state.standing === "rejoining" && block.rejoins.includes(state.nonce)) {
    state.standing = "signing";
    next.persist(emptyJournal(state.height));
  }
  if (block.proposer === state.self) onOwnBlock(next, block.height);
}

/**
 * Starts a rejoin if this trustee proposed a final block above its journal's height. This detects
 * an outdated journal even if the peers have restarted and forgotten the trustee's statements.
 */
export function onOwnBlock(next: Transition, height: number): void {
  if (height > (next.state.journal?.height ?? 0)) beginRejoin(next);
}
