import type { PeerId } from "@quorate/core";
import type { Block, Certified, Committee, Packet, PacketOf, Statement } from "./messages.ts";

/** All times of the protocol, in ms. Safety rests on none of them. */
export const TIMES = {
  /** A leader waits so long for more entries, and so long after the proposal before. */
  gather: 20,
  pace: 100,
  /** The pace of a leader without work, after too many empty blocks. It leaves time for the round. */
  idlePace: 600,
  /** Without a proposal by then, a trustee tells the others that it has something to order. */
  want: 250,
  /** The first round. Each later one takes half as much again. */
  round: 1_000,
  roundMax: 8_000,
  resend: 2_000,
  heartbeat: 3_000,
  /** A trustee that is one block behind mostly gets it without asking. */
  lag: 300,
  fetch: 3_000,
  /** A peer that has withheld blocks is passed over for so long. */
  shun: 10_000,
} as const;

/** What a trustee has signed at its newest height. It is on disk before any of it is sent. */
export interface Journal {
  readonly height: number;
  /** The newest of each type. */
  readonly statements: readonly Statement[];
  /** The proposal that it has PREPAREd last. */
  readonly proposal: PacketOf<"proposal"> | null;
  /** The block that it has COMMITted last, with the PREPAREs behind that. */
  readonly lock: Certified | null;
}

export const emptyJournal = (height: number): Journal => ({
  height,
  statements: [],
  proposal: null,
  lock: null,
});

export interface Peer {
  /** By its own word. */
  readonly height: number;
  readonly newest: Statement | null;
  /** Its nonce, until a final block has it. */
  readonly rejoin: string | null;
  /** It has told this process its newest statement. */
  readonly hasRecalled: boolean;
  /** Peers are asked for blocks in this order. */
  readonly askedMs: number;
  readonly shunnedUntilMs: number;
}

/** What begins anew with each height. */
export interface Height {
  round: number;
  /** Verified. Of each sender only the newest of each type, which bounds memory. */
  heard: readonly Statement[];
  /** The locks that came with CHANGEs, where this trustee leads. */
  locks: ReadonlyMap<PeerId, Certified>;
  /** The valid one of the highest round. */
  proposal: PacketOf<"proposal"> | null;
  /** Since when anything waits to be ordered, and since when the round's timer runs. */
  activeMs: number | null;
  timerMs: number | null;
  resentMs: number;
  hasWanted: boolean;
  /** Since when a peer is known to be further. */
  behindMs: number | null;
}

/** One trustee's state. `step` never changes one that it was given. */
export interface Replica extends Readonly<Height> {
  readonly log: string;
  readonly self: PeerId;
  /** Random, and new at each start. */
  readonly nonce: string;
  /**
   * asking → signing     c − 1 peers know no statement that the journal lacks
   * any → rejoining      the journal is lost or older
   * rejoining → signing  a final block has the nonce
   */
  readonly standing: PacketOf<"head">["standing"];
  readonly journal: Journal | null;
  /** The first height that is not final, and the hash of the block before it. */
  readonly height: number;
  readonly parent: string;
  /** Null from a `final` effect until the `executed` event. */
  readonly committee: Committee | null;
  readonly peers: ReadonlyMap<PeerId, Peer>;
  /** A few packets of each sender for the next height. Others begin it a moment sooner. */
  readonly early: readonly (readonly [PeerId, Packet])[];
  /** Fetched blocks that wait for their turn. They are not verified. */
  readonly fetched: { readonly from: PeerId; readonly finals: readonly Certified[] } | null;
  /** Who was asked for blocks and has not answered. */
  readonly asked: PeerId | null;
  readonly proposedMs: number;
  readonly heartbeatMs: number;
}

/** Carry effects out in order, and none before the `persist` in front of it is synced. */
export type Effect =
  | { readonly kind: "persist"; readonly journal: Journal | null }
  /** Null: to all peers. Packets may be lost. */
  | { readonly kind: "send"; readonly to: PeerId | null; readonly packet: Packet }
  /** Send the stored final blocks from this height on, as a `finals` packet, or else `pruned`. */
  | { readonly kind: "serve"; readonly to: PeerId; readonly height: number }
  /** A peer has pruned the next block. The host may install a snapshot, and then report `skipped`. */
  | { readonly kind: "pruned" }
  /** Store and execute the block. The next event must be `executed`. */
  | { readonly kind: "final"; readonly final: Certified }
  /** Two statements of one round. A restored disk can cause that, so it is no reason for a ban. */
  | { readonly kind: "equivocation"; readonly peer: PeerId; readonly pair: readonly Statement[] }
  /** The peer claims blocks that it does not show. */
  | { readonly kind: "withholding"; readonly peer: PeerId };

/** What a step may ask. No answer has a side effect. */
export interface Context {
  /** By a monotonic clock. */
  readonly nowMs: number;
  /** Too many of the last blocks have changed nothing. */
  readonly isIdling?: boolean;
  sign(text: string): string;
  verify(signer: PeerId, text: string, signature: string): boolean;
  isConnected(peer: PeerId): boolean;
  /** Whether this trustee has something to order, and its payload for that. */
  hasWork(): boolean;
  payload(): string;
  /** A plainer payload, for a leader whose own block is invalid. Without it a leader does not check its block. */
  plainPayload?(): string;
  /** Whether a new block may follow the executed ones. */
  isValid(block: Block): boolean;
  /** This trustee follows the log, and signs nothing. */
  readonly isHalted?: boolean;
  /** The log ends with this block, which is final without COMMITs. Another log continues it. */
  readonly lastBlock?: { readonly height: number; readonly hash: string } | null;
}

export const newHeight = (): Height => ({
  round: 1,
  heard: [],
  locks: new Map(),
  proposal: null,
  activeMs: null,
  timerMs: null,
  resentMs: -Infinity,
  hasWanted: false,
  behindMs: null,
});
