import type { ListedTransaction, TransactionLists } from "@quorate/core/ports";

/** Every stored id, from all pages, in the order in which they opened. */
export async function allStored(
  store: Pick<TransactionLists, "listStored">,
  limit = 100,
): Promise<ListedTransaction[]> {
  const all: ListedTransaction[] = [];
  let after: string | null = null;
  do {
    const page = await store.listStored({ after, limit });
    all.push(...page.transactions);
    after = page.next;
  } while (after !== null);
  return all.sort((one, other) => Number(one.created - other.created));
}
