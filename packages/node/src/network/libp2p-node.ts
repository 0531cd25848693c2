import { hkdfSync } from "node:crypto";
import { gossipsub } from "@chainsafe/libp2p-gossipsub";
import { type ICryptoInterface, noise } from "@chainsafe/libp2p-noise";
import { yamux } from "@chainsafe/libp2p-yamux";
import { type Identify, identify } from "@libp2p/identify";
import {
  type ComponentLogger,
  type ConnectionGater,
  FaultTolerance,
  type Libp2p,
  type Logger,
  type PrivateKey,
  type ServiceMap,
  type StreamMiddleware,
} from "@libp2p/interface";
import { type KadDHT, kadDHT, passthroughMapper } from "@libp2p/kad-dht";
import { type Ping, ping } from "@libp2p/ping";
import { tcp } from "@libp2p/tcp";
import type { Cipher, Clock } from "@quorate/core/ports";
import { createLibp2p, type Libp2pOptions } from "libp2p";
import { ConnectionGuard } from "./connection-guard.ts";
import { muxerOf, type OnBytes, tuneConnection } from "./connections.ts";
import { forgetfulDatastore } from "./forgetful-datastore.ts";
import { toPeerId } from "./identity.ts";
import { boundCircuitStreams, CIRCUIT_PROTOCOLS } from "./nat/circuit-streams.ts";
import {
  type CircuitDialer,
  circuitDialer,
  circuitServer,
  circuitTransport,
} from "./nat/circuits.ts";
import { COST_MS, GOSSIP_LIMITS } from "./options.ts";
import { trustFirstHand } from "./router/first-hand.ts";
import { type GuardRules, hardenRouter, type Router } from "./router/router-guard.ts";
import { routerOptions } from "./router/router-options.ts";
import { meter } from "./streams.ts";
import type { WorkBudget } from "./work-budget.ts";

export interface NodeServices extends ServiceMap {
  readonly identify: Identify;
  readonly ping: Ping;
  readonly dht: KadDHT;
  readonly router: Router;
  readonly circuits: CircuitDialer;
}

export type Node = Libp2p<NodeServices>;

export interface NodeInit {
  readonly privateKey: PrivateKey;
  readonly listen: readonly string[];
  readonly announce: readonly string[];
  readonly dhtProtocol: string;
  readonly rules: GuardRules;
  readonly gater: ConnectionGater;
  /** Whether this node relays connections for other trustees. */
  readonly relay: boolean;
  readonly clock: Clock;
  /**
   * The rate limit for service protocols such as ping, identify and the DHT. Gossip, the direct
   * link and circuits have their own.
   */
  readonly budget: WorkBudget;
  readonly cipher: Cipher | undefined;
  readonly onBytes: OnBytes;
}

const SECOND_MS = 1_000;
const WINDOW_BYTES = GOSSIP_LIMITS.windowBytes;
/** Maximum addresses that libp2p may store for one trustee. */
const STORED_ADDRESSES_MAX = 64;
const PROTOCOL_PREFIX = "ipfs";
/** The protocols that `RpcReader` or `PacedRequests` reads and rate-limits. */
const PACED = /^\/meshsub\/|\/(log|consensus|pre-votes|documents)\/1$/;

const nothing = (): void => {};
const members = { error: nothing, trace: nothing, enabled: false, newScope: (): Logger => silent };
const silent: Logger = Object.assign((): void => {}, members);

// Silences libp2p. Whenever DEBUG is set it would log to stderr, including network bytes, and it
// formats several lines per message. Quorate's own log has what an operator needs.
export const quietLogger: ComponentLogger = { forComponent: () => silent };

/** Creates a libp2p node without starting it, so no port is opened and no peer is dialled. */
export async function createNode(init: NodeInit): Promise<Node> {
  const node = await createLibp2p<NodeServices>({
    ...networkOptions(init),
    connectionGater: init.gater,
    services: services(init),
    logger: quietLogger,
    nodeInfo: { name: "quorate", version: "1", userAgent: "quorate/1" },
    start: false,
  });
  const connections = new ConnectionGuard(init.clock);
  node.addEventListener("connection:open", ({ detail }) => {
    connections.guard(detail);
    tuneConnection(detail, init.onBytes);
  });
  // Identify and the DHT store any addresses that a trustee reports, for itself or others. Delete
  // entries that are not of an admitted peer, or are too large.
  node.addEventListener("peer:update", ({ detail }) => {
    const { id, addresses } = detail.peer;
    const peer = toPeerId(id);
    if (peer === null || init.rules.isShut(peer) || addresses.length > STORED_ADDRESSES_MAX)
      // The deletion fails only while the node is stopping.
      node.peerStore.delete(id).catch(() => {});
  });
  return node;
}

/**
 * Uses yamux's ping to detect peers that vanished without closing their connection, as after a
 * power loss.
 */
export function pingAll(node: Node): void {
  // The timeout is long, so that a busy event loop is not mistaken for a dead peer.
  const signal = AbortSignal.timeout(GOSSIP_LIMITS.ping.timeoutMs);
  for (const connection of node.getConnections()) {
    muxerOf(connection)
      .ping({ signal })
      .then(
        (roundTripMs) => (connection.rtt = roundTripMs),
        (error: Error) => connection.abort(error),
      );
  }
}

function networkOptions(init: NodeInit): Libp2pOptions<NodeServices> {
  return {
    privateKey: init.privateKey,
    addresses: { listen: [...init.listen], announce: [...init.announce] },
    // Fail at start-up if a listen address cannot be bound, so that the operator notices.
    transportManager: { faultTolerance: FaultTolerance.FATAL_ALL },
    transports: [
      tcp({
        backlog: 511,
        maxConnections: GOSSIP_LIMITS.connectionsMax + GOSSIP_LIMITS.handshakesMax,
        // These timeouts are longer than the ping interval, so a live connection never times out.
        inboundSocketInactivityTimeout: 120 * SECOND_MS,
        outboundSocketInactivityTimeout: 120 * SECOND_MS,
        // Votes are small and urgent, so disable Nagle's algorithm.
        dialOpts: { noDelay: true, keepAlive: true },
        listenOpts: { noDelay: true, keepAlive: true },
      }),
      circuitTransport,
    ],
    connectionEncrypters: [(components) => withCipher(noise()(components), init.cipher)],
    streamMuxers: [
      yamux({
        enableKeepAlive: false,
        // An honest peer opens only a few streams, so libp2p's default limit of 1,000 would only
        // help an attacker.
        maxInboundStreams: 32,
        maxOutboundStreams: 256,
        maxMessageSize: 64 * 1_024,
        maxEarlyStreams: 10,
        streamOptions: {
          initialStreamWindowSize: 256 * 1_024,
          maxStreamWindowSize: WINDOW_BYTES,
          inactivityTimeout: 120 * SECOND_MS,
          maxReadBufferLength: WINDOW_BYTES,
          maxWriteBufferLength: WINDOW_BYTES,
        },
      }),
    ],
    connectionManager: {
      maxConnections: GOSSIP_LIMITS.connectionsMax,
      // libp2p's own limits are set high, because they cannot tell trustees from outsiders.
      // `FrontDoor` rate-limits handshakes instead.
      inboundConnectionThreshold: GOSSIP_LIMITS.handshakesMax,
      maxIncomingPendingConnections: GOSSIP_LIMITS.handshakesMax,
      maxParallelDials: 32,
      maxDialQueueLength: 500,
      maxPeerAddrsToDial: 16,
      dialTimeout: 5 * SECOND_MS,
      addressDialTimeout: 3 * SECOND_MS,
      inboundUpgradeTimeout: GOSSIP_LIMITS.handshakeMs,
      outboundStreamProtocolNegotiationTimeout: 5 * SECOND_MS,
      inboundStreamProtocolNegotiationTimeout: 5 * SECOND_MS,
      connectionCloseTimeout: SECOND_MS,
    },
    // libp2p's monitor opens a stream for each ping, which took half of an idle node's CPU.
    // `pingAll` replaces it.
    connectionMonitor: { enabled: false },
  };
}

/**
 * Replaces Noise's cipher and HKDF with native code. Noise's `crypto` option is not used, because
 * it would replace the key exchange too.
 */
function withCipher<Noise extends object>(encrypter: Noise, cipher: Cipher | undefined): Noise {
  if (cipher === undefined) return encrypter;
  const crypto = Reflect.get(encrypter, "crypto") as Cipher & { hkdf: ICryptoInterface["getHKDF"] };
  // Noise's own HKDF is JavaScript, and took half of a handshake's CPU time.
  crypto.hkdf = (chainingKey, material) => {
    const keys = new Uint8Array(hkdfSync("sha256", material, chainingKey, "", 96));
    return [keys.subarray(0, 32), keys.subarray(32, 64), keys.subarray(64)];
  };
  // The text may be a list of chunks, which `subarray` joins.
  for (const name of ["encrypt", "decrypt"] as const)
    crypto[name] = (text, nonce, data, key) => cipher[name](text.subarray(), nonce, data, key);
  return encrypter;
}

type ServiceFactories = NonNullable<Libp2pOptions<NodeServices>["services"]>;

function services(init: NodeInit): ServiceFactories {
  return {
    // Rate-limit ping, identify and the DHT, which would otherwise read anything that a trustee
    // sends.
    meters: ({ registrar }) => {
      const metered: StreamMiddleware = (stream, connection, next) => {
        const peer = connection.remotePeer.toString();
        meter(stream, (bytes) =>
          init.budget.take(peer, COST_MS.stream + bytes * COST_MS.serviceByte),
        );
        next(stream, connection);
      };
      const bounded = boundCircuitStreams(init.clock);
      // Avoid `registrar.use`: libp2p appends each inbound stream's handler to the stored
      // middleware list, which would grow without limit.
      registrar.getMiddleware = (protocol) => {
        if (CIRCUIT_PROTOCOLS.has(protocol)) return [bounded];
        return PACED.test(protocol) ? [] : [metered];
      };
      return {};
    },
    circuits: circuitDialer,
    ...(init.relay ? { relay: circuitServer } : {}),
    identify: identify({
      protocolPrefix: PROTOCOL_PREFIX,
      timeout: 5 * SECOND_MS,
      maxMessageSize: 8_192,
      maxInboundStreams: 2,
      maxOutboundStreams: 2,
      runOnConnectionOpen: true,
    }),
    ping: ping({
      protocolPrefix: PROTOCOL_PREFIX,
      maxInboundStreams: 4,
      maxOutboundStreams: 4,
      timeout: 10 * SECOND_MS,
    }),
    // The DHT is used only to find a trustee that cannot be reached at its known addresses.
    dht: (components) =>
      kadDHT({
        // A protocol name for this cluster alone, so that the node never joins the public DHT.
        protocol: init.dhtProtocol,
        // Keep private addresses, which the default mapper drops, because many clusters run on
        // private networks.
        peerInfoMapper: passthroughMapper,
        // Every node answers queries. In client mode, the nodes of a small cluster would find no
        // peers.
        clientMode: false,
        // Until the first peer connects, a query returns nothing instead of blocking.
        allowQueryWithZeroPeers: true,
        kBucketSize: 20,
        prefixLength: 6,
        alpha: 3,
        disjointPaths: 3,
        initialQuerySelfInterval: SECOND_MS,
        querySelfInterval: 300 * SECOND_MS,
        maxInboundStreams: 8,
        maxOutboundStreams: 8,
        incomingMessageTimeout: 10 * SECOND_MS,
        onPeerConnectTimeout: 10 * SECOND_MS,
        // `components` is a proxy without enumerable keys, so a spread would not copy it.
      })(Object.create(components, { datastore: { value: forgetfulDatastore() } })),
    router: (components) =>
      trustFirstHand(
        hardenRouter(gossipsub(routerOptions(init.rules.topic))(components), init.rules),
      ),
  };
}
