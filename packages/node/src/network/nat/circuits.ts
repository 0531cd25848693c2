import { randomInt } from "node:crypto";
import { setMaxListeners } from "node:events";
import {
  type CircuitRelayServerComponents,
  type CircuitRelayService,
  type CircuitRelayTransportComponents,
  circuitRelayServer,
  circuitRelayTransport,
} from "@libp2p/circuit-relay-v2";
import type { Connection, PeerId as Libp2pPeerId, Transport } from "@libp2p/interface";
import type { PeerId } from "@quorate/core";
import { GOSSIP_LIMITS } from "../options.ts";

// libp2p's circuit relay v2, between members of the charter. A circuit is a connection that a third
// trustee carries. Noise runs from end to end, so that trustee can neither read nor forge it.
// `FrontDoor` decides who may use one.
//
// Every member that is directly connected counts as having a reservation. None is requested or
// renewed, and no circuit's address is announced: a node simply tries the peers that it has.

const { circuitsPerConnectionMax, relaysPerAttemptMax, dialMs } = GOSSIP_LIMITS.relay;

export interface CircuitDialer {
  /**
   * Connects to a peer through a relay, trying a few randomly chosen connected peers.
   * @throws AggregateError if none of them relays
   */
  dial(peer: PeerId): Promise<void>;
}

/**
 * The open direct (not relayed) connections. The newest comes first, because an older one may be
 * dead.
 */
export function directOnes(connections: readonly Connection[]): Connection[] {
  return connections.filter(({ direct, status }) => direct && status === "open").reverse();
}

/** Picks up to `count` directly connected peers at random, and returns one connection to each. */
export function samplePeers(connections: readonly Connection[], count: number): Connection[] {
  const byPeer = Map.groupBy(directOnes(connections), ({ remotePeer }) => remotePeer.toString());
  const left = [...byPeer.values()].flatMap((ofPeer) => ofPeer.slice(0, 1));
  const sample: Connection[] = [];
  while (sample.length < count && left.length > 0)
    sample.push(...left.splice(randomInt(left.length), 1));
  return sample;
}

/** The service that opens circuits. */
export function circuitDialer(components: CircuitRelayTransportComponents): CircuitDialer {
  return {
    dial: async (peer) => {
      const errors: unknown[] = [];
      const connections = components.connectionManager.getConnections();
      for (const relay of samplePeers(connections, relaysPerAttemptMax)) {
        const address = relay.remoteAddr.encapsulate(`/p2p-circuit/p2p/${peer}`);
        try {
          // Bypass libp2p's dial queue, which would wait for a direct dial to this peer that times
          // out behind NAT.
          await components.transportManager.dial(address, { signal: AbortSignal.timeout(dialMs) });
          return;
        } catch (error) {
          errors.push(error);
        }
      }
      throw new AggregateError(
        errors,
        `no peer can relay the connection: ${errors.join("; ") || "there is none"}`,
      );
    },
  };
}

/** The transport for dialling and accepting relayed connections. */
export function circuitTransport(components: CircuitRelayTransportComponents): Transport {
  const transport = circuitRelayTransport({
    maxInboundStopStreams: circuitsPerConnectionMax,
    maxOutboundStopStreams: circuitsPerConnectionMax,
  })(overDirectConnections(components));
  // Pretend that a reservation exists. Otherwise each incoming circuit would add a listener, and
  // announce the relay's addresses.
  Reflect.set(Reflect.get(transport, "reservationStore"), "hasReservation", () => true);
  return transport;
}

/**
 * The service that relays connections for other trustees, without libp2p's limits on duration and
 * volume.
 */
export function circuitServer(
  components: CircuitRelayServerComponents & CircuitRelayTransportComponents,
): CircuitRelayService {
  const server = circuitRelayServer({
    hopTimeout: dialMs,
    maxInboundHopStreams: circuitsPerConnectionMax,
    maxOutboundHopStreams: circuitsPerConnectionMax,
  })(overDirectConnections(components));
  // A reservation ends when its signal aborts, and this signal never does.
  const signal = Object.assign(new AbortController().signal, { reset() {}, clear() {} });
  setMaxListeners(0, signal);
  const expiry = new Date("9999-01-01");
  components.events.addEventListener("connection:open", ({ detail }) =>
    server.reservations.set(detail.remotePeer, { addr: detail.remoteAddr, expiry, signal }),
  );
  components.events.addEventListener("peer:disconnect", ({ detail }) =>
    server.reservations.delete(detail),
  );
  return server;
}

/**
 * Shows libp2p's relay code only direct connections. It would otherwise build a circuit on a peer's
 * oldest connection, even if that is itself a circuit.
 */
function overDirectConnections<Components extends CircuitRelayTransportComponents>(
  components: Components,
): Components {
  const connectionManager = {
    getConnections: (peer: Libp2pPeerId): Connection[] =>
      directOnes(components.connectionManager.getConnections(peer)),
    openConnection: (): Promise<never> => Promise.reject(new Error("the relay has disconnected")),
  };
  return Object.create(components, { connectionManager: { value: connectionManager } });
}
