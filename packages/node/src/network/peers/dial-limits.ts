import { GOSSIP_LIMITS } from "../options.ts";

// Limits on dials and peer searches. Each of N nodes needs N − 1 connections, and nodes may share a
// machine, so each node's limit shrinks as the cluster grows.

const { dialsInCluster, dialsMin, searchesPerSecond, searchBurstMs, unpacedPeersMax } =
  GOSSIP_LIMITS.storm;

/**
 * Maximum concurrent direct dials of one node. With too many handshakes at once, all of them would
 * time out.
 */
export const dialsAtOnce = (peers: number): number =>
  Math.max(dialsMin, Math.floor(dialsInCluster / Math.max(1, peers)));

/**
 * Rate-limits one node's searches for peers that it cannot dial. Each search costs other nodes
 * work, and an offline peer is never found.
 */
export class SearchPace {
  readonly #kind: keyof typeof searchesPerSecond;
  #nextMs = Number.NEGATIVE_INFINITY;

  constructor(kind: keyof typeof searchesPerSecond) {
    this.#kind = kind;
  }

  /**
   * Takes one search from the rate limit.
   * @returns false if the limit is reached, so that the search must wait for a later dial
   */
  take(peers: number, nowMs: number): boolean {
    if (peers <= unpacedPeersMax) return true;
    if (nowMs < this.#nextMs) return false;
    // A DHT search for an offline peer queries every other peer.
    const cost = this.#kind === "dht" ? peers : 1;
    const gapMs = (1_000 * peers * cost) / searchesPerSecond[this.#kind];
    this.#nextMs = Math.max(this.#nextMs, nowMs - searchBurstMs) + gapMs;
    return true;
  }
}
