import {
  clockVoters,
  LIMITS,
  type NodeId,
  type TxId,
  type VerifiedVote,
  type Vote,
  votersForClock,
} from "@quorate/core";
import type { VoteRecorder } from "@quorate/ports";
import type { NodeUses } from "../uses.ts";
import { TokenBucket } from "../../shared/util/token-bucket.ts";

export interface LoneDependencies extends NodeUses<"clock" | "verify" | "view" | "sets"> {
  readonly pipeline: Pick<VoteRecorder, "offer" | "isPending">;
}

/** What counts against one trustee. */
interface Account {
  /** How many lone ids it opened. */
  opened: number;
  /** Those of them that etcd has not shown yet. */
  readonly unrecorded: Set<TxId>;
  /** Its votes beyond the quota, oldest first. */
  readonly held: Map<TxId, VerifiedVote>;
  /** Its votes within the quota that wait for their turn to open an id in etcd, oldest first. */
  readonly deferred: Map<TxId, VerifiedVote>;
  readonly pace: TokenBucket;
  /** Whether a timer will pass deferred votes on. */
  isDraining: boolean;
  reviewedAtMs: number;
}

/** How often a full account is searched for ids that never reached etcd, in ms. */
const REVIEW_MS = 1_000;
/** How often deferred votes are passed on, in ms. Those of one time share a commit. */
const DRAIN_MS = 1_000;

/**
 * The quota of ids without a clock. Each counts against the trustee that opened it, until its clock runs or it leaves etcd.
 *
 * The quota takes no voice. A vote on an open id always passes. A vote beyond the quota is held in memory, and passes when
 * another trustee opens the id or enough votes are held to start its clock. So trustees that are all at their quota still decide.
 */
export class LoneTransactions {
  readonly #deps: LoneDependencies;
  /** By name; only verified votes make one. */
  readonly #accounts = new Map<NodeId, Account>();
  readonly #lone = new Map<TxId, { readonly opener: Account; readonly voters: Set<NodeId> }>();

  constructor(dependencies: LoneDependencies) {
    this.#deps = dependencies;
  }

  /** Lone ids in etcd. */
  get size(): number {
    return this.#accounts.values().reduce((n, one) => n - one.unrecorded.size, this.#lone.size);
  }

  /** Whether a vote is within the quota. It need not be verified, for nothing is counted. */
  allows(vote: Vote): boolean {
    const { txId, nodeId } = vote;
    if (this.#hasRoom(nodeId) || this.isOpen(txId)) return true;
    let voters = 1;
    for (const [other, { held }] of this.#accounts)
      if (other !== nodeId && held.get(txId)?.vote.charter === vote.charter) voters++;
    return voters >= this.#needed(vote);
  }

  /** Counts a vote that the caller then has recorded. @returns false when it is beyond the quota, and held instead */
  take(verified: VerifiedVote): boolean {
    const { txId, nodeId } = verified.vote;
    const account = this.#accountOf(nodeId);
    const { unrecorded, held, deferred } = account;
    if (deferred.get(txId)?.vote.value === verified.vote.value) return true;
    held.delete(txId);
    if (!this.allows(verified.vote)) {
      const [oldest] = held.set(txId, verified).keys();
      if (oldest !== undefined && held.size > LIMITS.authorLoneTransactionsMax) held.delete(oldest);
      return false;
    }
    if (!this.isOpen(txId)) {
      this.#open(txId, account);
      unrecorded.add(txId);
    }
    const others = this.#offerHeld(txId);
    if (this.#lone.has(txId))
      this.#addVoters(txId, [nodeId, ...others], this.#needed(verified.vote));
    return true;
  }

  /**
   * Has another trustee's vote recorded, after `take`. Lone ids are opened at a pace: a whole quota at once would hold up
   * all other votes for seconds. The second vote on an id ends the wait.
   * @returns false when the queue is full
   */
  offer(verified: VerifiedVote): boolean {
    const { pipeline, clock } = this.#deps;
    const { txId, nodeId } = verified.vote;
    const account = this.#accountOf(nodeId);
    const opens = account.unrecorded.has(txId) && !pipeline.isPending(txId);
    if (!opens || account.pace.take(1, clock.monotonicMs())) return pipeline.offer(verified);
    account.deferred.set(txId, verified);
    if (!account.isDraining) this.#drain(account);
    return true;
  }

  #drain(account: Account): void {
    const { pipeline, clock } = this.#deps;
    for (const [txId, vote] of account.deferred) {
      if (!account.pace.take(1, clock.monotonicMs())) break;
      account.deferred.delete(txId);
      // A full queue loses nothing: the voter's own node holds the vote too.
      pipeline.offer(vote);
    }
    account.isDraining = account.deferred.size > 0;
    if (account.isDraining) clock.schedule(DRAIN_MS, () => this.#drain(account));
  }

  /** Counts what etcd holds, also what was recorded by other nodes or before the start. */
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
    const [some] = votes.values();
    const epoch = view.record(txId)?.epoch ?? some?.vote.epoch;
    const charter = epoch === undefined ? undefined : sets().get(epoch);
    if (charter === undefined) return;
    const voters = clockVoters({ txId, votes }, charter, verify);
    const [first] = voters;
    const opener = this.#lone.get(txId)?.opener;
    opener?.unrecorded.delete(txId);
    if (opener === undefined && first !== undefined && view.snapshot(txId) !== null) {
      const account = this.#accountOf(first);
      // A trustee can write to etcd past every quota; memory stays bounded.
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

  /** @returns whose votes went on to be recorded */
  #offerHeld(txId: TxId): readonly NodeId[] {
    const voters: NodeId[] = [];
    for (const { held, deferred } of this.#accounts.values()) {
      const vote =
        held.size + deferred.size > 0 ? (held.get(txId) ?? deferred.get(txId)) : undefined;
      if (vote === undefined || !this.#deps.pipeline.offer(vote)) continue;
      held.delete(txId);
      deferred.delete(txId);
      voters.push(vote.vote.nodeId);
    }
    return voters;
  }

  #hasRoom(nodeId: NodeId): boolean {
    const { clock, pipeline } = this.#deps;
    const account = this.#accounts.get(nodeId);
    if (account === undefined || account.opened < LIMITS.authorLoneTransactionsMax) return true;
    if (clock.monotonicMs() - account.reviewedAtMs < REVIEW_MS) return false;
    account.reviewedAtMs = clock.monotonicMs();
    // A vote that the rules refused, or that etcd had already, changes nothing there: no news of it comes.
    const isOver = (txId: TxId) => !pipeline.isPending(txId) && !account.deferred.has(txId);
    this.onView([...account.unrecorded].filter(isOver));
    return account.opened < LIMITS.authorLoneTransactionsMax;
  }

  /** Whether some trustee has voted on the id, as far as this node has heard. */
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
