import type { PeerId } from "@quorate/core";
import type { Block, Certified, Committee, Packet, PacketOf, Statement } from "./messages.ts";

/** The protocol's delays and timeouts, in ms. Safety does not depend on any of them. */
export const TIMES = {
  /**
   * How long a leader waits for more work before it proposes. `pace` is the minimum interval
   * between proposals. Urgent work waits for neither.
   */
  gather: 20,
  pace: 100,
  /**
   * Minimum interval between proposals for a leader without work, after too many empty blocks. It
   * is short enough for the round to finish before its timeout.
   */
  idlePace: 600,
  /**
   * If a trustee sees no proposal within this time after one was due, it asks its peers for one.
   */
  want: 250,
  /**
   * Bounds of a round's timeout. The first round's timeout adapts to how long recent blocks took,
   * and each later round's is 1.5 times longer.
   */
  round: 1_000,
  roundMax: 8_000,
  resend: 2_000,
  heartbeat: 3_000,
  /**
   * Delay before a trustee that is one block behind fetches that block, which usually arrives
   * without a request.
   */
  lag: 300,
  fetch: 3_000,
  /** How long a peer that has withheld blocks is excluded from fetches. */
  shun: 10_000,
} as const;

/**
 * The statements that a trustee has signed at its latest height. The journal is synced to disk
 * before any of them is sent.
 */
export interface Journal {
  readonly height: number;
  /** The newest statement of each type. */
  readonly statements: readonly Statement[];
  /** The last proposal for which this trustee signed a PREPARE. */
  readonly proposal: PacketOf<"proposal"> | null;
  /**
   * The last block for which this trustee signed a COMMIT, with the quorum of PREPAREs that
   * justified it.
   */
  readonly lock: Certified | null;
}

export const emptyJournal = (height: number): Journal => ({
  height,
  statements: [],
  proposal: null,
  lock: null,
});

export interface Peer {
  /** The peer's self-reported height, which is not verified. */
  readonly height: number;
  readonly newest: Statement | null;
  /** The nonce of a peer that is rejoining, until a final block includes it. Otherwise null. */
  readonly rejoin: string | null;
  /**
   * Whether the peer has answered this process's start-up request for this trustee's newest
   * statement.
   */
  readonly hasRecalled: boolean;
  /**
   * When the peer was last asked for blocks, plus a penalty for a slow reply. The peer with the
   * lowest value is asked next.
   */
  readonly askedMs: number;
  readonly shunnedUntilMs: number;
}

/** The part of a replica's state that is reset at each new height. */
export interface Height {
  round: number;
  /** Verified statements. Only the newest of each type is kept per sender, which bounds memory. */
  heard: readonly Statement[];
  /** The locked blocks that arrived with CHANGEs for rounds that this trustee leads, by sender. */
  locks: ReadonlyMap<PeerId, Certified>;
  /** The valid proposal with the highest round. */
  proposal: PacketOf<"proposal"> | null;
  /**
   * When work first became pending at this height. `timerMs` is when the current round's timer
   * started.
   */
  activeMs: number | null;
  timerMs: number | null;
  resentMs: number;
  hasWanted: boolean;
  /** When this trustee first learned that a peer is at a greater height. */
  behindMs: number | null;
}

/** How long recent blocks took. It is not persisted, so a restarted trustee measures again. */
export interface BlockTimes {
  /** The time from proposal to finality of each recent leader's latest block, newest first. */
  readonly samples: readonly { readonly leader: PeerId; readonly ms: number }[];
  /** The first round's timeout, computed from the samples. */
  readonly timeoutMs: number;
}

/** One trustee's consensus state. `step` returns a new state, and never mutates its input. */
export interface Replica extends Readonly<Height> {
  readonly log: string;
  readonly self: PeerId;
  /** A random value that is generated at each process start. */
  readonly nonce: string;
  /**
   * Whether this trustee may sign. It starts in `asking`, and signs only in `signing`.
   *
   *     asking → signing     c − 1 peers have replied, and none knows a statement the journal lacks
   *     any → rejoining      the journal is lost or outdated
   *     rejoining → signing  a final block includes this process's nonce
   */
  readonly standing: PacketOf<"head">["standing"];
  readonly journal: Journal | null;
  /** The lowest height that is not yet final. `parent` is the hash of the block before it. */
  readonly height: number;
  readonly parent: string;
  /**
   * The trustees of the current height. Null while the host executes a block, from the `final`
   * effect until the `executed` event.
   */
  readonly committee: Committee | null;
  readonly peers: ReadonlyMap<PeerId, Peer>;
  /**
   * A few buffered packets per sender for the next height, because peers may reach that height
   * slightly earlier.
   */
  readonly early: readonly (readonly [PeerId, Packet])[];
  /** Fetched blocks that have not yet been verified or applied. */
  readonly fetched: { readonly from: PeerId; readonly finals: readonly Certified[] } | null;
  /** The peer that has been asked for blocks and has not answered yet, if any. */
  readonly asked: PeerId | null;
  readonly proposedMs: number;
  /** How long recent blocks took. Absent until this trustee has timed a block. */
  readonly blockTimes?: BlockTimes;
  readonly heartbeatMs: number;
}

/**
 * An action for the host. Run effects in order, and run none until every earlier `persist` is
 * synced to disk.
 */
export type Effect =
  | { readonly kind: "persist"; readonly journal: Journal | null }
  /** Send a packet, to all peers if `to` is null. Packets may be lost. */
  | { readonly kind: "send"; readonly to: PeerId | null; readonly packet: Packet }
  /**
   * Send the stored final blocks from this height on as a `finals` packet, or a `pruned` packet if
   * they are gone.
   */
  | { readonly kind: "serve"; readonly to: PeerId; readonly height: number }
  /** A peer has pruned the next block. The host may install a snapshot, and then report `skipped`. */
  | { readonly kind: "pruned" }
  /** Store and execute the block. The next event must be `executed`. */
  | { readonly kind: "final"; readonly final: Certified }
  /**
   * A peer signed two different statements of one type in one round. A disk restored from backup
   * can cause that, so it does not justify a ban.
   */
  | { readonly kind: "equivocation"; readonly peer: PeerId; readonly pair: readonly Statement[] }
  /** The peer reported a greater height, but did not deliver valid blocks. */
  | { readonly kind: "withholding"; readonly peer: PeerId };

/** The host's services that `step` may call. None of them has a side effect. */
export interface Context {
  /** The current time on a monotonic clock. */
  readonly nowMs: number;
  /** True if too many recent blocks have changed nothing. */
  readonly isIdling?: boolean;
  /** The time before which a leader proposes only urgent work, if the host limits the block rate. */
  readonly pacedUntilMs?: number;
  sign(text: string): string;
  verify(signer: PeerId, text: string, signature: string): boolean;
  isConnected(peer: PeerId): boolean;
  /** Whether this trustee has pending work for a block. `payload` encodes that work. */
  hasWork(): boolean;
  payload(): string;
  /** Whether that work must not wait for more, because it fills a block or holds evidence. */
  isUrgent(): boolean;
  /**
   * A simpler fallback payload, used if a leader's own block is invalid. If this is absent, a
   * leader does not validate its own block.
   */
  plainPayload?(): string;
  /** Whether a proposed block is valid on top of the executed blocks. */
  isValid(block: Block): boolean;
  /** If true, this trustee follows the consensus log but signs nothing. */
  readonly isHalted?: boolean;
  /**
   * If a restart has ended this log, its last block, which is final without COMMITs. A new log
   * continues from that block.
   */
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
