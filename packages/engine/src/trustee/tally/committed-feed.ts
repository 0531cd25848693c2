import type { TxId } from "@quorate/core";
import type { ChangeSet } from "@quorate/ports";
import { News } from "@quorate/runtime";

/**
 * Is told what a revision changed, and which transactions it touched. Also, without changes, of those that this node has seen
 * in the contract.
 */
export type CommittedListener = (set: ChangeSet, touched: ReadonlySet<TxId>) => void;

/** Tells others of each revision once it is in the view: what is committed, and nothing else. In order. */
export class CommittedFeed {
  readonly #listeners = new Set<CommittedListener>();

  /** The callback must not throw. @returns ends it */
  subscribe(listener: CommittedListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Resolves at the next change that touches the transaction, or when the signal aborts. */
  nextChange(txId: TxId, options: { readonly signal: AbortSignal }): Promise<void> {
    const news = new News();
    const end = this.subscribe((_, touched) => touched.has(txId) && news.tell());
    return news.next(options).finally(end);
  }

  tell(set: ChangeSet, touched: ReadonlySet<TxId>): void {
    for (const listener of this.#listeners) listener(set, touched);
  }
}
