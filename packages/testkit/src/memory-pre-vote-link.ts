import { assert, type PeerId } from "@quorate/core";
import type { Clock, PreVoteLink, PreVoteListener } from "@quorate/core/ports";

const MESSAGE_BYTES_MAX = 768 * 1_024;

/** What the link needs of a `MemoryGossip`. */
interface Peer {
  readonly localPeerId: PeerId;
  readonly isRunning: boolean;
  readonly preVoteLink: MemoryPreVoteLink;
}

type Fault = (
  hop: Record<"author" | "from" | "to", PeerId>,
) => { readonly drop?: boolean; readonly delayMs?: number } | null | undefined;

/** What the link needs of a `MemoryNetwork`. */
interface Network {
  starts: number;
  readonly clock: Clock;
  readonly options: { readonly fault?: Fault; readonly preVoteFault?: Fault };
  readonly peers: ReadonlyMap<PeerId, Peer>;
  neighbours(peer: Peer): Iterable<Peer>;
  areNeighbours(one: Peer, other: Peer): boolean;
}

type Enter = (work: () => void) => void;

/** One direction of a connection. */
interface Stream {
  /** When its last message arrives. A later one does not overtake it. */
  dueMs: number;
}

/**
 * One peer's link for pre-votes. It has the connections of its `MemoryGossip`, and the network's
 * `preVoteFault` delays or loses its messages. It does not slow down a costly peer.
 */
export class MemoryPreVoteLink implements PreVoteLink {
  readonly startId: number;
  /** If set, what it returns is sent in place of each message. */
  forge: ((data: Uint8Array, to: PeerId) => readonly Uint8Array[]) | null = null;
  readonly #gossip: Peer;
  readonly #network: Network;
  readonly #enter: Enter;
  /** The connections that the listener was told of. */
  readonly #streams = new Map<Peer, Stream>();
  #listener: PreVoteListener | null = null;

  constructor(gossip: Peer, network: Network, enter: Enter) {
    this.startId = ++network.starts;
    this.#gossip = gossip;
    this.#network = network;
    this.#enter = enter;
  }

  listen(listener: PreVoteListener): void {
    this.#listener = listener;
  }

  isConnected(peer: PeerId): boolean {
    const other = this.#network.peers.get(peer);
    return other !== undefined && this.#network.areNeighbours(this.#gossip, other);
  }

  send(peer: PeerId, data: Uint8Array): void {
    assert(data.length <= MESSAGE_BYTES_MAX, "a message has at most 768 KiB");
    const to = this.#network.peers.get(peer);
    if (to === undefined || !this.isConnected(peer) || to.preVoteLink.#listener === null) return;
    for (const one of this.forge?.(data, peer) ?? [data]) this.#carry(to, one);
  }

  /** Tells the listener of the connections that have opened or closed. */
  reconnect(): void {
    if (this.#listener === null) return;
    const now = new Set(this.#network.neighbours(this.#gossip));
    for (const peer of now.symmetricDifference(this.#streams)) {
      if (!this.#streams.delete(peer)) this.#streams.set(peer, { dueMs: 0 });
      this.#later(0, (listener) => listener.onConnection(peer.localPeerId));
    }
  }

  #carry(to: Peer, data: Uint8Array): void {
    const { clock, options } = this.#network;
    const from = this.#gossip.localPeerId;
    const fault = options.preVoteFault ?? options.fault;
    const { drop = false, delayMs = 0 } = fault?.({ author: from, from, to: to.localPeerId }) ?? {};
    if (drop) return;
    const nowMs = clock.monotonicMs();
    const stream = this.#streams.get(to) ?? { dueMs: 0 };
    stream.dueMs = Math.max(stream.dueMs, Math.ceil(nowMs + delayMs));
    // A message of an earlier connection may still arrive, but not while the peers are apart.
    to.preVoteLink.#later(stream.dueMs - nowMs, (listener) => {
      if (to.preVoteLink.isConnected(from)) listener.onMessage(from, data);
    });
  }

  #later(delayMs: number, tell: (listener: PreVoteListener) => void): void {
    this.#network.clock.schedule(delayMs, () =>
      this.#enter(() => {
        if (this.#listener !== null && this.#gossip.isRunning) tell(this.#listener);
      }),
    );
  }
}
