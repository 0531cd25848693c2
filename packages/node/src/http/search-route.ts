import { NODE_API } from "@quorate/api";
import type { SearchMatch, SearchResult } from "@quorate/api/internal";
import {
  attemptIds,
  isArchived,
  parseQuestionName,
  parseTxId,
  recordKeyOf,
  type TxId,
  type TxRecord,
} from "@quorate/core";
import type { FeedEntry, Hex, TallyReader } from "@quorate/core/ports";
import { errorOf } from "@quorate/core/runtime";
import type { OutcomeFeed, Standing, TrusteeNode } from "@quorate/engine";
import type { OldIdList } from "@quorate/legacy/old-ids";
import { type OpsServer, serve } from "@quorate/platform/http";
import { inTime, nullWhenAway } from "./store-reads.ts";

export interface SearchContext {
  readonly node: Pick<TrusteeNode, "view" | "set" | "results" | "outcomeFeed">;
  readonly store: Pick<TallyReader, "read">;
  readonly oldIds?: () => OldIdList | undefined;
}

/**
 * How many unfinished ids a search for a key hashes. That takes about 30 ms, during which votes
 * wait. Finished ids need no hashing, because the outcome feed has their keys.
 */
const HASHED_MAX = 2_000;

type MatchedBy = SearchMatch["matchedBy"];

/** Adds `GET /v1/search`. */
export function addSearchRoute(app: OpsServer["app"], context: SearchContext): void {
  serve(app, NODE_API.routes.search, ({ query }) =>
    new Search(context, query.limit).run(query.text),
  );
}

/** One search. A source that fails is reported as a gap, and the others are still searched. */
class Search {
  readonly #context: SearchContext;
  readonly #limit: number;
  /** By key. The first match of an id is the most exact one, and stays. */
  readonly #matches = new Map<string, SearchMatch>();
  readonly #gaps = new Set<string>();

  constructor(context: SearchContext, limit: number) {
    this.#context = context;
    this.#limit = limit;
  }

  async run(text: string): Promise<SearchResult> {
    const txId = parseTxId(text);
    if (txId.ok) await this.#findId("id", txId.value);
    const digits = /^(?:0x)?([0-9a-f]{64})$/.exec(text.toLowerCase())?.[1];
    if (digits !== undefined) this.#findHash(`0x${digits}`);
    if (this.#matches.size === 0) await this.#findAttempts(text);
    if (/^[\w.:-]+$/.test(text)) this.#findPart(text.toLowerCase());
    const matches = [...this.#matches.values()];
    const more = matches.length > this.#limit;
    return { matches: matches.slice(0, this.#limit), more, gaps: [...this.#gaps] };
  }

  /** A question that this trustee has not asked is known only by its attempts. */
  async #findAttempts(text: string): Promise<void> {
    const name = parseQuestionName(text);
    for (const txId of name.ok ? attemptIds(name.value) : []) {
      await this.#findId("part", txId);
      if (!this.#matches.has(this.#keyOf(txId))) return;
    }
  }

  async #findId(matchedBy: MatchedBy, txId: TxId): Promise<void> {
    const { node, store, oldIds } = this.#context;
    const key = this.#keyOf(txId);
    this.#addOutcomes(matchedBy, (feed) => feed.entriesOf(key));
    if (this.#matches.has(key)) return;
    if (node.view.status(txId) !== null) return this.#addCached(matchedBy, txId);

    const archived = this.#matchOf(matchedBy, txId, node.results.verifyStatus(txId, null), null);
    // A rebuilt feed lacks a lost result, and the index of spent keys still has it.
    if (node.results.isLost(txId)) return this.#add(archived);
    const retired = await node.results.lookUpRetired(txId, inTime());
    if (typeof retired === "bigint")
      return this.#add({ ...archived, status: "CONFIRMED", value: retired.toString() });
    if (await oldIds?.()?.find(txId)) return this.#add(archived);
    const snapshot = (await store.read(txId, inTime()).catch(nullWhenAway))?.snapshot;
    if (snapshot === undefined) this.#gaps.add("etcd does not answer");
    else if (snapshot.status !== null || isArchived(snapshot))
      this.#add(this.#matchOf(matchedBy, txId, node.results.standingOf(snapshot), snapshot.record));
    else if (retired) this.#gaps.add("this node can't tell now whether the id was used long ago");
  }

  /** A hash may be an id's key, or the chain transaction that has recorded results. */
  #findHash(hash: Hex): void {
    const { view } = this.#context.node;
    this.#addOutcomes("key", (feed) => feed.entriesOf(hash));
    this.#addOutcomes("chainTransaction", (feed) => feed.recordedBy(hash, this.#limit + 1));
    if (this.#matches.size > 0) return;

    const unfinished = view.recent().filter((txId) => view.status(txId) !== "CONFIRMED");
    const found = unfinished.slice(0, HASHED_MAX).find((txId) => this.#keyOf(txId) === hash);
    if (found !== undefined) this.#addCached("key", found);
    else if (unfinished.length > HASHED_MAX)
      this.#gaps.add(`of the unfinished ids, only the newest ${HASHED_MAX} were searched by key`);
  }

  #findPart(part: string): void {
    for (const txId of this.#context.node.view.recent()) {
      if (this.#matches.size > this.#limit) return;
      if (txId.toLowerCase().includes(part)) this.#addCached("part", txId);
    }
  }

  #addOutcomes(matchedBy: MatchedBy, read: (feed: OutcomeFeed) => readonly FeedEntry[]): void {
    const feed = this.#context.node.outcomeFeed;
    if (feed === undefined) return;
    try {
      const entries = read(feed);
      for (const entry of entries) this.#add(matchOfOutcome(matchedBy, entry, feed));
      for (const { txId, key, forgedAtMs } of entries)
        if (forgedAtMs !== null)
          this.#gaps.add(`${txId ?? key} has both a record and a final abort, so do not act on it`);
      const doubt = entries.length === 0 ? feed.problem : null;
      if (doubt !== null) this.#gaps.add(`the outcome feed has a problem: ${doubt}`);
    } catch (error) {
      this.#gaps.add(`finished ids were not searched: ${errorOf(error).message}`);
    }
  }

  #addCached(matchedBy: MatchedBy, txId: TxId): void {
    const { view, results } = this.#context.node;
    const status = view.status(txId);
    if (status === null) return;
    this.#add(
      this.#matchOf(matchedBy, txId, results.verifyStatus(txId, status), view.record(txId)),
    );
  }

  #matchOf(
    matchedBy: MatchedBy,
    txId: TxId,
    { status, value }: Standing,
    record: TxRecord | null,
  ): SearchMatch {
    return {
      txId,
      key: this.#keyOf(txId),
      matchedBy,
      status,
      value: value?.toString() ?? null,
      reason: status === "ABORTED_BYZANTINE" ? (record?.reason ?? null) : null,
      chain: status === "CONFIRMED" ? (record?.chain ?? null) : null,
    };
  }

  #add(match: SearchMatch): void {
    if (this.#matches.has(match.key)) return;
    this.#matches.set(match.key, this.#mayHaveMoved(match) ? { ...match, chain: null } : match);
  }

  /** False for an id that has left the view, because its age is then unknown. */
  #mayHaveMoved({ txId, chain }: SearchMatch): boolean {
    const { view, results } = this.#context.node;
    const record = txId === null ? null : view.record(txId as TxId);
    if (chain === null || record === null) return false;
    return results.mayHaveMoved(BigInt(chain.blockNumber), record.openedAtMs);
  }

  #keyOf(txId: TxId): Hex {
    return recordKeyOf(this.#context.node.set.clusterId, txId);
  }
}

function matchOfOutcome(matchedBy: MatchedBy, entry: FeedEntry, feed: OutcomeFeed): SearchMatch {
  const { kind, txId, key, value, reason, block, txHash } = entry;
  const found = { txId, key, matchedBy, value: value?.toString() ?? null, reason };
  if (kind === "abort") return { ...found, status: "ABORTED_BYZANTINE", chain: null };
  // As in `KnownResults`, a result that the chain has lost is on its way again.
  if (feed.lost.withholds(entry) || feed.lost.isDropped(entry))
    return { ...found, status: "SUBMITTED", chain: null };
  const chain = block === null ? null : { txHash, blockNumber: block.toString() };
  return { ...found, status: "CONFIRMED", chain };
}
