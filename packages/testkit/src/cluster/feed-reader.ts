import { type ClusterId, recordKeyOf, type TxId } from "@quorate/core";
import type { FeedEntry, FeedPlace, OutcomeJournal } from "@quorate/core/ports";
import type { OutcomeFeed } from "@quorate/engine";
import type { MemoryChain } from "../chain/memory-chain.ts";
import type { SimClock } from "../clocks.ts";

export const FEED_LAW = "a feed lists each final outcome once";

/** Small, so that a crash often falls between two pages. */
const PAGE = 2;
/** Enough for two searches for an id, and for three requests for a missed abort. */
const PATIENCE_MS = 120_000;

interface ChainRecord {
  readonly key: string;
  readonly value: bigint;
}

/** An application that follows one node's outcome feed in a simulator. It outlives the node's processes. */
export class FeedReader {
  readonly #clusterId: ClusterId;
  readonly #accuse: (text: string) => void;
  /** By kind and key. */
  readonly #entries = new Map<string, FeedEntry>();
  #after: FeedPlace | null = null;
  #isCaughtUp = false;
  #isFileLost = false;

  constructor(clusterId: ClusterId, accuse: (text: string) => void) {
    this.#clusterId = clusterId;
    this.#accuse = accuse;
  }

  get size(): number {
    return this.#entries.size;
  }

  has(kind: FeedEntry["kind"], key: string): boolean {
    return this.#entries.has(`${kind} ${key}`);
  }

  /** The node must now refuse the cursor, and the reader then starts again. */
  noteLostFile(): void {
    this.#isFileLost = this.#after !== null;
  }

  /** Reads one page. A crash never costs the cursor, because it was served from the disk. */
  read(feed: OutcomeFeed, journal: Pick<OutcomeJournal, "get">): void {
    const page = feed.read(this.#after, PAGE);
    this.#isCaughtUp = page.kind === "page" && page.isCaughtUp;
    if (page.kind === "unavailable") return;
    if ((page.kind === "outdated") !== this.#isFileLost)
      this.#accuse(this.#isFileLost ? "accepts a lost file's cursor" : "refuses its own cursor");
    this.#isFileLost = false;
    this.#after = page.kind === "page" ? page.next : null;
    if (page.kind === "outdated") return this.#entries.clear();
    for (const entry of page.entries) {
      const { kind, key, txId } = entry;
      if (this.#entries.has(`${kind} ${key}`)) this.#accuse(`lists the ${kind} ${txId} twice`);
      this.#entries.set(`${kind} ${key}`, entry);
      if (txId !== null && recordKeyOf(this.#clusterId, txId) !== key)
        this.#accuse(`lists ${txId} under another id's key`);
      if (kind === "abort" && !isFinalAbort(journal, txId))
        this.#accuse(`lists the abort of ${txId} before it is final`);
    }
  }

  /**
   * Compares what was read with the contract's final records and the journal's final aborts.
   * @param mayLackIds whether the node's sources may have lost ids
   * @returns the first difference, or null if there is none and the feed has caught up
   */
  difference(
    records: readonly ChainRecord[],
    journal: Pick<OutcomeJournal, "finalAborts">,
    mayLackIds: boolean,
  ): string | null {
    const wanted = new Map<string, bigint | null>();
    for (const { key, value } of records) wanted.set(`result ${key}`, value);
    for (const txId of [...journal.finalAborts()].flat())
      wanted.set(`abort ${recordKeyOf(this.#clusterId, txId)}`, null);
    for (const name of wanted.keys()) if (!this.#entries.has(name)) return `lacks the ${name}`;
    for (const [name, { value, txId }] of this.#entries) {
      if (wanted.get(name) !== value) return `has invented the ${name}`;
      if (txId === null && !mayLackIds) return `lacks the id of the ${name}`;
    }
    return this.#isCaughtUp ? null : "has not caught up";
  }
}

interface FeedCheck {
  readonly stepMs: number;
  /** Names each reader that differs from these records of the contract. */
  readonly differences: (records: readonly ChainRecord[]) => readonly string[];
  /** Ends the wait, because another law is broken. */
  readonly isBroken: () => boolean;
}

/**
 * Lets time pass in a calm cluster until each reader holds every final outcome.
 * @returns the differences that remain after the timeout
 */
export async function whyFeedsDiffer(
  { chain, clock }: { readonly chain: MemoryChain; readonly clock: SimClock },
  { stepMs, differences, isBroken }: FeedCheck,
): Promise<readonly string[]> {
  for (let waitedMs = 0; !isBroken(); waitedMs += stepMs) {
    const open = differences(await chain.recordedEvents(0n, chain.tip.number));
    if (open.length === 0 || waitedMs >= PATIENCE_MS) return open;
    await clock.advance(stepMs);
  }
  return [];
}

function isFinalAbort(journal: Pick<OutcomeJournal, "get">, txId: TxId | null): boolean {
  const outcome = txId === null ? undefined : journal.get(txId);
  return outcome?.kind === "abort" && outcome.final;
}
