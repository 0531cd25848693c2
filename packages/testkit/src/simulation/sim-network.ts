import type { PeerId } from "@quorate/core";
import type { Clock, PeerLink } from "@quorate/core/ports";
import { type MemoryGossip, MemoryNetwork } from "../memory-gossip.ts";
import { prng, type SeededRandom } from "../prng.ts";
import type { SimProcess } from "./sim-process.ts";

type Lane = "notes" | "consensus";
type Listeners = Parameters<PeerLink["listen"]>;

/** Limits the time that a process spends on each peer's messages. */
interface Budget {
  waitMs(peer: PeerId): number;
  charge(peer: PeerId, workMs: number): void;
}

interface SimNetworkDependencies<Seat> {
  readonly clock: Clock;
  readonly random: SeededRandom;
  readonly seatOf: (peer: PeerId) => Seat;
  /** Creates the budget of one lane, on a process's own clock. */
  readonly budgetOn: (clock: Clock) => Budget;
  /** What receiving a message costs, before it is handled. */
  readonly receivingMs: (data: Uint8Array) => number;
}

/** One process's end of the network. */
interface End<Seat> {
  readonly seat: Seat;
  readonly process: SimProcess;
  readonly gossip: MemoryGossip;
  readonly budgets: Record<Lane, Budget>;
  readonly streams: Map<PeerId, Connection<Seat>>;
  peers: ReadonlySet<PeerId>;
  onMessage: Listeners[0];
  onConnect: Listeners[1];
}

interface Connection<Seat> {
  readonly to: End<Seat>;
  readonly lanes: Record<Lane, { dueMs: number; handled: Promise<void> }>;
}

type Cut<Seat> = (one: Seat, other: Seat) => boolean;
type Delay<Seat> = (from: Seat, to: Seat, kind: string) => number;

/** Each message begins with `{"kind":"`. */
export const kindOf = (data: Uint8Array): string =>
  String.fromCharCode(...data.subarray(9, data.indexOf(34, 9)));

/** Consensus has a stream and a budget of its own. */
const forEachLane = <T>(make: () => T): Record<Lane, T> => ({ notes: make(), consensus: make() });

/**
 * Gossip and direct links between the seats. As with libp2p, two processes are connected while each
 * admits the other, and a link hands over one message at a time, in order, and no faster than
 * the receiver's budget of work allows.
 */
export class SimNetwork<Seat extends { readonly peerId: PeerId }> {
  readonly gossip: MemoryNetwork;
  /** Each is asked about two seats, in both directions. No connection crosses a cut. */
  readonly cuts = new Set<Cut<Seat>>();
  /**
   * Each returns how much longer a message takes, in ms. Infinity loses it. Frames have the kind "gossip",
   * and the messages of the exchange "pre-votes".
   */
  readonly delays = new Set<Delay<Seat>>();
  /** By seat: what replaces each message that it sends. */
  readonly forgers = new Map<Seat, (data: Uint8Array, to: Seat) => Uint8Array[]>();
  readonly #deps: SimNetworkDependencies<Seat>;
  /** Its own, so that one more message does not change which faults a seed has. */
  readonly #random: SeededRandom;
  readonly #ends = new Set<End<Seat>>();

  constructor(dependencies: SimNetworkDependencies<Seat>) {
    const { random, seatOf } = dependencies;
    this.#deps = dependencies;
    const seed = random.below(2 ** 32);
    this.#random = prng(seed);
    // Heartbeats must not change the latencies of the other messages.
    const preVoteRandom = prng(seed + 1);
    this.gossip = new MemoryNetwork(dependencies, {
      linked: (one, other) => !this.#isCut(seatOf(one), seatOf(other)),
      fault: ({ from, to }) => {
        const delayMs = this.#latencyMs(seatOf(from), seatOf(to), "gossip");
        return { delayMs, drop: delayMs === Infinity };
      },
      preVoteFault: ({ from, to }) => {
        const delayMs = this.#latencyMs(seatOf(from), seatOf(to), "pre-votes", preVoteRandom);
        return { delayMs, drop: delayMs === Infinity };
      },
    });
  }

  /** @returns heals it */
  cut(separates: Cut<Seat>): () => void {
    this.cuts.add(separates);
    this.reconnect();
    return () => {
      this.cuts.delete(separates);
      this.reconnect();
    };
  }

  /** @returns ends it */
  delay(delayMs: Delay<Seat>): () => void {
    this.delays.add(delayMs);
    return () => this.delays.delete(delayMs);
  }

  linkOf(seat: Seat, process: SimProcess, gossip: MemoryGossip): PeerLink {
    const end: End<Seat> = {
      seat,
      process,
      gossip,
      budgets: forEachLane(() => this.#deps.budgetOn(process.clock)),
      streams: new Map(),
      peers: new Set(),
      onMessage: async () => 0,
      onConnect: () => {},
    };
    process.onEnd(() => {
      this.#ends.delete(end);
      end.streams.clear();
      this.reconnect();
    });
    return {
      isConnected: (peer) => end.streams.has(peer),
      setPeers: (peers) => {
        end.peers = new Set(peers);
        this.reconnect();
      },
      listen: (onMessage, onConnect) => {
        end.onMessage = onMessage;
        end.onConnect = onConnect;
        this.#ends.add(end);
        this.reconnect();
      },
      send: (peer, data) => this.#send(end, peer, data, "notes"),
      sendConsensus: (peer, data) => this.#send(end, peer, data, "consensus"),
    };
  }

  /** Opens and closes connections, after any change of who may reach whom. */
  reconnect(): void {
    this.gossip.reconnect();
    for (const end of this.#ends) {
      for (const [peer, { to }] of end.streams)
        if (!this.#mayConnect(end, to)) end.streams.delete(peer);
      for (const to of this.#ends) {
        const { peerId } = to.seat;
        if (end.streams.has(peerId) || !this.#mayConnect(end, to)) continue;
        const lanes = forEachLane(() => ({ dueMs: 0, handled: Promise.resolve() }));
        end.streams.set(peerId, { to, lanes });
        end.process.after(1, () => end.onConnect(peerId));
      }
    }
  }

  #mayConnect(one: End<Seat>, other: End<Seat>): boolean {
    const admits = (end: End<Seat>, { seat }: End<Seat>): boolean =>
      end.peers.has(seat.peerId) || end.gossip.admits(seat.peerId);
    if (!this.#ends.has(other) || one.seat.peerId === other.seat.peerId) return false;
    return admits(one, other) && admits(other, one) && !this.#isCut(one.seat, other.seat);
  }

  #isCut(one: Seat, other: Seat): boolean {
    return this.cuts.values().some((separates) => separates(one, other) || separates(other, one));
  }

  #latencyMs(from: Seat, to: Seat, kind: string, random = this.#random): number {
    let ms = 1 + random.below(20);
    for (const delayMs of this.delays) ms += delayMs(from, to, kind);
    return ms;
  }

  #send(end: End<Seat>, peer: PeerId, data: Uint8Array, lane: Lane): void {
    const connection = end.streams.get(peer);
    if (connection === undefined) return;
    const forge = this.forgers.get(end.seat);
    for (const one of forge?.(data, connection.to.seat) ?? [data])
      this.#write(end.seat, connection, lane, one);
  }

  #write(from: Seat, { to, lanes }: Connection<Seat>, lane: Lane, data: Uint8Array): void {
    const latencyMs = this.#latencyMs(from, to.seat, kindOf(data));
    if (latencyMs === Infinity) return;
    const stream = lanes[lane];
    const nowMs = this.#deps.clock.monotonicMs();
    stream.dueMs = Math.max(stream.dueMs, Math.ceil(nowMs + latencyMs));
    // A message outlives its sender's crash.
    to.process.after(stream.dueMs - nowMs, () => {
      stream.handled = stream.handled.then(() => this.#read(to, lane, from.peerId, data));
    });
  }

  /** As `DirectLink` reads a stream. */
  async #read(end: End<Seat>, lane: Lane, from: PeerId, data: Uint8Array): Promise<void> {
    const budget = end.budgets[lane];
    const waitMs = budget.waitMs(from);
    if (waitMs > 0) await end.process.clock.sleep(Math.ceil(waitMs));
    budget.charge(from, this.#deps.receivingMs(data));
    budget.charge(from, await end.onMessage(from, data));
  }
}
