import { LIMITS, LogPace, type TxId } from "@quorate/core";
import type { Chain, Submission } from "@quorate/ports";
import type { SubmitterUses } from "../../delivery/uses.ts";

export interface PaidRowsDependencies extends SubmitterUses<"clock" | "logger" | "problems"> {
  readonly chain: Pick<Chain, "recordsOf">;
}

/**
 * Submissions that PostgreSQL calls final. Anybody who writes there can say it, and then nothing brings the value to the
 * contract: such a row counts only when the contract holds its value. One that does not is a problem until it does.
 */
export class PaidRows {
  readonly #deps: PaidRowsDependencies;
  /** Not seen in the contract yet, oldest first. */
  readonly #open = new Map<TxId, Submission>();
  readonly #pace = new LogPace();

  constructor(dependencies: PaidRowsDependencies) {
    this.#deps = dependencies;
  }

  /** They are looked at with the next ones. */
  note(final: readonly Submission[]): void {
    for (const submission of final) this.#open.set(submission.txId, submission);
  }

  /** @returns those of the noted ones that the contract holds; they are looked at no more */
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
