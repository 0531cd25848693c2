import { LIMITS, LogPace, type TxId } from "@quorate/core";
import type { Chain, Submission } from "@quorate/core/ports";
import type { SubmitterUses } from "@quorate/engine";

export interface PaidRowsDependencies extends SubmitterUses<"clock" | "logger" | "problems"> {
  readonly chain: Pick<Chain, "recordsOf">;
}

/**
 * Verifies submissions that PostgreSQL marks as final. Any writer of the database can forge that
 * state, and the value would then never be delivered. So a row is believed only once the contract
 * holds its value, and is reported as a problem until then.
 */
export class PaidRows {
  readonly #deps: PaidRowsDependencies;
  /** Rows not yet seen in the contract, oldest first. */
  readonly #open = new Map<TxId, Submission>();
  readonly #pace = new LogPace();

  constructor(dependencies: PaidRowsDependencies) {
    this.#deps = dependencies;
  }

  /** Adds rows for the next `take` to verify. */
  note(final: readonly Submission[]): void {
    for (const submission of final) this.#open.set(submission.txId, submission);
  }

  /** @returns the noted rows whose value the contract holds. They are not checked again */
  async take(options: { readonly signal: AbortSignal }): Promise<readonly Submission[]> {
    const { chain, problems, clock, logger } = this.#deps;
    const paid: Submission[] = [];
    const all = [...this.#open.values()];
    for (let at = 0; at < all.length; at += LIMITS.chainBatchMax) {
      const some = all.slice(at, at + LIMITS.chainBatchMax);
      const txIds = some.map(({ txId }) => txId);
      const records = await chain.recordsOf(txIds, "latest", { ...options, agreed: true });
      paid.push(...some.filter(({ value }, i) => records[i]?.value === value));
    }
    for (const { txId } of paid) this.#open.delete(txId);
    // Rows that were noted during the reads have not been compared yet.
    const unpaid = all.filter(({ txId }) => this.#open.has(txId));
    const first = unpaid[0]?.txId;
    const text = `PostgreSQL says that ${unpaid.length} results are final which the contract does not hold, ${first} among them: they are not recorded. Another client has written to the database`;
    problems.set("unpaid", first === undefined ? null : text);
    if (first !== undefined && this.#pace.isDue("unpaid", clock.monotonicMs()))
      logger.error("a result is final in PostgreSQL, but the contract does not hold it", {
        txId: first,
        results: unpaid.length,
      });
    return paid;
  }
}
