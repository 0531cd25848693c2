import type { DecideStep, Decision, NodeId, TxSnapshot, VerifiedVote, Vote } from "@quorate/core";
import type { Clock, Span, SpanAttributes, SpanName, Tracer } from "@quorate/core/ports";

/** A traced vote in a turn (one attempt to decide on an id and commit it). */
export interface TracedVote {
  /** The vote's index among the votes of the turn. */
  readonly place: number;
  readonly vote: VerifiedVote;
  /** When the vote began to wait in the queue. */
  readonly sinceMs: number;
  readonly parent: Span;
}

export interface TurnDependencies {
  readonly tracer: Tracer;
  readonly clock: Clock;
  /** This node's own trustee. */
  readonly nodeId: NodeId;
}

/** How one attempt to decide on an id and commit it ended. */
export type TurnOutcome =
  | "committed"
  /** Another writer committed first, or a voter was banned. */
  | "conflict"
  /** The decision produced no writes. */
  | "nothing_to_write"
  /** The reply was lost or the store did not answer. */
  | "unknown"
  | "undecidable";

interface Decided {
  readonly decision: Decision;
  readonly before: TxSnapshot;
  /** The id's status after the decision. */
  readonly status: string;
}

const FAILED: readonly TurnOutcome[] = ["unknown", "undecidable"];

/**
 * Traces one attempt to decide on an id and commit it. Each traced vote gets a `vote.store` span,
 * from fetching the snapshot to etcd's answer, with a child span for each step of `decide`. Those
 * steps write nothing: counter, status, violations and bans are written afterwards, in one etcd
 * Txn.
 */
export class VoteTurn {
  readonly #votes: readonly TracedVote[];
  readonly #startMs: number;
  readonly #batch: number;
  readonly #deps: TurnDependencies;
  readonly #decidingAtMs: number;
  readonly #ends: { step: DecideStep; atMs: number }[] = [];
  #decided: Decided | null = null;

  constructor(
    votes: readonly TracedVote[],
    { startMs, batch }: { readonly startMs: number; readonly batch: number },
    dependencies: TurnDependencies,
  ) {
    this.#votes = votes;
    this.#startMs = startMs;
    this.#batch = batch;
    this.#deps = dependencies;
    this.#decidingAtMs = dependencies.clock.monotonicMs();
  }

  /** The callback that `decide` calls at the end of each step. */
  readonly onStep = (step: DecideStep): void => {
    this.#ends.push({ step, atMs: this.#deps.clock.monotonicMs() });
  };

  decided(decision: Decision, before: TxSnapshot): void {
    const status = decision.writes?.status ?? before.status ?? "none";
    this.#decided = { decision, before, status };
  }

  /**
   * Emits the spans. This waits for the outcome, because several nodes may reach the same decision
   * and only one commits it.
   */
  ended(outcome: TurnOutcome, revision?: bigint): void {
    const endMs = this.#deps.clock.monotonicMs();
    const completing = outcome === "committed" ? this.#completingVote() : undefined;
    for (const traced of this.#votes) {
      const span = this.#deps.tracer.start("vote.store", {
        parent: traced.parent,
        startMs: this.#startMs,
        attributes: {
          ...attributesOf(traced.vote.vote, this.#deps.nodeId),
          "quorate.status": this.#decided?.status ?? "none",
          "quorate.batch": this.#batch,
          "quorate.waited_ms": Math.round(this.#startMs - traced.sinceMs),
          ...(revision === undefined ? {} : { "quorate.revision": revision.toString() }),
        },
      });
      this.#steps(traced, span, traced === completing);
      span.end(endMs, { "quorate.outcome": outcome }, FAILED.includes(outcome));
    }
  }

  /** The last vote for the value, if this turn reached the threshold. */
  #completingVote(): TracedVote | undefined {
    if (this.#decided === null) return undefined;
    const { decision, before, status } = this.#decided;
    if (status !== "THRESHOLD_REACHED" || before.status === status) return undefined;
    return this.#votes.findLast(({ vote }) => vote.vote.value === decision.writes?.record?.value);
  }

  #steps(traced: TracedVote, store: Span, isCompleting: boolean): void {
    if (this.#decided === null) return;
    const told = this.#told(traced, this.#decided);
    let startMs = this.#decidingAtMs;
    for (const { step, atMs } of this.#ends) {
      const span = this.#deps.tracer.start(SPAN_OF[step], {
        parent: store,
        knownAs: isCompleting && step === "threshold" ? "threshold" : undefined,
        startMs,
        attributes: { ...attributesOf(traced.vote.vote, this.#deps.nodeId), ...told[step] },
      });
      span.end(atMs);
      startMs = atMs;
    }
  }

  #told(
    { place }: TracedVote,
    { decision: { outcomes, writes }, before, status }: Decided,
  ): Readonly<Record<DecideStep, SpanAttributes>> {
    const votes = before.votes.size + (writes?.newVotes.length ?? 0);
    const violations = writes?.violations.length ?? 0;
    const value = (writes?.record ?? before.record)?.value ?? null;
    return {
      count: {
        "quorate.votes": votes,
        "quorate.outcome": outcomes[place]?.kind.toLowerCase() ?? "none",
      },
      threshold: {
        "quorate.votes": votes,
        "quorate.outcome": value === null ? "open" : "reached",
      },
      byzantine: {
        "quorate.violations": violations,
        "quorate.outcome": violations === 0 ? "none" : "found",
      },
      aggregate: {
        "quorate.status": status,
        "quorate.outcome": status === before.status ? "unchanged" : "moved",
      },
    };
  }
}

/**
 * The attributes that all spans of a vote share.
 * @param self the trustee whose node creates the span
 */
export function attributesOf({ txId, nodeId }: Pick<Vote, "txId" | "nodeId">, self: NodeId) {
  return { "quorate.tx_id": txId, "quorate.voter": nodeId, "quorate.node_id": self };
}

const SPAN_OF = {
  count: "vote.count",
  threshold: "threshold.check",
  byzantine: "byzantine.check",
  aggregate: "vote.aggregate",
} as const satisfies Record<DecideStep, SpanName>;
