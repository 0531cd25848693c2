import { parseTxId, unwrap } from "@quorate/core";
import type {
  AbortOptions,
  ListedTransaction,
  PageRequest,
  TallyFeed,
  TransactionLists,
  TransactionsPage,
} from "@quorate/ports";
import { overriding } from "../util/port-overrides.ts";

/**
 * A store with either the listing method of release 0.1.0 (`listTransactions`) or those of later
 * releases.
 */
export type ListingStore = Pick<TallyFeed, "read"> &
  Partial<Pick<TallyFeed, "listTransactions" | keyof TransactionLists>>;

/**
 * Adds `listOpen` and `listStored` to a store that lacks them. Such a store has no index of open
 * ids, so both lists return all its ids. Readers of the index must expect finished ids anyway.
 */
export function withLists<Store extends ListingStore>(store: Store): Store & TransactionLists {
  if (hasLists(store)) return store;
  const list: TransactionLists["listStored"] = (page, options) => listAll(store, page, options);
  return overriding<ListingStore>(store, { listOpen: list, listStored: list }) as Store &
    TransactionLists;
}

function hasLists<Store extends object>(store: Store): store is Store & TransactionLists {
  const { listOpen, listStored }: Partial<TransactionLists> = store;
  return listOpen !== undefined && listStored !== undefined;
}

async function listAll(
  store: ListingStore,
  { after, limit }: PageRequest,
  options?: AbortOptions,
): Promise<TransactionsPage> {
  if (store.listTransactions === undefined)
    throw new TypeError("the store needs `listOpen` and `listStored`, or `listTransactions`");
  const last = after === null ? null : unwrap(parseTxId(after));
  const listed = await store.listTransactions({ after: last, limit }, options);
  const transactions: ListedTransaction[] = [];
  for (const { txId } of listed) {
    // The old listing method returns no versions, so read each id. The revision that created the id
    // is unknown too, so the version is used for `created`.
    const { snapshot, version } = await store.read(txId, options);
    const { status, record } = snapshot;
    if (status !== null && record !== null)
      transactions.push({ txId, status, record, version, created: version });
  }
  return { transactions, orphans: [], next: listed.at(-1)?.txId ?? null };
}
