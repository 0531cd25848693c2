import { hkdfSync } from "node:crypto";
import { gossipsub } from "@chainsafe/libp2p-gossipsub";
import { type ICryptoInterface, noise } from "@chainsafe/libp2p-noise";
import { yamux } from "@chainsafe/libp2p-yamux";
import { type Identify, identify } from "@libp2p/identify";
import {
  type ComponentLogger,
  type Connection,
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
import type { AbortOptions, Cipher, Clock } from "@quorate/ports";
import { createLibp2p, type Libp2pOptions } from "libp2p";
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
  /** Whether it carries circuits for others. */
  readonly relay: boolean;
  readonly clock: Clock;
  /** For all protocols but gossip and circuits. */
  readonly budget: WorkBudget;
  readonly cipher: Cipher | undefined;
}

const SECOND_MS = 1_000;
const WINDOW_BYTES = GOSSIP_LIMITS.windowBytes;
/** Addresses of one trustee that libp2p may collect. */
const STORED_ADDRESSES_MAX = 64;
const PROTOCOL_PREFIX = "ipfs";
/** Protocols that `RpcReader` reads. */
const PACED = /^\/meshsub\/|\/(log|consensus)\/1$/;

const nothing = (): void => {};
const members = { error: nothing, trace: nothing, enabled: false, newScope: (): Logger => silent };
const silent: Logger = Object.assign((): void => {}, members);

// libp2p logs through `debug` to stderr whenever DEBUG is set, network bytes included,
// and formats several lines per message. What an operator needs comes from our own log.
export const quietLogger: ComponentLogger = { forComponent: () => silent };

/** A libp2p node, not started: no port is open and nothing is dialled. */
export async function createNode(init: NodeInit): Promise<Node> {
  const node = await createLibp2p<NodeServices>({
    ...networkOptions(init),
    connectionGater: init.gater,
    services: services(init),
    logger: quietLogger,
    nodeInfo: { name: "quorate", version: "1", userAgent: "quorate/1" },
    start: false,
  });
  // A peer that pings and never reads would fill the memory with answers. libp2p has no option for this.
  node.addEventListener("connection:open", ({ detail }) => {
    muxerOf(detail).maConn.maxWriteBufferLength = 2 * WINDOW_BYTES;
  });
  // Identify and the DHT store whatever a trustee tells of itself and of others.
  node.addEventListener("peer:update", ({ detail }) => {
    const { id, addresses } = detail.peer;
    const peer = toPeerId(id);
    if (peer === null || init.rules.isShut(peer) || addresses.length > STORED_ADDRESSES_MAX)
      // It fails only while the node stops.
      node.peerStore.delete(id).catch(() => {});
  });
  return node;
}

interface Muxer {
  ping(options: AbortOptions): Promise<number>;
  readonly maConn: { maxWriteBufferLength: number };
}

const muxerOf = (connection: Connection): Muxer => Reflect.get(connection, "muxer");

/** Finds peers that vanished without closing (power loss, a cut cable), by yamux's own ping. */
export function pingAll(node: Node): void {
  // A busy event loop is not a dead peer.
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
    // A listen address that cannot be had is the operator's to know, at once.
    transportManager: { faultTolerance: FaultTolerance.FATAL_ALL },
    transports: [
      tcp({
        backlog: 511,
        maxConnections: GOSSIP_LIMITS.connectionsMax + GOSSIP_LIMITS.handshakesMax,
        // Longer than the pings that keep a live connection busy.
        inboundSocketInactivityTimeout: 120 * SECOND_MS,
        outboundSocketInactivityTimeout: 120 * SECOND_MS,
        // Votes are small and urgent: Nagle would hold them back.
        dialOpts: { noDelay: true, keepAlive: true },
        listenOpts: { noDelay: true, keepAlive: true },
      }),
      circuitTransport,
    ],
    connectionEncrypters: [(components) => withCipher(noise()(components), init.cipher)],
    streamMuxers: [
      yamux({
        enableKeepAlive: false,
        // A peer opens a handful of streams; a thousand (the default) is an attack.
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
      // `FrontDoor` shares handshakes out. To libp2p trustees and outsiders are alike.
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
    // It opens a stream for each ping, which was half of an idle node's CPU. `pingAll` takes its place.
    connectionMonitor: { enabled: false },
  };
}

/** Makes Noise's cipher and HKDF native. Its option `crypto` would replace its key exchange too. */
function withCipher<Noise extends object>(encrypter: Noise, cipher: Cipher | undefined): Noise {
  if (cipher === undefined) return encrypter;
  const crypto = Reflect.get(encrypter, "crypto") as Cipher & { hkdf: ICryptoInterface["getHKDF"] };
  // Its own is JavaScript, and was half of a handshake.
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
    // Ping, identify and the DHT read whatever a trustee sends.
    meters: ({ registrar }) => {
      const metered: StreamMiddleware = (stream, connection, next) => {
        const peer = connection.remotePeer.toString();
        meter(stream, (bytes) =>
          init.budget.take(peer, COST_MS.stream + bytes * COST_MS.serviceByte),
        );
        next(stream, connection);
      };
      const bounded = boundCircuitStreams(init.clock);
      // Not by `use`: libp2p appends each inbound stream's handler to the list that it keeps.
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
    // Only to find a trustee whose addresses etcd does not give.
    dht: (components) =>
      kadDHT({
        // The cluster's own, never the public one.
        protocol: init.dhtProtocol,
        // Private addresses are kept: many clusters live on one (the default drops them).
        peerInfoMapper: passthroughMapper,
        // Every node answers queries; as clients, nodes of a small cluster find nobody.
        clientMode: false,
        // Before the first peer a query ends empty instead of blocking.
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
        // Not by a spread: the components are a proxy that lists none of them.
      })(Object.create(components, { datastore: { value: forgetfulDatastore() } })),
    router: (components) =>
      trustFirstHand(
        hardenRouter(gossipsub(routerOptions(init.rules.topic))(components), init.rules),
      ),
  };
}
