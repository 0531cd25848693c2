import type { Connection, Stream } from "@libp2p/interface";
import type { PeerId } from "@quorate/core";
import type { Clock, Logger } from "@quorate/core/ports";
import { toPeerId } from "../identity.ts";
import type { Node } from "../libp2p-node.ts";
import { directOnes, samplePeers } from "../nat/circuits.ts";
import { GOSSIP_LIMITS } from "../options.ts";
import { dialPeer } from "./dial.ts";

/** A dial-back request is an empty stream, and the reply is one of these bytes. */
const ANSWER = { dialled: 0, failed: 1, notTried: 2 } as const;

const { firstMs, everyMs, answerMs, peersAskedMax, restMs } = GOSSIP_LIMITS.dialBack;

interface DialBackDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly addressesOf: (peer: PeerId) => readonly string[];
}

/**
 * Finds out whether other trustees can dial this node. An inbound connection proves that they can.
 * A node that dialled all the others first has no inbound connection, so it asks a few peers to
 * dial back. The request carries no address: the peers use the addresses that they would dial
 * anyway.
 *
 * libp2p's AutoNAT is not used, because it ignores the private addresses on which many clusters
 * run.
 */
export class DialBack {
  readonly #node: Node;
  readonly #protocol: string;
  readonly #deps: DialBackDeps;
  /** Peers that are being dialled back, or just were. Their further requests are declined. */
  readonly #resting = new Set<PeerId>();
  #hasFailed = false;
  #isStopped = false;
  #cancel = (): void => {};

  constructor(node: Node, protocol: string, deps: DialBackDeps) {
    this.#node = node;
    this.#protocol = protocol;
    this.#deps = deps;
  }

  /** Whether other trustees can dial this node. Null until a peer has tried. */
  get isDialable(): boolean | null {
    if (hasDirect(this.#node.getConnections(), "inbound")) return true;
    return this.#hasFailed ? false : null;
  }

  async start(): Promise<void> {
    const answer = async (stream: Stream, connection: Connection): Promise<void> => {
      stream.send(Uint8Array.of(await this.#dialBack(connection)));
      await stream.close();
    };
    await this.#node.handle(this.#protocol, answer, { maxInboundStreams: 2 });
    this.#checkIn(firstMs);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  #checkIn(delayMs: number): void {
    if (this.#isStopped) return;
    this.#cancel = this.#deps.clock.schedule(delayMs, () => {
      void this.#check().then(() => this.#checkIn(everyMs));
    });
  }

  async #check(): Promise<void> {
    let failures = 0;
    for (const connection of samplePeers(this.#node.getConnections(), peersAskedMax)) {
      if (this.isDialable === true) break;
      // A failed request says nothing about this node's port.
      const answer = await this.#ask(connection).catch(() => ANSWER.notTried);
      if (answer === ANSWER.failed) failures++;
    }
    if (this.isDialable === true) this.#hasFailed = false;
    else if (failures > 0 && !this.#hasFailed && !this.#isStopped) {
      this.#hasFailed = true;
      this.#deps.logger.warn("other trustees can't dial this node", {
        remedy: "open its port, and check network.announce: see docs/operate/hosting.md#behind-nat",
      });
    }
  }

  async #ask(connection: Connection): Promise<number> {
    const stream = await connection.newStream(this.#protocol);
    const end = (): void => stream.abort(new Error("the dial-back request has ended or timed out"));
    const cancel = this.#deps.clock.schedule(answerMs, end);
    try {
      for await (const chunk of stream) return chunk.subarray()[0] ?? ANSWER.notTried;
      return ANSWER.notTried;
    } finally {
      cancel();
      end();
    }
  }

  /**
   * Dials the requesting peer. The new connection stays open as proof, so the peer does not ask
   * again.
   */
  async #dialBack({ remotePeer }: Connection): Promise<number> {
    if (hasDirect(this.#node.getConnections(remotePeer), "outbound")) return ANSWER.dialled;
    const peer = toPeerId(remotePeer);
    if (peer === null || this.#resting.has(peer)) return ANSWER.notTried;
    const addresses = this.#deps.addressesOf(peer);
    if (addresses.length === 0) return ANSWER.notTried;
    this.#resting.add(peer);
    try {
      await dialPeer(this.#node, peer, addresses, { force: true });
      return ANSWER.dialled;
    } catch {
      return ANSWER.failed;
    } finally {
      this.#deps.clock.schedule(restMs, () => this.#resting.delete(peer));
    }
  }
}

function hasDirect(all: readonly Connection[], direction: Connection["direction"]): boolean {
  return directOnes(all).some((connection) => connection.direction === direction);
}
