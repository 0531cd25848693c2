import {
  clockVoters,
  LIMITS,
  type NodeId,
  type TxId,
  type VerifiedVote,
  type Vote,
  votersForClock,
} from "@quorate/core";
import type { CastOutcome, VoteRecorder } from "@quorate/core/ports";
import { TokenBucket } from "../../shared/util/token-bucket.ts";
import type { NodeUses } from "../uses.ts";

export interface LoneDependencies extends NodeUses<"clock" | "verify" | "view" | "sets"> {
  readonly pipeline: Pick<VoteRecorder, "record" | "offer" | "isPending">;
}

/** One trustee's use of its quota of lone ids (ids with too few votes to start a deadline). */
interface Account {
  /** How many ids the trustee has opened that still have too few votes to start a deadline. */
  opened: number;
  /** The opened ids that the tally does not show yet. */
  readonly unrecorded: Set<TxId>;
  /** The trustee's votes beyond the quota, oldest first. */
  readonly held: Map<TxId, VerifiedVote>;
  /**
   * The trustee's votes that are within the quota but wait for the rate limit on opening ids,
   * oldest first.
   */
  readonly deferred: Map<TxId, VerifiedVote>;
  readonly pace: TokenBucket;
  /** Whether a timer is set to queue the deferred votes. */
  isDraining: boolean;
  reviewedAtMs: number;
}

/**
 * Minimum interval, in ms, between checks of a trustee that is at its quota for counted ids that
 * never reached the tally.
 */
const REVIEW_MS = 1_000;
/** How often deferred votes are queued, in ms. Votes queued together share a commit. */
const DRAIN_MS = 1_000;
const NOBODY: readonly NodeId[] = [];

/**
 * Enforces the quota of lone ids, which have too few votes to start a deadline. Each counts against
 * the trustee that opened it, until its deadline starts or it leaves the tally.
 *
 * The quota never silences a trustee. A vote on an open id always passes. A vote beyond the quota
 * is held in memory, and passes when another trustee opens the id or enough votes are held to start
 * its deadline. So ids are still decided when all trustees are at their quota.
 */
export class LoneTransactions {
  readonly #deps: LoneDependencies;
  /** Each trustee's use of its quota, by name. Only verified votes create an entry. */
  readonly #accounts = new Map<NodeId, Account>();
  /** Includes every account that has held or deferred votes. It is usually empty. */
  readonly #holding = new Set<Account>();
  readonly #lone = new Map<TxId, { readonly opener: Account; readonly voters: Set<NodeId> }>();

  constructor(dependencies: LoneDependencies) {
    this.#deps = dependencies;
  }

  /** The number of ids in the tally that have too few votes to start a deadline. */
  get size(): number {
    return this.#accounts.values().reduce((n, one) => n - one.unrecorded.size, this.#lone.size);
  }

  /**
   * Whether a vote is within the quota. The vote may be unverified, because this call does not
   * count it.
   */
  allows(vote: Vote): boolean {
    const { txId, nodeId } = vote;
    if (this.#hasRoom(nodeId)) return true;
    if (this.isOpen(txId)) return true;
    let voters = 1;
    for (const [other, { held }] of this.#accounts)
      if (other !== nodeId && held.get(txId)?.vote.charter === vote.charter) voters++;
    return voters >= this.#needed(vote);
  }

  /**
   * Counts a vote against the quota, before the caller records it.
   * @returns false if the vote exceeds the quota and is held instead
   */
  take(verified: VerifiedVote): boolean {
    const { vote } = verified;
    const { txId, nodeId } = vote;
    const account = this.#accountOf(nodeId);
    const { unrecorded, held, deferred } = account;
    if (deferred.size > 0 && deferred.get(txId)?.vote.value === vote.value) return true;
    if (held.size > 0) held.delete(txId);
    if (!this.isOpen(txId)) {
      if (!this.allows(vote)) return this.#hold(verified, account);
      this.#open(txId, account);
      unrecorded.add(txId);
    }
    const others = this.#offerHeld(txId);
    if (this.#lone.has(txId)) this.#addVoters(txId, [nodeId, ...others], this.#needed(vote));
    return true;
  }

  /** Records this trustee's own vote, unless it exceeds the quota. */
  record(verified: VerifiedVote): Promise<CastOutcome> {
    if (!this.take(verified)) return Promise.resolve({ kind: "QUOTA" });
    return this.#deps.pipeline.record(verified);
  }

  #hold(verified: VerifiedVote, account: Account): false {
    const { held } = account;
    this.#holding.add(account);
    const [oldest] = held.set(verified.vote.txId, verified).keys();
    if (oldest !== undefined && held.size > LIMITS.authorLoneTransactionsMax) held.delete(oldest);
    return false;
  }

  /**
   * Queues another trustee's vote for recording, after `take`. A first vote on a new id is
   * rate-limited, because a trustee's whole quota of new ids at once would delay all other votes
   * for seconds. A second vote on the id ends the wait.
   * @returns false if the queue is full
   */
  offer(verified: VerifiedVote): boolean {
    const { pipeline, clock } = this.#deps;
    const { txId, nodeId } = verified.vote;
    const account = this.#accountOf(nodeId);
    const opens = account.unrecorded.has(txId) && !pipeline.isPending(txId);
    if (!opens || account.pace.take(1, clock.monotonicMs())) return pipeline.offer(verified);
    account.deferred.set(txId, verified);
    this.#holding.add(account);
    if (!account.isDraining) this.#drain(account);
    return true;
  }

  #drain(account: Account): void {
    const { pipeline, clock } = this.#deps;
    for (const [txId, vote] of account.deferred) {
      if (!account.pace.take(1, clock.monotonicMs())) break;
      account.deferred.delete(txId);
      // If the queue is full the vote is not lost, because the voter's own node holds it too.
      pipeline.offer(vote);
    }
    account.isDraining = account.deferred.size > 0;
    if (account.isDraining) clock.schedule(DRAIN_MS, () => this.#drain(account));
  }

  /**
   * Updates the counts from the view, including ids that other nodes recorded or that predate
   * start-up.
   */
  onView(touched: Iterable<TxId>): void {
    for (const txId of touched) {
      const status = this.#deps.view.status(txId);
      if (status !== null) this.#offerHeld(txId);
      if (status === "COLLECTING") this.#countRecorded(txId);
      else this.#release(txId);
    }
  }

  #countRecorded(txId: TxId): void {
    const { view, sets, verify } = this.#deps;
    const votes = view.votes(txId);
    const epoch = view.record(txId)?.epoch ?? votes.at(0)?.vote.epoch;
    const charter = epoch === undefined ? undefined : sets().get(epoch);
    if (charter === undefined) return;
    const voters = clockVoters({ txId, votes }, charter, verify);
    const [first] = voters;
    const opener = this.#lone.get(txId)?.opener;
    opener?.unrecorded.delete(txId);
    if (opener === undefined && first !== undefined && view.snapshot(txId) !== null) {
      const account = this.#accountOf(first);
      // A trustee can bypass the quota by writing to etcd directly, so limit how many of its ids
      // are tracked.
      if (account.opened < 2 * LIMITS.authorLoneTransactionsMax) this.#open(txId, account);
    }
    this.#addVoters(txId, voters, votersForClock(charter));
  }

  #open(txId: TxId, opener: Account): void {
    opener.opened++;
    this.#lone.set(txId, { opener, voters: new Set() });
  }

  #addVoters(txId: TxId, more: readonly NodeId[], needed: number): void {
    const voters = this.#lone.get(txId)?.voters;
    if (voters === undefined) return;
    for (const voter of more) voters.add(voter);
    if (voters.size >= needed) this.#release(txId);
  }

  #release(txId: TxId): void {
    const opener = this.#lone.get(txId)?.opener;
    if (opener === undefined) return;
    opener.opened--;
    opener.unrecorded.delete(txId);
    this.#lone.delete(txId);
  }

  /**
   * Queues the votes on an id that the quota or the rate limit had held back.
   * @returns the trustees whose votes were queued
   */
  #offerHeld(txId: TxId): readonly NodeId[] {
    if (this.#holding.size === 0) return NOBODY;
    const voters: NodeId[] = [];
    for (const account of this.#holding) {
      const { held, deferred } = account;
      if (held.size + deferred.size === 0) this.#holding.delete(account);
      const vote = held.get(txId) ?? deferred.get(txId);
      if (vote === undefined || !this.#deps.pipeline.offer(vote)) continue;
      held.delete(txId);
      deferred.delete(txId);
      voters.push(vote.vote.nodeId);
    }
    return voters;
  }

  /** Whether the trustee may open another id. */
  #hasRoom(nodeId: NodeId): boolean {
    const { clock, pipeline } = this.#deps;
    const limit = LIMITS.authorLoneTransactionsMax;
    const account = this.#accounts.get(nodeId);
    if (account === undefined || account.opened < limit) return true;
    if (clock.monotonicMs() - account.reviewedAtMs < REVIEW_MS) return false;
    account.reviewedAtMs = clock.monotonicMs();
    // A vote that the rules refused, or that etcd already had, causes no change event, so check
    // those ids here.
    const isOver = (txId: TxId) => !pipeline.isPending(txId) && !account.deferred.has(txId);
    this.onView([...account.unrecorded].filter(isOver));
    return account.opened < limit;
  }

  /** Whether this node knows of any trustee's vote on the id. */
  isOpen(txId: TxId): boolean {
    const { view, pipeline } = this.#deps;
    if (pipeline.isPending(txId) || this.#lone.has(txId)) return true;
    return view.status(txId) !== null || view.isArchived(txId);
  }

  #needed({ epoch }: Vote): number {
    const charter = this.#deps.sets().get(epoch);
    return charter === undefined ? Number.POSITIVE_INFINITY : votersForClock(charter);
  }

  #accountOf(nodeId: NodeId): Account {
    const known = this.#accounts.get(nodeId);
    if (known !== undefined) return known;
    const account: Account = {
      opened: 0,
      unrecorded: new Set(),
      held: new Map(),
      deferred: new Map(),
      pace: new TokenBucket(LIMITS.authorLoneOpenings, this.#deps.clock.monotonicMs()),
      isDraining: false,
      reviewedAtMs: Number.NEGATIVE_INFINITY,
    };
    this.#accounts.set(nodeId, account);
    return account;
  }
}
