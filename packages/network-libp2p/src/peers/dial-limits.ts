import { GOSSIP_LIMITS } from "../options.ts";

// Each of N nodes wants N − 1 connections, and may share its cores with the others. So a node's share
// of this work shrinks as the cluster grows.

const { dialsInCluster, dialsMin, searchesPerSecond, searchBurstMs, unpacedPeersMax } =
  GOSSIP_LIMITS.storm;

/** Direct dials of one node at once. Too many handshakes would all time out together, and none would count. */
export const dialsAtOnce = (peers: number): number =>
  Math.max(dialsMin, Math.floor(dialsInCluster / Math.max(1, peers)));

/** Spaces one node's searches for peers that it can't dial. Each costs other nodes work, and a stopped peer is never found. */
export class SearchPace {
  readonly #kind: keyof typeof searchesPerSecond;
  #nextMs = Number.NEGATIVE_INFINITY;

  constructor(kind: keyof typeof searchesPerSecond) {
    this.#kind = kind;
  }

  /** @returns false if the search must wait for a later dial */
  take(peers: number, nowMs: number): boolean {
    if (peers <= unpacedPeersMax) return true;
    if (nowMs < this.#nextMs) return false;
    // A search of the DHT for a stopped peer asks every other one.
    const cost = this.#kind === "dht" ? peers : 1;
    const gapMs = (1_000 * peers * cost) / searchesPerSecond[this.#kind];
    this.#nextMs = Math.max(this.#nextMs, nowMs - searchBurstMs) + gapMs;
    return true;
  }
}
