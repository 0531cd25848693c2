import { fromBase64, type NodeId, type SignedVote, type TxId, votesOfPart } from "@quorate/core";
import type { AbortOptions, LedgerStore } from "@quorate/core/ports";
import { type Shard, shardsOf } from "@quorate/ledger";
import { TILE_WIDTH } from "@quorate/ledger/tlog";

export interface VoteSearch {
  readonly txId: TxId;
  /** Wall-clock times around which the votes were cast. */
  readonly nearMs: readonly number[];
}

export interface VoteSearchDependencies {
  readonly ledger: Pick<LedgerStore, "name" | "head" | "read">;
  /** Yields to the event loop between two bundles (files of ledger entries). */
  readonly yieldTurn: () => Promise<void>;
}

/**
 * Yields the ledger's votes on an id, those nearest to the given times first. They are not verified.
 *
 * The ledger has no index, but its votes are roughly in the order of their times. So a binary search
 * finds a place for each time, and the search widens from there until the caller has enough.
 * @throws LedgerError if the ledger's files are damaged
 */
export async function* findVotes(
  { txId, nearMs }: VoteSearch,
  { ledger, yieldTurn }: VoteSearchDependencies,
  options: AbortOptions = {},
): AsyncGenerator<SignedVote> {
  const head = await ledger.head(options);
  const root = head && fromBase64(head.root);
  if (head === null || root === null) return;
  const bundles = new Bundles(await shardsOf(ledger, { ...head, root }, options));
  const starts: number[] = [];
  for (const timeMs of nearMs) starts.push(await bundles.placeOf(timeMs));
  for (const place of outwardsFrom(starts, bundles.count)) {
    options.signal?.throwIfAborted();
    for (const part of await bundles.partsAt(place))
      if (part.votes.some((vote) => vote.txId === txId))
        yield* votesOfPart(part).filter(({ vote }) => vote.txId === txId);
    await yieldTurn();
  }
}

/** Yields each index below `count` once, ordered by its distance from the nearest start. */
function* outwardsFrom(starts: readonly number[], count: number): Generator<number> {
  const seen = new Set<number>();
  for (let distance = 0; distance < count; distance++)
    for (const place of starts.flatMap((start) => [start - distance, start + distance])) {
      if (place < 0 || place >= count || seen.has(place)) continue;
      seen.add(place);
      yield place;
    }
}

const bundlesIn = ({ head }: Shard): number => Math.ceil(head.size / TILE_WIDTH);

/**
 * The ledger's bundles (files of entries) across all its yearly shards, numbered from the oldest.
 */
class Bundles {
  readonly count: number;
  readonly #shards: readonly Shard[];

  constructor(shards: readonly Shard[]) {
    this.#shards = shards;
    this.count = shards.reduce((sum, shard) => sum + bundlesIn(shard), 0);
  }

  async partsAt(place: number) {
    let rest = place;
    for (const shard of this.#shards) {
      if (rest < bundlesIn(shard)) {
        const first = rest * TILE_WIDTH;
        const entries = await shard.bundleFrom(first);
        const claims = entries.map((bytes, i) => shard.parse(bytes, first + i).entry.claim);
        return claims.flatMap((claim) => ("part" in claim ? [claim.part] : []));
      }
      rest -= bundlesIn(shard);
    }
    return [];
  }

  /**
   * Returns the index of the first bundle whose votes end at or after this time, or else of the
   * last bundle.
   */
  async placeOf(timeMs: number): Promise<number> {
    let low = 0;
    let high = this.count - 1;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if ((await this.#endMsOf(middle, low)) < timeMs) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /**
   * Estimates when a bundle ends, as the median of each trustee's last vote time, so that a few
   * wrong clocks do not matter. A bundle without votes uses an earlier bundle's time, back to
   * `oldest`.
   */
  async #endMsOf(place: number, oldest: number): Promise<number> {
    const lastMs = new Map<NodeId, number>();
    for (let at = place; at >= oldest && lastMs.size === 0; at--)
      for (const { votes } of await this.partsAt(at))
        lastMs.set(votes[0].nodeId, votes[0].issuedAtMs);
    const times = [...lastMs.values()].sort((a, b) => a - b);
    return times[Math.floor(times.length / 2)] ?? Number.NEGATIVE_INFINITY;
  }
}
