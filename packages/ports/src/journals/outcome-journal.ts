import type { Epoch, ResultItem, TxId, Value } from "@quorate/core";
import type { AbortOptions } from "../lifecycle.ts";

/** What became of a transaction, as far as this trustee is bound by it. */
export type Outcome =
  /** This trustee has signed the value. `epoch`: of the newest charter that it did so under. */
  | { readonly kind: "result"; readonly value: Value; readonly epoch: Epoch }
  /** This trustee has signed the abort, or enough trustees have. */
  | {
      readonly kind: "abort";
      /** Enough trustees have, and no result can come any more. */
      readonly final: boolean;
      /** Enough trustees of this epoch's charter have, while what was signed under the one before may still be recorded. */
      readonly certifiedUnder?: Epoch;
    };

export interface OutcomeEntry {
  readonly txId: TxId;
  readonly outcome: Outcome;
}

/**
 * The outcomes that this trustee has signed for the contract, on its own disk. A node that forgets over a crash could sign a
 * result and an abort for the same transaction.
 */
export interface OutcomeJournal {
  /** Reads what is on disk. Once, before any other call. Rejects when the file is damaged: a person must look at it. */
  open(options?: AbortOptions): Promise<void>;
  /** What was put last. */
  get(txId: TxId): Outcome | undefined;
  /** Everything that `get` knows. It reads the whole journal into memory, so a node never calls it. */
  all(): ReadonlyMap<TxId, Outcome>;
  /** The aborts with `certifiedUnder`, which wait to become final. */
  certifiedAborts?(): readonly TxId[];
  /** The signed results that it has not forgotten, in pages. A page may be empty. */
  results?(): Iterable<readonly ResultItem[]>;
  /** The highest block that `remove` was given. */
  readonly recordedAt: bigint;
  /** Known to `get` at once, also when it rejects. Only when it has resolved may a signature leave. */
  put(entries: readonly OutcomeEntry[]): Promise<void>;
  /**
   * Forgets results that the contract holds at this final block: there they can be read. A crash may bring them back, which
   * harms nothing.
   */
  remove(txIds: readonly TxId[], block: bigint): void;
  /**
   * Marks the journal so that release 0.1.0 refuses to start on it. Atomic, idempotent and for ever.
   * Absent where that release can't open the journal anyway.
   */
  lockOutOlderReleases?(): Promise<void>;
  close(): Promise<void>;
}
