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

/** A store that lists its transactions as release 0.1.0 asked, or as later ones do. */
export type ListingStore = Pick<TallyFeed, "read"> &
  Partial<Pick<TallyFeed, "listTransactions" | keyof TransactionLists>>;

/**
 * The store with `listOpen` and `listStored`. One that lacks them has no index, and both lists then
 * name all its transactions. A reader of the index must expect finished ids anyway.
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
    // Only a read tells the version. It also stands for the revision that opened the id.
    const { snapshot, version } = await store.read(txId, options);
    const { status, record } = snapshot;
    if (status !== null && record !== null)
      transactions.push({ txId, status, record, version, created: version });
  }
  return { transactions, orphans: [], next: listed.at(-1)?.txId ?? null };
}
