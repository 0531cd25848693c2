import { fromBase64, type TxId } from "@quorate/core";
import type {
  LedgerFiles,
  LedgerStore,
  OutcomeJournal,
  TallyRetirement,
  TransactionLists,
} from "@quorate/core/ports";
import { headIn, namesResults, readText, type ShardHead, shardsOf, txIdsOf } from "@quorate/ledger";
import { TILE_WIDTH } from "@quorate/ledger/tlog";
import { Sources } from "../../shared/ledger/sources.ts";
import { PAGE, pagesOf } from "../../shared/tally/open-index.ts";
import type { Options } from "../../shared/uses.ts";

/** A place that knows ids of results. It need not be trusted, because an id must hash to its key. */
export interface IdSource {
  /** Names the source in messages, such as "the ledger". */
  readonly name: string;
  /** Yields all its ids, the newest first if it can. They may include ids without a result. */
  pages(options: Options): AsyncIterable<readonly TxId[]>;
}

/** The results that this trustee has signed, and has not yet seen in the contract. */
export function journalIds(journal: Pick<OutcomeJournal, "results">): IdSource {
  return {
    name: "the outcome journal",
    async *pages() {
      for (const page of journal.results()) yield page.map(({ txId }) => txId);
    },
  };
}

/** Lets a search of all decided ids continue where an earlier one stopped. */
export interface Bookmark {
  /** Null to begin with the first id. */
  after(): string | null;
  /** Called once the reader has finished the pages up to `after`. */
  onRead(after: string): void;
}

/** The tally's unfinished ids, which are few, and then all ids that have a decision. */
export function tallyIds(
  store: TransactionLists,
  listDecided: TallyRetirement["listDecided"],
  bookmark?: Bookmark,
): IdSource {
  return {
    name: "the tally",
    async *pages(options) {
      for await (const page of pagesOf(store, "listOpen", options))
        yield page.map(({ txId }) => txId);
      let after = bookmark?.after() ?? null;
      do {
        const { txIds, next } = await listDecided({ after, limit: PAGE }, options);
        yield txIds;
        after = next;
        if (after !== null) bookmark?.onRead(after);
      } while (after !== null);
    },
  };
}

/** The tally's unfinished ids, and then those that still have their votes. */
export function recentIds(store: TransactionLists): IdSource {
  return {
    name: "the tally's recent ids",
    async *pages(options) {
      for (const list of ["listOpen", "listStored"] as const)
        for await (const page of pagesOf(store, list, options)) yield page.map(({ txId }) => txId);
    },
  };
}

/**
 * The ids in the node's copy of the ledger, and then those that the copy has yet to fetch.
 * @param others where the copy is fetched from. Empty in BFT mode, where each node writes its own
 */
export function ledgerIds(own: LedgerStore, others: readonly LedgerFiles[]): IdSource {
  const sources = new Sources(others);
  return {
    name: "the ledger",
    async *pages(options) {
      const stored = await own.head(options);
      const head = stored && { ...stored, root: fromBase64(stored.root) ?? new Uint8Array() };
      if (head !== null) yield* idsBetween(own, null, head, options);
      if (others.length === 0) return;
      const newer: AsyncIterable<readonly TxId[]>[] = [];
      await sources.use(async (source) => {
        const target = headIn((await readText(source, "checkpoint", options)) ?? "");
        if (target !== null) newer.push(idsBetween(source, head, target, options));
      }, options);
      for (const pages of newer) yield* pages;
    },
  };
}

/** Yields the decided ids in the entries after one head and up to another, the newest first. */
async function* idsBetween(
  files: LedgerFiles,
  after: ShardHead | null,
  head: ShardHead,
  options: Options,
): AsyncGenerator<readonly TxId[]> {
  const shards = await shardsOf(files, head, { ...options, fromYear: after?.year });
  for (const shard of shards.toReversed()) {
    const start = shard.head.year === after?.year ? after.size : 0;
    for (let end = shard.head.size; end > start;) {
      const from = Math.max(start, end - 1 - ((end - 1) % TILE_WIDTH));
      const entries = await shard.bundleFrom(from);
      yield entries.flatMap((bytes, i) =>
        namesResults(bytes) ? txIdsOf(shard.parse(bytes, from + i).entry.claim) : [],
      );
      end = from;
    }
  }
}
