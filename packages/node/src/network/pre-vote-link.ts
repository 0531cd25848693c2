import { randomInt } from "node:crypto";
import type { Connection } from "@libp2p/interface";
import type { ClusterId, PeerId } from "@quorate/core";
import type { Clock, PreVoteLink, PreVoteListener } from "@quorate/core/ports";
import { frameOf, Lane } from "./direct-link.ts";
import { toPeerId } from "./identity.ts";
import type { Node } from "./libp2p-node.ts";

/** Carries pre-votes on a stream of their own, with its own rate limit. @see PreVoteLink */
export class Libp2pPreVoteLink implements PreVoteLink {
  readonly startId: number = randomInt(1, 2 ** 48);
  readonly #lane: Lane;
  /** Each connected peer's connections, oldest first. */
  readonly #connections = new Map<PeerId, readonly Connection[]>();
  #listener: PreVoteListener | null = null;

  constructor(clusterId: ClusterId, clock: Clock) {
    this.#lane = new Lane(`/quorate/${clusterId}/pre-votes/1`, clock);
  }

  listen(listener: PreVoteListener): void {
    this.#listener = listener;
  }

  async attach(node: Node): Promise<void> {
    const listener = this.#listener;
    if (listener === null) return;
    const onChange = ({ detail: changed }: CustomEvent<Connection>): void => {
      const peer = toPeerId(changed.remotePeer);
      if (peer === null) return;
      const all = new Set(this.#connections.get(peer)).add(changed);
      const open = [...all].filter(isOpen);
      if (open.length === 0) this.#connections.delete(peer);
      else this.#connections.set(peer, open);
      listener.onConnection(peer);
    };
    node.addEventListener("connection:open", onChange);
    node.addEventListener("connection:close", onChange);
    await this.#lane.offer(node, (from, data) => listener.onMessage(from, data));
  }

  isConnected(peer: PeerId): boolean {
    return this.#connections.get(peer)?.some(isOpen) ?? false;
  }

  send(peer: PeerId, data: Uint8Array): void {
    const newest = this.#connections.get(peer)?.findLast(isOpen);
    if (newest !== undefined) this.#lane.write(newest, frameOf(data));
  }
}

function isOpen({ status }: Connection): boolean {
  return status === "open";
}
