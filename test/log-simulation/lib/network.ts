import { MemoryNetwork, prng } from "@quorate/testkit";
import { COST_MS, SHARES } from "../../../packages/network-libp2p/src/options.ts";
import { WorkBudget } from "../../../packages/network-libp2p/src/work-budget.ts";

/** Each message begins with `{"kind":"`. */
export const kindOf = (data: Uint8Array) =>
  String.fromCharCode(...data.subarray(9, data.indexOf(34, 9)));

/** Consensus has a stream and a budget of its own. */
const forEachLane = (make) => ({ notes: make(), consensus: make() });

/**
 * Gossip and direct links between the seats. As with libp2p, two processes are connected while each
 * admits the other, and a link hands over one message at a time, in order, and no faster than
 * the product's budget of work allows.
 */
export class Network {
  readonly gossip: MemoryNetwork;
  /** Each is asked about two seats, in both directions. No connection crosses a cut. */
  readonly cuts = new Set<(one, other) => boolean>();
  /** Each returns how much longer a message takes, in ms. Infinity loses it. Frames have the kind "gossip". */
  readonly delays = new Set<(from, to, kind: string) => number>();
  /** By seat: what replaces each message that it sends. */
  readonly forgers = new Map<unknown, (data: Uint8Array, to) => Uint8Array[]>();
  readonly #world;
  /** Its own, so that one more message does not change which faults a seed has. */
  readonly #random;
  readonly #ends = new Set();

  constructor(world) {
    this.#world = world;
    this.#random = prng(world.random.below(2 ** 32));
    this.gossip = new MemoryNetwork(world, {
      linked: (one, other) => !this.#isCut(world.seatOf(one), world.seatOf(other)),
      fault: ({ from, to }) => {
        const delayMs = this.#latencyMs(world.seatOf(from), world.seatOf(to), "gossip");
        return { delayMs, drop: delayMs === Infinity };
      },
    });
  }

  /** @returns heals it */
  cut(separates) {
    this.cuts.add(separates);
    this.reconnect();
    return () => {
      this.cuts.delete(separates);
      this.reconnect();
    };
  }

  /** @returns ends it */
  delay(delayMs) {
    this.delays.add(delayMs);
    return () => this.delays.delete(delayMs);
  }

  linkOf(seat, process, gossip) {
    const budgets = forEachLane(() => new WorkBudget(SHARES.gossip, process.clock));
    const end = { seat, process, gossip, budgets, peers: new Set(), streams: new Map() };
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
        this.#ends.add(Object.assign(end, { onMessage, onConnect }));
        this.reconnect();
      },
      send: (peer, data) => this.#send(end, peer, data, "notes"),
      sendConsensus: (peer, data) => this.#send(end, peer, data, "consensus"),
    };
  }

  /** Opens and closes connections, after any change of who may reach whom. */
  reconnect() {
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

  #mayConnect(one, other) {
    const admits = (end, { seat }) => end.peers.has(seat.peerId) || end.gossip.admits(seat.peerId);
    if (!this.#ends.has(other) || one.seat.peerId === other.seat.peerId) return false;
    return admits(one, other) && admits(other, one) && !this.#isCut(one.seat, other.seat);
  }

  #isCut(one, other) {
    return this.cuts.values().some((separates) => separates(one, other) || separates(other, one));
  }

  #latencyMs(from, to, kind) {
    let ms = 1 + this.#random.below(20);
    for (const delayMs of this.delays) ms += delayMs(from, to, kind);
    return ms;
  }

  #send(end, peer, data, lane) {
    const connection = end.streams.get(peer);
    if (connection === undefined) return;
    const forge = this.forgers.get(end.seat);
    for (const one of forge?.(data, connection.to.seat) ?? [data])
      this.#write(end.seat, connection, lane, one);
  }

  #write(from, { to, lanes }, lane, data) {
    const latencyMs = this.#latencyMs(from, to.seat, kindOf(data));
    if (latencyMs === Infinity) return;
    const stream = lanes[lane];
    const nowMs = this.#world.clock.monotonicMs();
    stream.dueMs = Math.max(stream.dueMs, Math.ceil(nowMs + latencyMs));
    // A message outlives its sender's crash.
    to.process.after(stream.dueMs - nowMs, () => {
      stream.handled = stream.handled.then(() => read(to, to.budgets[lane], from.peerId, data));
    });
  }
}

/** As `DirectLink` reads a stream. */
async function read({ process, onMessage }, budget, from, data) {
  const waitMs = budget.waitMs(from);
  if (waitMs > 0) await process.clock.sleep(Math.ceil(waitMs));
  budget.charge(from, COST_MS.rpc + COST_MS.chunk + data.length * COST_MS.byte);
  budget.charge(from, await onMessage(from, data));
}
