import { LedgerError } from "@quorate/ledger";
import type { LedgerFiles } from "@quorate/ports";
import type { Options } from "../uses.ts";

/** Tries sources in turn, the one that served last first. One that fails or lies is passed over. */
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
