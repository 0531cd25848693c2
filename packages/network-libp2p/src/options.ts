import { multiaddr } from "@multiformats/multiaddr";
import { type ClusterId, LIMITS } from "@quorate/core";

/** What an operator may set; everything else is fixed with its reason where it is used. */
export interface GossipOptions {
  readonly clusterId: ClusterId;
  /** 32 bytes: the Ed25519 seed of this node's network identity. */
  readonly privateKeySeed: Uint8Array;
  /** Multiaddrs to listen on, such as `/ip4/0.0.0.0/tcp/4001`. */
  readonly listen: readonly string[];
  /** Multiaddrs told to others instead of the ones listened on (behind NAT or a container port). */
  readonly announce?: readonly string[];
  /** Whether to carry connections between trustees that can't dial each other. Default true. */
  readonly relay?: boolean | undefined;
}

export const GOSSIP_LIMITS = {
  /** Both ends may dial at once, and a peer that restarts leaves a dead connection behind. */
  connectionsPerPeerMax: 3,
  /** How long the node with the lower peer id waits for the other one to dial. */
  yieldMs: 1_000,
  ping: { everyHeartbeats: 10, timeoutMs: 20_000 },
  /** So many with each trustee of two charters. */
  connectionsMax: 3 * 2 * LIMITS.trusteesMax,
  /** Addresses of one trustee that are dialled: a machine has a few interfaces. */
  addressesMax: 8,
  handshakeMs: 5_000,
  /** Bytes of a peer that Noise has not named yet. An honest one sends about 400. */
  handshakeBytesMax: 4_096,
  /** Inbound handshakes at once. One share begins at most 300 within `handshakeMs`, so outsiders can't take all. */
  handshakesMax: 2_000,
  /** The pause before a lost trustee is dialled again. It doubles each time. */
  redial: { firstMs: 250, maxMs: 10_000 },
  /** What all nodes together may do to find each other. Two cores bear that. @see peers/dial-limits.ts */
  storm: {
    dialsInCluster: 100,
    /** One peer that does not answer must not hold up all dials. */
    dialsMin: 2,
    /** Questions to the DHT, and attempts through relays. */
    searchesPerSecond: { dht: 100, circuits: 20 },
    /** With so few peers no search waits. Stopped peers would take the turns of a running one, and cost little. */
    unpacedPeersMax: 15,
    /** A node may save up the searches of so many ms. */
    searchBurstMs: 5_000,
  },
  /** Failed dials before the DHT is asked too. At a cluster's start addresses come from etcd sooner. */
  failuresBeforeDht: 3,
  /** Failed redials before relays are tried too. By then a peer that can dial this node has mostly done so. */
  failuresBeforeRelay: 2,
  relay: {
    /** Bounds what each attempt to reach a stopped trustee costs the others. */
    relaysPerAttemptMax: 3,
    /** In each direction. It leaves room for the other protocols among yamux's 32 streams. */
    circuitsPerConnectionMax: 20,
    /** About eight round trips, each through the relay. */
    dialMs: 8_000,
    /** What a relay holds for one connection. An honest circuit has at most three windows under way. */
    backlogBytesMax: 8 * 1_024 * 1_024,
  },
  /** The answer may take a time-out of 3 s for each address. */
  dialBack: { firstMs: 3_000, everyMs: 15_000, answerMs: 30_000, restMs: 1_000, peersAskedMax: 3 },
  /** What a stream may send ahead of its reader: 10 MB a second at a round trip of 100 ms. */
  windowBytes: 1_024 * 1_024,
  /** How long `stop` waits for an orderly close. Callers are promised 5 s. */
  stopTimeoutMs: 4_000,
} as const;

/** Estimates of work, in ms of a core. They are not measured, so a slow machine holds nothing against its peers. */
export const COST_MS = {
  handshake: 5,
  /** Three bytes can propose a protocol, and each proposal is answered. */
  handshakeByte: 0.01,
  stream: 1,
  /** Forty bytes are a query of the DHT. */
  serviceByte: 0.002,
  chunk: 0.01,
  /** It is also encrypted again, and written. */
  relayedChunk: 0.05,
  rpc: 0.02,
  /** Any byte may be part of a tiny field, also of one that the decoder throws away. */
  byte: 0.000_1,
  /** A byte of a message's data is only copied and hashed. */
  dataByte: 0.000_015,
  /** An id in IHAVE, IWANT or IDONTWANT. */
  controlId: 0.002,
  /** A message that is no copy: its signature, or its receipt. */
  message: 0.5,
  /** More for a peer's own message that is not accepted. That ends a flood at 80 a second; an honest trustee sends 20. */
  unwanted: 2.5,
  /** The same by its size, where that is more. That ends a flood of full frames at 1,000 votes a second. */
  unwantedByte: 0.002,
} as const;

/** What one party may cause. @see WorkBudget */
export const SHARES = {
  /** A trustee's gossip: 470 new messages, 16 MB of votes or 100,000 ids a second. The burst is a minute of its own frames. */
  gossip: { msPerSecond: 250, burstMs: 1_000 },
  /** One author's messages that are passed on: a fifth of that, so no author uses up an honest forwarder's share. */
  forwarded: { msPerSecond: 50, burstMs: 200 },
  /** A trustee's pings, identification and DHT queries. */
  services: { msPerSecond: 50, burstMs: 500 },
  /** What a trustee sends through this node to others: 16 MB a second. */
  relayed: { msPerSecond: 250, burstMs: 1_000 },
  /** New circuits from one trustee to another: one a second, so their handshakes can't fill the target's places. */
  circuits: { msPerSecond: COST_MS.handshake, burstMs: 2 * COST_MS.handshake },
  /** A host's handshakes: ten a second, and a whole cluster at once. */
  handshakes: { msPerSecond: 100, burstMs: 1_000 },
} as const;

/** The topic of a cluster's votes; the only one any node speaks of. */
export function voteTopic(clusterId: ClusterId): string {
  return `quorate/${clusterId}/votes/1`;
}

/** The cluster's own DHT protocol, so that it never joins another cluster's DHT or the public one. */
export function dhtProtocol(clusterId: ClusterId): string {
  return `/quorate/${clusterId}/kad/1.0.0`;
}

/** Why the gossip adapter refused a call. None of them is worth retrying unchanged. */
export class GossipError extends Error {
  override readonly name = "GossipError";
  readonly code: "CONFIG_INVALID" | "NOT_RUNNING" | "STOPPED" | "FRAME_TOO_LARGE" | "FRAME_EMPTY";
  readonly retryable = false;

  constructor(code: GossipError["code"], message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** @throws GossipError CONFIG_INVALID for an address that is not a multiaddr. */
export function checkAddresses(what: string, addresses: readonly string[]): void {
  for (const address of addresses) {
    try {
      multiaddr(address);
    } catch (cause) {
      const message = `${what} address ${JSON.stringify(address)} is not a multiaddr`;
      throw new GossipError("CONFIG_INVALID", message, { cause });
    }
  }
}
