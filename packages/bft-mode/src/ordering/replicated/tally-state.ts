import {
  assert,
  type Charter,
  type Epoch,
  type Evidence,
  excludedBy,
  isArchived,
  LIMITS,
  type PeerId,
  provenOffence,
  type Recover,
  type RefusedByRules,
  type Rules,
  type SigningDomain,
  type TxId,
  type TxSnapshot,
  type Value,
  type VerifiedVote,
  type Verify,
  verifyEvidence,
} from "@quorate/core";
import type { StandaloneViolation } from "@quorate/core/ports";
import { LRUCache } from "lru-cache";
import { type Committee, faultsOf, quorumSizeOf } from "../../consensus/messages.ts";
import { lastRestartIn } from "./charter-change.ts";
import { type Clock, type Marks, NO_MARKS } from "./clocks.ts";
import { awaitsExpiry } from "./expiry.ts";
import type { HeardVotes } from "./heard-votes.ts";
import {
  CONFIRMED_MAX,
  type Confirmation,
  type ReportContext,
  signsReports,
} from "./signed-reports.ts";
import type { Head, Tx, Violation } from "./state.ts";
import type { StateTables } from "./state-tables.ts";

export interface TallyDependencies {
  readonly verify: Verify;
  readonly recover: Recover;
  readonly domain: SigningDomain;
  readonly heard?: HeardVotes;
}

/**
 * How the consensus log would treat a vote. NEW: a block may include it. EARLY: the log has not
 * adopted the vote's charter yet.
 */
export type VoteStanding = "NEW" | "EARLY" | "RECORDED" | "QUOTA" | RefusedByRules;

export const TALLY_MAX = {
  /**
   * Maximum ids per kind of timer that one block expires: as many as a full block of three trustees
   * starts. The next block handles the rest.
   */
  ended: 4_000,
  /**
   * Maximum lone ids (too few votes to start a deadline) per trustee. It is twice what an honest
   * node admits, so it limits only a Byzantine proposer.
   */
  lone: 2 * LIMITS.authorLoneTransactionsMax,
  /**
   * Maximum ids cached in memory. Confirmed ids are evicted right away, so the cache holds a
   * backlog whose votes the node's view also references.
   */
  cached: 10_000,
  /**
   * Maximum votes of the cached ids, which take about 70 MB. That is eight seconds of fifty
   * trustees at 1,000 ids a second.
   */
  cachedVotes: 400_000,
} as const;

/** Blocks are smaller before rules version 3, and end fewer timers. */
export function endedMaxOf(rules: Pick<Rules, "version">): number {
  return signsReports(rules) ? TALLY_MAX.ended : Math.min(TALLY_MAX.ended, 1_000);
}

/** The tally after the last executed block, with queries on it. */
export class TallyState implements ReportContext {
  readonly head: Head;
  readonly #store: StateTables;
  readonly #deps: TallyDependencies;
  /** A cache of ids. An id that was never seen is cached without a status. */
  readonly #txs = new LRUCache<TxId, Tx>({
    max: TALLY_MAX.cached,
    maxSize: TALLY_MAX.cachedVotes,
    sizeCalculation: ({ snapshot }) => Math.max(1, snapshot.votes.size),
  });
  /** Stored ids without their votes. In a backlog, all trustees' confirmations name the same ones. */
  readonly #peeked = new LRUCache<TxId, Tx>({ max: 2 * CONFIRMED_MAX });

  constructor(first: Charter, store: StateTables, dependencies: TallyDependencies) {
    this.#store = store;
    this.#deps = dependencies;
    const charters = [{ charter: first, signatures: [] }];
    const none = { bans: new Map(), lone: new Map(), said: new Map() };
    this.head = store.head() ?? { height: 0, hash: "", charters, ...none };
    if (this.head.height === 0) store.putHead(this.head);
  }

  /** The charter in force. */
  get charter(): Charter {
    return this.#charterOf(this.head.charters.length);
  }

  get segment(): number {
    return lastRestartIn(this.head.charters).epoch;
  }

  get committee(): Committee {
    return this.charter.trustees.map(({ peerId }) => peerId);
  }

  /** f + 1: the smallest number of trustees that must include an honest one. */
  get witnesses(): number {
    return faultsOf(this.charter.trustees.length) + 1;
  }

  tx(txId: TxId): Tx {
    const known = this.#txs.get(txId);
    const tx = known ?? this.#store.tx(txId);
    if (known === undefined) this.#txs.set(txId, tx);
    return tx;
  }

  /**
   * Like `tx`, for a caller that needs no votes or violations. It does not load the votes of a
   * stored id.
   */
  peek(txId: TxId): Tx {
    const known = this.#txs.get(txId) ?? this.#peeked.get(txId);
    if (known !== undefined) return known;
    const stored = this.#store.withoutVotes(txId);
    this.#peeked.set(txId, stored);
    return stored ?? this.tx(txId);
  }

  /** Replaces the global state, such as the height, charters and bans, with a snapshot's. */
  resetTo(head: Head): void {
    for (const field of Object.keys(this.head)) Reflect.deleteProperty(this.head, field);
    Object.assign(this.head, head);
  }

  /** Updates the cache after a block has written the id to the store. */
  remember(tx: Tx): void {
    this.#txs.set(tx.snapshot.txId, tx);
    this.#peeked.delete(tx.snapshot.txId);
  }

  /** Evicts the id from the cache, so that the next read comes from the store. */
  forget(txId: TxId): void {
    this.#txs.delete(txId);
    this.#peeked.delete(txId);
  }

  /** Predicts how `decide` would treat the vote in the current state. */
  standingOf({ vote, peerId }: VerifiedVote): VoteStanding {
    const { snapshot } = this.tx(vote.txId);
    const set = this.setOf(snapshot);
    const recorded = snapshot.votes.get(vote.nodeId);
    if (vote.epoch > this.head.charters.length) {
      // An open id keeps its charter, so refuse the vote now. If it waited for its own charter, the
      // id's result could be claimed without it.
      const isMisplaced = snapshot.record !== null && recorded === undefined;
      return isMisplaced ? "WRONG_EPOCH" : "EARLY";
    }
    if (isArchived(snapshot)) return "ARCHIVED";
    if (vote.charter !== this.#charterOf(vote.epoch).fingerprint) return "WRONG_EPOCH";
    const isOwn = set.byNodeId.get(vote.nodeId)?.peerId === peerId;
    if (recorded !== undefined && isOwn && recorded.vote.value !== vote.value)
      return snapshot.violations.get(vote.nodeId)?.has("DOUBLE_VOTING") ? "EQUIVOCATION" : "NEW";
    if (vote.charter !== set.fingerprint) return "WRONG_EPOCH";
    if (recorded !== undefined) return "RECORDED";
    if (this.head.bans.has(peerId)) return "BANNED";
    if (excludedBy(snapshot.record, set).includes(vote.nodeId)) return "BANNED";
    return snapshot.status === null && (this.head.lone.get(peerId) ?? 0) >= TALLY_MAX.lone
      ? "QUOTA"
      : "NEW";
  }

  /**
   * The violation and ban that the evidence proves. Null if it proves neither a double vote nor an
   * invalid signature, or if the offender is already permanently banned.
   */
  offenceOf(evidence: Evidence, timeMs: number): StandaloneViolation | null {
    if (evidence.type !== "DOUBLE_VOTING" && evidence.type !== "INVALID_SIGNATURE") return null;
    const found = verifyEvidence(evidence, this.charters(), this.#deps.verify);
    if (!found.ok) return null;
    const offence = provenOffence(found.value, evidence, timeMs);
    return this.isKnown(offence.violation) ? null : offence;
  }

  nameOf(peer: PeerId): string {
    return this.charter.byPeerId.get(peer)?.nodeId ?? peer;
  }

  /** Whether the offender is banned with proof. */
  isKnown({ peerId }: Pick<Violation, "peerId">): boolean {
    return this.head.bans.get(peerId)?.grade === "PROOF";
  }

  claimOf(txId: TxId): Value | null {
    return this.peek(txId).snapshot.claim;
  }

  awaitsWordOf(trustee: PeerId, txId: TxId): boolean {
    const { snapshot, seenBy } = this.peek(txId);
    return snapshot.status === "SUBMITTED" && !seenBy.includes(trustee);
  }

  /**
   * Whether the log awaits the signer's report of each of these results. Otherwise a faulty trustee
   * could have every node read a thousand old ids for each new one.
   */
  awaitsAll({ signer, confirmed }: Pick<Confirmation, "signer" | "confirmed">): boolean {
    const areDistinct = confirmed.length > 0 && new Set(confirmed).size === confirmed.length;
    return areDistinct && confirmed.every((txId) => this.awaitsWordOf(signer, txId));
  }

  /** How many more trustees must report an unconfirmed result in the contract. */
  confirmationsNeeded(txId: TxId): number {
    const { byPeerId } = this.charter;
    const counting = this.peek(txId).seenBy.filter((peer) => byPeerId.has(peer));
    return Math.max(1, this.witnesses - counting.length);
  }

  awaitsExpiryBy(proposer: PeerId, txId: TxId): boolean {
    return awaitsExpiry(this.tx(txId), proposer, this.charter);
  }

  /**
   * The height up to which the log ends this kind of timer. Byzantine trustees alone can neither
   * advance it nor hold it back.
   *
   * A signed report speaks only for the votes of its signer, so a timer that decides outcomes also
   * needs the reports of a quorum. Before rules version 3, each proposer polled a quorum instead.
   * @param marksOf each trustee's marks. Default: those in the log
   */
  agreedMark(clock: Clock, marksOf = (peer: PeerId): Marks => this.marksOf(peer)): number {
    const witnessed = this.witnessedMark(clock, marksOf);
    if (clock === "day" || !signsReports(this.charter.rules)) return witnessed;
    const marks = this.committee.map((peer) => marksOf(peer)[clock]);
    return Math.min(witnessed, nthHighest(marks, quorumSizeOf(marks.length)));
  }

  /** The height up to which f + 1 trustees report that this kind of timer has ended. */
  witnessedMark(clock: Clock, marksOf = (peer: PeerId): Marks => this.marksOf(peer)): number {
    // Ignore banned trustees. They receive no gossip, so they would not have heard dissenting votes.
    const hearing = this.committee.filter((peerId) => !this.head.bans.has(peerId));
    const marks = hearing.map((peer) => marksOf(peer)[clock]);
    return nthHighest(marks, this.witnesses);
  }

  marksOf(trustee: PeerId): Marks {
    return this.head.said.get(trustee)?.marks ?? NO_MARKS;
  }

  /** All charters that the consensus log has adopted, by epoch. */
  charters(): ReadonlyMap<Epoch, Charter> {
    return new Map(this.head.charters.map(({ charter }) => [charter.epoch, charter]));
  }

  #charterOf(epoch: number): Charter {
    const held = this.head.charters[epoch - 1];
    assert(held !== undefined, "the log has this charter");
    return held.charter;
  }

  /** The charter under which the id opened, or the current one for a new id. */
  setOf({ record }: TxSnapshot): Charter {
    return record === null ? this.charter : this.#charterOf(record.epoch);
  }
}

function nthHighest(heights: readonly number[], n: number): number {
  return heights.toSorted((a, b) => b - a)[n - 1] ?? 0;
}

export const keyOf = ({ vote }: VerifiedVote) => `${vote.txId} ${vote.nodeId} ${vote.value}`;
