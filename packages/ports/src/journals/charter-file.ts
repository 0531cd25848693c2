import type { SignedCharter } from "@quorate/core";
import type { AbortOptions } from "../lifecycle.ts";

export interface KeptCharters {
  /** Those that this process has verified, from the first charter on. */
  readonly charters: readonly SignedCharter[];
  /**
   * Proposals that enough trustees have signed, of the newest epoch and the next one. The contract may take any of them, and
   * then it holds only the hash of what etcd may have lost.
   */
  readonly approved: readonly SignedCharter[];
}

/** A process's charters on its own disk: what etcd says later can't take it back behind them. */
export interface CharterFile {
  /** What was saved last; empty lists when nothing was. Rejects when the file is damaged. */
  load(options?: AbortOptions): Promise<KeptCharters>;
  /** Replaces all of it. Resolves when it is durable; a crash leaves the old content or the new one. */
  save(kept: KeptCharters): Promise<void>;
}
