import type { TxId } from "@quorate/core";
import type { SubmissionStore } from "@quorate/core/ports";
import type { SubmitterUses } from "@quorate/engine";

export interface BarredIdsDependencies extends SubmitterUses<"logger" | "problems"> {
  readonly submissions: Pick<SubmissionStore, "abortedAmong">;
}

/**
 * Tracks ids that are decided in etcd but permanently aborted in PostgreSQL. One of the two was
 * forged or restored from a backup. Such ids are not sent to the chain, and an operator must
 * investigate.
 */
export class BarredIds {
  readonly #deps: BarredIdsDependencies;
  readonly #barred = new Set<TxId>();

  constructor(dependencies: BarredIdsDependencies) {
    this.#deps = dependencies;
  }

  /**
   * Returns those of `txIds` that PostgreSQL has as aborted.
   * @param isOpen whether etcd still shows an id as decided
   */
  async among(
    txIds: readonly TxId[],
    isOpen: (txId: TxId) => boolean,
    options: { readonly signal: AbortSignal },
  ): Promise<ReadonlySet<TxId>> {
    const { submissions, problems, logger } = this.#deps;
    const aborted =
      txIds.length === 0 ? new Set<TxId>() : await submissions.abortedAmong(txIds, options);
    for (const txId of txIds) this.#barred.delete(txId);
    for (const txId of this.#barred) if (!isOpen(txId)) this.#barred.delete(txId);
    for (const txId of aborted) this.#barred.add(txId);
    const [first] = this.#barred;
    const text = `${this.#barred.size} decided results are not claimed, ${first} among them: PostgreSQL says that their abort is final. If "quorate certificate" shows no signed abort, another client has written to the database`;
    problems.set("barred", first === undefined ? null : text);
    if (aborted.size > 0)
      logger.error(
        "transactions whose abort is final are open again in etcd; they are not submitted",
        {
          txIds: [...aborted],
        },
      );
    return aborted;
  }
}
