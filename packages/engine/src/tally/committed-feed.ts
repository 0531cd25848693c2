import type { TxId } from "@quorate/core";
import type { ChangeSet } from "@quorate/ports";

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
  nextChange(txId: TxId, { signal }: { readonly signal: AbortSignal }): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        end();
        resolve();
      };
      const end = this.subscribe((_, touched) => {
        if (touched.has(txId)) done();
      });
      signal.addEventListener("abort", done, { once: true });
      if (signal.aborted) done();
    });
  }

  tell(set: ChangeSet, touched: ReadonlySet<TxId>): void {
    for (const listener of this.#listeners) listener(set, touched);
  }
}
