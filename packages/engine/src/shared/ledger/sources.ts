import type { LedgerFiles } from "@quorate/core/ports";
import { LedgerError } from "@quorate/ledger";
import type { Options } from "../uses.ts";

/**
 * Tries the ledger's sources in turn, starting with the last successful one. A source that fails or
 * serves bad data is skipped.
 */
export class Sources {
  #all: readonly LedgerFiles[];

  constructor(all: readonly LedgerFiles[]) {
    this.#all = all;
  }

  /** @throws LedgerError at once if the signed entries themselves are wrong */
  async use(task: (source: LedgerFiles) => Promise<void>, { signal }: Options): Promise<void> {
    const failures = new Set<string>();
    for (const source of this.#all) {
      try {
        await task(source);
        this.#all = [source, ...this.#all.filter((other) => other !== source)];
        return;
      } catch (error) {
        const isFinal = error instanceof LedgerError && !error.isDamage;
        if (signal.aborted || isFinal || !(error instanceof Error)) throw error;
        failures.add(error.message);
      }
    }
    throw new Error([...failures].slice(0, 3).join("; ") || "ledger.sources is empty");
  }
}
