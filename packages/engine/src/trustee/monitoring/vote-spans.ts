import { LIMITS, type PeerId, type TxId, type VerifiedVote } from "@quorate/core";
import type { Span } from "@quorate/ports";
import { LRUCache } from "lru-cache";
import { TokenBucket } from "../../shared/util/token-bucket.ts";
import { attributesOf, type TracedVote, type TurnDependencies, VoteTurn } from "./vote-turn.ts";

/** How votes came in by gossip. */
export interface Hearing {
  /** Who published the frame. */
  readonly author: PeerId;
  /** When the frame came, and when it was decoded and found worth a signature check. */
  readonly heardAtMs: number;
  readonly checkingAtMs: number;
  /** False when the queue was full. */
  readonly accepted: boolean;
}

/** One's own votes have a budget as every author's. */
const OWN = "";

/**
 * The spans of votes on one node, from reception to the commit. Which transactions are traced is decided by
 * their ids alone, here as on every other node, within a budget for each author.
 *
 * Made only where tracing is on. For a vote that is not traced, nothing is allocated.
 */
export class VoteSpans {
  readonly #deps: TurnDependencies;
  /** Each traced vote's `vote.validate`, the parent of its commits; gone with the vote. */
  readonly #validations = new WeakMap<VerifiedVote, Span>();
  /** Own votes between the request and their frame. */
  readonly #casts = new LRUCache<TxId, Span>({ max: LIMITS.tracedCastsMax });
  readonly #budgets = new LRUCache<string, TokenBucket>({ max: LIMITS.authorAllowancesMax });

  constructor(dependencies: TurnDependencies) {
    this.#deps = dependencies;
  }

  /** When something begins that may become a span. */
  now(): number {
    return this.#deps.clock.monotonicMs();
  }

  /** This trustee is asked to vote: a root of the transaction's trace begins. */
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

  /** Own votes were signed, and verified as any vote is. */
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

  /** A frame's votes were verified and handed on. */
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
   * A transaction's votes are about to be decided on. @returns null when none of them is traced
   * @param startMs when the turn began, before the state to decide on was there
   * @param batch how many transactions share it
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
