import type { Connection } from "@libp2p/interface";
import type { PeerId } from "@quorate/core";
import type { Clock, Logger } from "@quorate/core/ports";
import { toLibp2pPeerId, toPeerId } from "../identity.ts";
import type { Node } from "../libp2p-node.ts";
import { directOnes } from "../nat/circuits.ts";
import { GOSSIP_LIMITS } from "../options.ts";
import { dialPeer, findAddresses } from "./dial.ts";
import { dialsAtOnce, SearchPace } from "./dial-limits.ts";
import type { FrontDoor } from "./front-door.ts";
import { Redialer } from "./redialer.ts";

interface ConnectorDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly door: FrontDoor;
  readonly addressesOf: (peer: PeerId) => readonly string[];
}

/**
 * Keeps a connection with each wanted peer. A peer is dialled directly for as long as it has no
 * direct connection. While those dials fail it is *unreached*, and is also dialled through relays.
 * A direct connection, from either side, replaces the circuit.
 */
export class Connector {
  readonly #deps: ConnectorDeps;
  readonly #direct: Redialer;
  readonly #relayed: Redialer;
  readonly #unreached = new Set<PeerId>();
  readonly #searches = { dht: new SearchPace("dht"), circuits: new SearchPace("circuits") };
  #wanted: ReadonlySet<PeerId> = new Set();
  #node: Node | null = null;

  constructor(deps: ConnectorDeps) {
    this.#deps = deps;
    const shared = { ...GOSSIP_LIMITS.redial, ...deps, random: Math.random };
    this.#direct = new Redialer({
      ...shared,
      isConnected: (peer) => this.#hasDirect(peer),
      dial: (peer, failures) => this.#dialDirectly(peer, failures),
      dialsMax: dialsAtOnce,
    });
    this.#relayed = new Redialer({
      ...shared,
      isConnected: (peer) => this.#openTo(peer).length > 0,
      dial: async (peer) => {
        if (!this.#maySearch("circuits"))
          throw new Error(
            "no relayed connection is tried yet, because searches for other peers are still in progress",
          );
        await this.#node?.services.circuits.dial(peer);
      },
    });
  }

  start(node: Node): void {
    this.#node = node;
    // The node's list of connections is up to date only after these events.
    node.addEventListener("connection:open", ({ detail }) =>
      queueMicrotask(() => this.#onOpen(detail)),
    );
    node.addEventListener("connection:close", ({ detail }) =>
      queueMicrotask(() => this.#onClose(detail)),
    );
    this.#direct.start();
    this.#relayed.start();
  }

  stop(): void {
    this.#direct.stop();
    this.#relayed.stop();
  }

  setTargets(peers: ReadonlySet<PeerId>): void {
    this.#wanted = peers;
    this.#direct.setTargets(peers);
    for (const peer of this.#unreached) if (!peers.has(peer)) this.#setUnreached(peer, false);
  }

  /**
   * Redials a peer whose addresses have changed. The new addresses are tried before any further
   * relay.
   */
  nudge(peer: PeerId, delayMs: number): void {
    this.#setUnreached(peer, false);
    this.#direct.nudge(peer, delayMs);
  }

  async #dialDirectly(peer: PeerId, failures: number): Promise<void> {
    const node = this.#node;
    if (node === null) return;
    try {
      await dialPeer(node, peer, this.#deps.addressesOf(peer), { door: this.#deps.door });
    } catch (error) {
      const isMissing = this.#wanted.has(peer) && !this.#hasDirect(peer);
      if (isMissing && failures >= GOSSIP_LIMITS.failuresBeforeRelay)
        this.#setUnreached(peer, true);
      if (failures < GOSSIP_LIMITS.failuresBeforeDht || node.getPeers().length === 0) throw error;
      if (!this.#maySearch("dht")) throw error;
      await dialPeer(node, peer, await findAddresses(node, peer));
    }
  }

  #maySearch(kind: "dht" | "circuits"): boolean {
    return this.#searches[kind].take(this.#wanted.size, this.#deps.clock.monotonicMs());
  }

  #onOpen(connection: Connection): void {
    const peer = toPeerId(connection.remotePeer);
    if (peer === null || connection.status !== "open") return;
    if (connection.direct) {
      this.#direct.onConnect(peer);
      this.#setUnreached(peer, false);
    } else {
      this.#relayed.onConnect(peer);
      const address = connection.remoteAddr.toString();
      this.#deps.logger.info("peer connected through a relay", { peerId: peer, address });
    }
    if (this.#hasDirect(peer)) this.#closeOwnCircuits(peer);
  }

  /**
   * Closes the circuits that this node opened to the peer. A circuit that the peer opened stays,
   * because the peer may know that the direct connection is dead.
   */
  #closeOwnCircuits(peer: PeerId): void {
    for (const connection of this.#openTo(peer))
      if (!connection.direct && connection.direction === "outbound")
        connection.close().catch((error: Error) => connection.abort(error));
  }

  #onClose(connection: Connection): void {
    const peer = toPeerId(connection.remotePeer);
    if (peer === null) return;
    if (connection.direct && !this.#hasDirect(peer)) this.#direct.onDisconnect(peer);
    if (this.#openTo(peer).length === 0) this.#relayed.onDisconnect(peer);
  }

  #setUnreached(peer: PeerId, isUnreached: boolean): void {
    if (isUnreached) this.#unreached.add(peer);
    else this.#unreached.delete(peer);
    this.#relayed.setTargets(this.#unreached);
  }

  #hasDirect(peer: PeerId): boolean {
    return directOnes(this.#openTo(peer)).length > 0;
  }

  #openTo(peer: PeerId): readonly Connection[] {
    const connections = this.#node?.getConnections(toLibp2pPeerId(peer)) ?? [];
    return connections.filter(({ status }) => status === "open");
  }
}
