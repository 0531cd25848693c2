import type { PeerId } from "@quorate/core";
import { type Committee, type Packet, quorumSizeOf } from "./messages.ts";
import type { Context, Effect, Journal, Peer, Replica } from "./state.ts";

const STRANGER: Peer = {
  height: 0,
  newest: null,
  rejoin: null,
  hasRecalled: false,
  askedMs: -Infinity,
  shunnedUntilMs: -Infinity,
};

/** Collects the result of one `step`: the next state, its effects and the next tick. */
export class Transition {
  readonly state: { -readonly [Field in keyof Replica]: Replica[Field] };
  readonly context: Context;
  readonly committee: Committee;
  /** The quorum size c, which is `C` in the TLA+ model. */
  readonly quorum: number;
  readonly effects: Effect[] = [];
  dueMs = Infinity;

  constructor(before: Replica, committee: Committee, context: Context) {
    this.state = { ...before, committee };
    this.context = context;
    this.committee = committee;
    this.quorum = quorumSizeOf(committee.length);
  }

  /** Schedules the next tick for `atMs` at the latest. */
  wakeAt(atMs: number): void {
    this.dueMs = Math.min(this.dueMs, atMs);
  }

  /** Reports whether `atMs` has been reached. If not, schedules a tick for that time. */
  waitUntil(atMs: number): "waiting" | "over" {
    if (atMs <= this.context.nowMs) return "over";
    this.wakeAt(atMs);
    return "waiting";
  }

  isMember(peer: PeerId): boolean {
    return this.committee.includes(peer);
  }

  leaderOf(round: number): PeerId | undefined {
    return leaderOf(this.committee, this.state.height, round);
  }

  send(to: PeerId | null, packet: Packet): void {
    this.effects.push({ kind: "send", to, packet });
  }

  persist(journal: Journal | null): void {
    this.state.journal = journal;
    this.effects.push({ kind: "persist", journal });
  }

  peer(peer: PeerId): Peer {
    return this.state.peers.get(peer) ?? STRANGER;
  }

  updatePeer(peer: PeerId, news: Partial<Peer>): void {
    this.state.peers = new Map(this.state.peers).set(peer, { ...this.peer(peer), ...news });
  }
}

/** The trustee that proposes in a round. Leadership rotates with each block and each round. */
export function leaderOf(committee: Committee, height: number, round: number): PeerId | undefined {
  return committee[(height + round) % committee.length];
}
