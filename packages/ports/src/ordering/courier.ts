import type { Batch, Epoch, EvmAddress, ResultItem, Signature, TxId } from "@quorate/core";

export interface OpenResult extends ResultItem {
  /** Of the charter under which it was decided. */
  readonly epoch: Epoch;
  /** Counts the results that this node has been told of before it. */
  readonly position?: number;
  /** How many of those were still open at that time. */
  readonly openBefore?: number;
}

/**
 * The results and aborts that the trustees' log has decided, and that are not final yet.
 * One is *due* once this trustee's turn for it has come. No method does network I/O.
 */
export interface OpenOutcomes {
  readonly isEmpty: boolean;
  /** Oldest first. They stay due until they are postponed or marked as handled. */
  dueResults(limit: number): readonly OpenResult[];
  dueAborts(limit: number): readonly TxId[];
  /** Whether the log has taken the claim back, because it can no longer be signed. */
  hasExpired(txId: TxId): boolean;
  /** They are due again a turn later, unless they are final by then. */
  postpone(txIds: readonly TxId[]): void;
  /** They are not due again before a restart. */
  markHandled(txIds: readonly TxId[]): void;
  /** Counts all turns from now on, so that the trustees don't all step in at once after an outage. */
  restartTurns(): void;
  /** Whether another trustee's turn comes before this one's. */
  isSteppingIn?(): boolean;
  /** Whether this trustee can pay for results. One that can't takes the last turn. */
  noteAbility(canDeliver: boolean): void;
  /** The next page of open results, whoever delivers them. After the last page it begins again. */
  nextUnconfirmed(limit: number): readonly TxId[];
  /** The oldest open results that this node has not seen at a final block, whoever delivers them. */
  oldestUnconfirmed?(limit: number): readonly TxId[];
}

/** Exactly as many verified signatures as a batch needs. */
export type BatchSignatures = ReadonlyMap<EvmAddress, Signature>;

/** A trustee's way to ask the others for signatures. */
export interface SignatureRequests {
  /**
   * Asks until enough trustees have signed, and then calls back once.
   * @returns a function that withdraws the request
   */
  request(batch: Batch, onSigned: (signatures: BatchSignatures) => void): () => void;
}

/** A failing check is a warning: another trustee delivers instead, and this node stays ready. */
export interface CourierCheck {
  readonly name: string;
  readonly ok: boolean;
  readonly detail: string;
  readonly advisory: true;
}

/** Has due outcomes signed, and brings the results to the contract. */
export interface Courier {
  /** Resolves when aborted. Failed work is retried, and shows in `checks`. */
  run(options: { readonly signal: AbortSignal }): Promise<void>;
  /** `OpenOutcomes` has a new outcome. */
  wake(): void;
  checks(): readonly CourierCheck[];
}
