import { LIMITS, type NodeId, type TxId, type Value } from "@quorate/core";
import type { VoteJournal } from "@quorate/ports";
import type { NodeUses } from "../uses.ts";
import type { CastOutcome } from "../receipts/refusal.ts";
import type { LoneTransactions } from "./lone-transactions.ts";
import type { VotePublisher } from "./vote-publisher.ts";

export interface IntakeDependencies extends NodeUses<"clock" | "metrics" | "view"> {
  readonly journal: Pick<VoteJournal, "get">;
  readonly lone: Pick<LoneTransactions, "isOpen">;
  readonly publisher: Pick<VotePublisher, "cast">;
  /** How many results wait for the chain. */
  readonly undeliveredResults: () => number;
}

/** A node counts as overloaded for so long after a refusal, in ms. Refused clients return sooner. */
const OVERLOADED_MS = 5_000;
/** After an own vote has waited so long, even the usual minimum is too much, in ms. Longer than a stall: refusals spread an id's votes, and so keep up the delay. */
const SLOW_MS = 8 * LIMITS.intakeWaitMs;

/**
 * Takes the votes of this trustee's clients no faster than the cluster records them.
 *
 * As many own votes may wait as were recorded in the last `LIMITS.intakeWaitMs`. By Little's law a
 * vote then waits about that long, on any machine. The limit is at least `LIMITS.intakeVotesMin`.
 *
 * A result costs more CPU than its votes. So new ids also wait for a submitter that works and falls
 * behind: each signed result then makes room for one. Else its backlog would outlast the load by minutes.
 *
 * Only a vote that would open an id is refused. Other trustees wait for a vote on an open id, and
 * its deadline may run. Such votes use up the limit too, so open ids are finished before new ones begin.
 */
export class Intake {
  readonly #nodeId: NodeId;
  readonly #deps: IntakeDependencies;
  readonly #waiting = new Set<TxId>();
  /** Recorded own votes. The count decays exponentially, so it is their rate times `intakeWaitMs`. */
  #recorded = { count: 0, atMs: Number.NEGATIVE_INFINITY };
  /** By how many ids the submitter has fallen behind, and until when it counts as working. */
  readonly #backlog = { count: 0, untilMs: Number.NEGATIVE_INFINITY };
  #refusedAtMs = Number.NEGATIVE_INFINITY;
  #slowAtMs = Number.NEGATIVE_INFINITY;

  constructor(nodeId: NodeId, dependencies: IntakeDependencies) {
    this.#nodeId = nodeId;
    this.#deps = dependencies;
  }

  /** Why this node is overloaded, for a person; null while it takes every vote. */
  get problem(): string | null {
    const undelivered = this.#deps.undeliveredResults();
    if (undelivered >= LIMITS.undeliveredResultsMax)
      return `it refuses votes on new ids: ${undelivered} results wait for the chain, and ${LIMITS.undeliveredResultsMax} is the limit. "quorate status" shows what holds them up`;
    if (!this.#isOverloaded()) return null;
    const own = `${this.#waiting.size} own votes wait to be recorded`;
    return `it refuses votes on new ids: ${own}${this.#isSubmitterBehind() ? ", and the submitter is behind" : ""}`;
  }

  /**
   * Whether a request of so many votes may open ids. It is judged as a whole. If each node took another part,
   * each client would wait for its answer, and that answer for the other clients' retries.
   */
  hasRoom(votes: number): boolean {
    const { clock, undeliveredResults } = this.#deps;
    if (undeliveredResults() >= LIMITS.undeliveredResultsMax) return false;
    const isSlow = clock.monotonicMs() - this.#slowAtMs < OVERLOADED_MS;
    const least =
      LIMITS.intakeVotesMin[isSlow ? "slow" : this.#isOverloaded() ? "overloaded" : "calm"];
    const limit = Math.max(least, this.#recordedLately());
    // Half of it must fit: a full batch may be larger than the limit.
    return (
      this.#waiting.size + Math.min(votes, limit) / 2 < limit && !this.#isSubmitterBehind(votes)
    );
  }

  /** Tells of results that this node has signed for the first time, oldest first. */
  noteSigned(txIds: readonly TxId[], settleMs: number): void {
    const { clock, view } = this.#deps;
    const { promptMs, resultMs, awayMs } = LIMITS.intakeBacklog;
    const [backlog, nowMs] = [this.#backlog, clock.monotonicMs()];
    // A prompt result ends the count. Else ids that settle, or never get a result, would add up.
    const votes = txIds.slice(-1).flatMap((txId) => [...view.votes(txId).values()]);
    const isPrompt = votes.some(
      ({ vote }) => clock.nowMs() - vote.issuedAtMs < settleMs + promptMs,
    );
    backlog.count = isPrompt ? 0 : Math.max(0, backlog.count - txIds.length);
    const untilMs = Math.max(backlog.untilMs, nowMs) + resultMs * txIds.length;
    backlog.untilMs = Math.min(untilMs, nowMs + awayMs);
  }

  /** For votes without room: refuses all or none. A refusal is counted, and leaves nothing to cast later. */
  refuses(txIds: readonly TxId[]): boolean {
    const { clock, metrics } = this.#deps;
    if (txIds.some((txId) => this.#isBegun(txId))) return false;
    this.#refusedAtMs = clock.monotonicMs();
    metrics.votesRefusedOverload.inc({}, txIds.length);
    return true;
  }

  /** Casts the vote, unless it is refused. @param hasRoom for its whole request */
  async cast(txId: TxId, value: Value, hasRoom = this.hasRoom(1)): Promise<CastOutcome> {
    const { publisher, view, clock } = this.#deps;
    if (!hasRoom && this.refuses([txId])) return { kind: "OVERLOADED" };
    // A repeated request is no new work, and its quick answer says nothing about the rate.
    if (this.#waiting.has(txId) || view.votes(txId).has(this.#nodeId))
      return await publisher.cast(txId, value);
    this.#waiting.add(txId);
    const sinceMs = clock.monotonicMs();
    try {
      const outcome = await publisher.cast(txId, value);
      if (clock.monotonicMs() - sinceMs > SLOW_MS) this.#slowAtMs = clock.monotonicMs();
      if (outcome.kind !== "RECORDED") return outcome;
      this.#recorded = { count: this.#recordedLately() + 1, atMs: clock.monotonicMs() };
      // What piles up while the submitter is away does not count: its return must not stop the votes.
      if (this.#isSubmitterBehind() || this.#backlog.count < LIMITS.intakeBacklog.max / 2)
        this.#backlog.count++;
      return outcome;
    } finally {
      this.#waiting.delete(txId);
    }
  }

  /** A large request weighs more, for other nodes take one at the same moment. So small ones still find room. */
  #isSubmitterBehind(votes: number = LIMITS.votesPerFrameMax): boolean {
    const { count, untilMs } = this.#backlog;
    const { max, weight } = LIMITS.intakeBacklog;
    const isWorking = this.#deps.clock.monotonicMs() < untilMs;
    return isWorking && count + this.#waiting.size + weight * votes >= max;
  }

  #isOverloaded(): boolean {
    return this.#deps.clock.monotonicMs() - this.#refusedAtMs < OVERLOADED_MS;
  }

  #recordedLately(): number {
    const { count, atMs } = this.#recorded;
    return count * Math.exp((atMs - this.#deps.clock.monotonicMs()) / LIMITS.intakeWaitMs);
  }

  /** A vote in the journal is binding, and the node may cast it again. So it must not be called refused. */
  #isBegun(txId: TxId): boolean {
    const { lone, journal } = this.#deps;
    return this.#waiting.has(txId) || lone.isOpen(txId) || journal.get(txId) !== undefined;
  }
}
