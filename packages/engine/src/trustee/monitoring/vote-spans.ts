import { LIMITS, type PeerId, type TxId, type VerifiedVote } from "@quorate/core";
import type { Span } from "@quorate/core/ports";
import { LRUCache } from "lru-cache";
import { TokenBucket } from "../../shared/util/token-bucket.ts";
import { attributesOf, type TracedVote, type TurnDependencies, VoteTurn } from "./vote-turn.ts";

/** How a frame (a gossip message with a batch of votes) arrived. */
export interface Hearing {
  /** Who published the gossip message. */
  readonly author: PeerId;
  /** When the gossip message arrived, and when its signature check began. */
  readonly heardAtMs: number;
  readonly checkingAtMs: number;
  /** False when the queue was full. */
  readonly accepted: boolean;
}

/**
 * The key under which the traces of this node's own votes are rate-limited, like those of any other
 * author.
 */
const OWN = "";

/**
 * Creates the tracing spans of votes on one node, from reception to commit. Sampling depends only
 * on the id, so all nodes trace the same ids, subject to a rate limit per author.
 *
 * This object exists only if tracing is on. It allocates nothing for a vote that is not traced.
 */
export class VoteSpans {
  readonly #deps: TurnDependencies;
  /** Each traced vote's `vote.validate` span, which is the parent of its commit spans. */
  readonly #validations = new WeakMap<VerifiedVote, Span>();
  /**
   * The open spans of this node's own votes, from the client's request until their gossip message
   * is published.
   */
  readonly #casts = new LRUCache<TxId, Span>({ max: LIMITS.tracedCastsMax });
  readonly #budgets = new LRUCache<string, TokenBucket>({ max: LIMITS.authorAllowancesMax });

  constructor(dependencies: TurnDependencies) {
    this.#deps = dependencies;
  }

  /** The current monotonic time, for the start of a possible span. */
  now(): number {
    return this.#deps.clock.monotonicMs();
  }

  /** Starts a root span of the id's trace when this trustee is asked to vote. */
  cast(txId: TxId): void {
    const { tracer, nodeId } = this.#deps;
    if (!tracer.samples(txId)) return;
    const startMs = this.now();
    if (!this.#takeBudget(OWN, startMs)) return;
    const span = tracer.start("vote.receive", {
      parent: null,
      knownAs: `cast/${nodeId}`,
      startMs,
      attributes: { ...attributesOf({ txId, nodeId }, nodeId), "quorate.source": "local" },
    });
    this.#casts.set(txId, span);
  }

  /** Ends the spans of this node's own votes, once they are signed and verified. */
  published(votes: readonly VerifiedVote[], checkingAtMs: number): void {
    if (this.#casts.size === 0) return;
    const endMs = this.now();
    for (const vote of votes) {
      const span = this.#casts.get(vote.vote.txId);
      if (span === undefined) continue;
      this.#casts.delete(vote.vote.txId);
      this.#validated(vote, span, checkingAtMs, endMs);
      span.end(endMs, { "quorate.outcome": "published" });
    }
  }

  /** Records spans for a gossip frame's votes, once they are verified and offered to the queue. */
  heard(votes: readonly VerifiedVote[], hearing: Hearing): void {
    const { tracer, nodeId } = this.#deps;
    const { author, heardAtMs, checkingAtMs, accepted } = hearing;
    const endMs = this.now();
    for (const vote of votes) {
      const { txId, nodeId: voter } = vote.vote;
      if (!tracer.samples(txId)) continue;
      if (!this.#takeBudget(author, endMs)) continue;
      const span = tracer.start("vote.receive", {
        parent: `cast/${voter}`,
        startMs: heardAtMs,
        attributes: { ...attributesOf(vote.vote, nodeId), "quorate.source": "gossip" },
      });
      this.#validated(vote, span, checkingAtMs, endMs);
      span.end(endMs, { "quorate.outcome": accepted ? "accepted" : "queue_full" }, !accepted);
    }
  }

  /**
   * Starts tracing a turn: one attempt to decide on an id's votes and commit them.
   * @param startMs when the turn began, before the snapshot was fetched
   * @param batch how many ids share the turn
   * @returns null if none of the votes is traced
   */
  turn(
    votes: readonly { readonly vote: VerifiedVote; readonly sinceMs: number }[],
    startMs: number,
    batch: number,
  ): VoteTurn | null {
    let traced: TracedVote[] | null = null;
    for (const [place, { vote, sinceMs }] of votes.entries()) {
      const parent = this.#validations.get(vote);
      if (parent !== undefined) (traced ??= []).push({ place, vote, sinceMs, parent });
    }
    return traced === null ? null : new VoteTurn(traced, { startMs, batch }, this.#deps);
  }

  #validated(vote: VerifiedVote, parent: Span, startMs: number, endMs: number): void {
    const { tracer, nodeId } = this.#deps;
    const attributes = { ...attributesOf(vote.vote, nodeId), "quorate.outcome": "valid" };
    const span = tracer.start("vote.validate", { parent, startMs, attributes });
    span.end(endMs);
    this.#validations.set(vote, span);
  }

  #takeBudget(author: string, nowMs: number): boolean {
    const budget = this.#budgets.get(author) ?? new TokenBucket(LIMITS.tracedVotes, nowMs);
    this.#budgets.set(author, budget);
    return budget.take(1, nowMs);
  }
}
