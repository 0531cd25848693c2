import { awaitsVotes, isUpgraded } from "@quorate/core";
import type {
  AbortOptions,
  Clock,
  ClusterConfig,
  IndexRepair,
  ListedTransaction,
  OpenIndex,
  TransactionLists,
  TransactionsPage,
} from "@quorate/core/ports";

/** Ids per read of the store. Parsing one page blocks the event loop for a few milliseconds. */
export const PAGE = 500;
/**
 * The page size at start-up. It is smaller because start-up waits for one page of a backlog, and
 * the code is not yet JIT-compiled.
 */
export const PAGE_AT_START = 100;

/**
 * Whether etcd's index of open ids is complete. Before `cluster upgrade` it lacks the ids that
 * release 0.1.0 opened.
 */
export function isIndexFilled(config: ClusterConfig): boolean {
  return isUpgraded(config);
}

/** Yields one of the store's lists, page by page. */
export async function* pagesOf(
  store: TransactionLists,
  list: keyof TransactionLists,
  options: AbortOptions,
  limit = PAGE,
): AsyncGenerator<readonly ListedTransaction[], void, void> {
  let after: string | null = null;
  do {
    const { transactions, next }: TransactionsPage = await store[list]({ after, limit }, options);
    if (transactions.length > 0) yield transactions;
    after = next;
  } while (after !== null);
}

/**
 * Yields the pages of etcd's index of unfinished ids that a process reads before it starts. It
 * stops after the first page in which most ids are already decided: such a backlog can be very long
 * after an outage. A background scan (`Sweep`) reads the rest.
 */
export async function* pagesAtStart(
  store: TransactionLists,
  options: AbortOptions,
): AsyncGenerator<readonly ListedTransaction[], void, void> {
  for await (const page of pagesOf(store, "listOpen", options, PAGE_AT_START)) {
    yield page;
    if (isBacklog(page)) return;
  }
}

/** Whether most ids of the page are decided. */
export function isBacklog(page: readonly ListedTransaction[]): boolean {
  return page.filter(({ status }) => status === "COLLECTING").length < page.length / 2;
}

/** Whether the id is confirmed and expects no more votes. */
export function isFinished({ status, record }: ListedTransaction, nowMs: number): boolean {
  if (status !== "CONFIRMED") return false;
  return !awaitsVotes(record) || nowMs >= (record.deadlineAtMs ?? 0);
}

/**
 * Returns the entries that these ids need in the index of open ids. Aborted ids need none, because
 * the submitter's background scan reviews all of them.
 */
export function entriesFor(stored: readonly ListedTransaction[], nowMs: number): IndexRepair[] {
  return stored
    .filter((tx) => tx.status !== "ABORTED_BYZANTINE" && !isFinished(tx, nowMs))
    .map(({ txId, version }) => ({ txId, version, change: "add" }));
}

export interface FillDependencies {
  readonly store: TransactionLists & OpenIndex;
  readonly clock: Clock;
  /** Called after each page with the number of ids read so far. */
  readonly onProgress?: (scanned: number) => void;
}

/**
 * Reads all ids and adds the open ones to the index. Idempotent, and safe beside a working cluster.
 * The index is complete afterwards if no process of release 0.1.0 has written meanwhile.
 */
export async function fillOpenIndex(
  { store, clock, onProgress }: FillDependencies,
  options: AbortOptions = {},
): Promise<{ readonly scanned: number; readonly open: number }> {
  let scanned = 0;
  let open = 0;
  for await (const page of pagesOf(store, "listStored", options)) {
    const entries = entriesFor(page, clock.nowMs());
    await store.repairIndex(entries, options);
    scanned += page.length;
    open += entries.length;
    onProgress?.(scanned);
  }
  return { scanned, open };
}
