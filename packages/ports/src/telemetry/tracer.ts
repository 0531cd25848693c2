import type { NodeId, TxId } from "@quorate/core";

/**
 * Every span there is, in the order of one vote's way.
 */
export const SPAN_NAMES = [
  "vote.receive",
  "vote.validate",
  "vote.store",
  "vote.count",
  "vote.aggregate",
  "byzantine.check",
  "threshold.check",
  "submission.lock",
  "submission.submit",
  "submission.persist",
] as const;

export type SpanName = (typeof SPAN_NAMES)[number];

/** What a span tells, from a closed set: no values, signatures, keys or addresses of peers. */
export interface SpanAttributes {
  readonly "quorate.tx_id"?: TxId;
  /** The trustee whose vote it is. */
  readonly "quorate.voter"?: NodeId;
  /** The trustee on whose node the span was made. */
  readonly "quorate.node_id"?: NodeId;
  /** Where the vote came from. */
  readonly "quorate.source"?: "local" | "gossip";
  /** The transaction's status, as it was decided to become or found. */
  readonly "quorate.status"?: string;
  /** How it ended. */
  readonly "quorate.outcome"?: string;
  /** Which of several writes of one kind it was. */
  readonly "quorate.step"?: string;
  /** Distinct votes of the transaction, new ones included. */
  readonly "quorate.votes"?: number;
  /** Violations found. */
  readonly "quorate.violations"?: number;
  /** How many transactions shared the round trip. */
  readonly "quorate.batch"?: number;
  /** How long the vote waited for others to meet it, or for its turn, in ms. */
  readonly "quorate.waited_ms"?: number;
  /** As decimal text. */
  readonly "quorate.revision"?: string;
  readonly "quorate.nonce"?: string;
  readonly "quorate.chain_tx"?: string;
}

/**
 * A span whose id follows from the transaction's id. Another process can name it as a parent, so no
 * trace context has to travel.
 */
export type KnownSpan =
  /** The `vote.receive` of a trustee's own vote on its own node. */
  | `cast/${NodeId}`
  /** The `threshold.check` of the commit that reached the threshold. */
  | "threshold"
  /** The `submission.lock` that claimed the transaction. */
  | "claim";

export interface StartSpanOptions {
  /** Null for a root of the transaction's trace. */
  readonly parent: Span | KnownSpan | null;
  readonly knownAs?: KnownSpan | undefined;
  /** By the monotonic clock that the process's `Clock` has, in ms; may lie in the past. */
  readonly startMs: number;
  /** The transaction's id decides which trace the span belongs to. */
  readonly attributes: SpanAttributes & { readonly "quorate.tx_id": TxId };
}

export interface Span {
  /** 16 lowercase hex digits. */
  readonly id: string;
  /**
   * Ends it; the first call counts.
   * @param endMs by the same clock as its start
   * @param failed the work was not done, or nobody knows whether it was
   */
  end(endMs: number, attributes?: SpanAttributes, failed?: boolean): void;
}

/**
 * Makes spans, in one trace for each transaction. Whoever traces asks `enabled` first, and does nothing at all where it is false; then
 * `samples`, once a transaction. Spans are exported behind the caller's back: no call waits, and none throws.
 */
export interface Tracer {
  /** Fixed for the process's life. */
  readonly enabled: boolean;
  /** Whether this transaction is among those to trace; the same on all nodes with the same ratio. */
  samples(txId: TxId): boolean;
  start(name: SpanName, options: StartSpanOptions): Span;
}

const NO_SPAN: Span = { id: "", end: () => {} };

/** The tracer of whoever does not trace. */
export const noTracer: Tracer = { enabled: false, samples: () => false, start: () => NO_SPAN };
