import { isSettled, type TxId } from "@quorate/core";
import type { AbortOptions, OpenTransaction, TallyFeed, VersionedSnapshot } from "@quorate/ports";
import { eachAlone } from "../util/job.ts";
import type { TallyView } from "./tally-view.ts";

/** A transaction as it is in view, or in the store when the view has it in part or not at all. */
export async function currentSnapshot(
  txId: TxId,
  { store, view }: { readonly store: Pick<TallyFeed, "read">; readonly view: TallyView },
  options: AbortOptions,
): Promise<VersionedSnapshot> {
  const known = view.snapshot(txId);
  if (known !== null && known.version > 0n) return known;
  const fresh = await store.read(txId, options);
  view.adopt(fresh);
  return fresh;
}

/** Transactions in one read of the store, unless told otherwise. */
const PAGE = 1_000;

/** Every transaction that has a status, page by page. What changes meanwhile may be in it or not. */
export async function* transactionPages(
  store: Pick<TallyFeed, "listTransactions">,
  options: AbortOptions,
  limit = PAGE,
): AsyncGenerator<readonly OpenTransaction[], void, void> {
  for (let after: TxId | null = null; ; ) {
    const page: readonly OpenTransaction[] = await store.listTransactions(
      { after, limit },
      options,
    );
    const last = page.at(-1);
    if (last === undefined) return;
    yield page;
    after = last.txId;
  }
}

/** Puts into the view what is open in the store. What collects votes is read in full: its clock and the quota rest on them. */
export async function viewOpenTransactions(
  view: TallyView,
  store: Pick<TallyFeed, "listTransactions" | "read">,
  options: AbortOptions,
  onPage: (page: readonly OpenTransaction[]) => Promise<void>,
): Promise<void> {
  for await (const page of transactionPages(store, options)) {
    await onPage(page);
    for (const { txId, status, record } of page)
      if (!isSettled(status)) view.noteExisting(txId, status, record);
  }
  await eachAlone(view.withStatus("COLLECTING"), async (txId) => {
    view.adopt(await store.read(txId, options));
  });
}
