import { type Committee, faultsOf } from "@quorate/consensus";
import {
  assert,
  type Charter,
  type Epoch,
  type Evidence,
  isArchived,
  LIMITS,
  type PeerId,
  provenOffence,
  type Recover,
  type RefusedByRules,
  type SigningDomain,
  type TxId,
  type TxSnapshot,
  type VerifiedVote,
  type Verify,
  verifyEvidence,
} from "@quorate/core";
import type { StandaloneViolation } from "@quorate/ports";
import { LRUCache } from "lru-cache";
import { awaitsExpiry } from "./expiry.ts";
import type { HeardVotes } from "./heard-votes.ts";
import { type Clock, NO_MARKS } from "./payload.ts";
import type { Head, Tx, Violation } from "./state.ts";
import type { StateTables } from "./state-tables.ts";

export interface TallyDependencies {
  readonly verify: Verify;
  readonly recover: Recover;
  readonly domain: SigningDomain;
  readonly heard?: HeardVotes;
}

/** NEW: a block may hold the vote. EARLY: the log lacks its charter so far. */
export type VoteStanding = "NEW" | "EARLY" | "RECORDED" | "QUOTA" | RefusedByRules;

export const TALLY_MAX = {
  /** Ids of one clock that one block ends. The next one takes the rest. */
  ended: 1_000,
  /** Lone ids of one trustee: twice what an honest node admits. It bounds only what a lying proposer adds. */
  lone: 2 * LIMITS.authorLoneTransactionsMax,
  /** Ids in memory. Confirmed ones leave at once, so this is a backlog whose votes the node's view holds too. */
  cached: 10_000,
} as const;

/** The tally after the last executed block, and the questions that it answers. */
export class TallyState {
  readonly head: Head;
  readonly #store: StateTables;
  readonly #deps: TallyDependencies;
  /** An id that was never seen has no status. */
  readonly #txs = new LRUCache<TxId, Tx>({ max: TALLY_MAX.cached });

  constructor(first: Charter, store: StateTables, dependencies: TallyDependencies) {
    this.#store = store;
    this.#deps = dependencies;
    const charters = [{ charter: first, signatures: [] }];
    const none = { bans: new Map(), lone: new Map(), said: new Map() };
    this.head = store.head() ?? { height: 0, hash: "", charters, ...none };
    if (this.head.height === 0) store.putHead(this.head);
  }

  /** The one in force. */
  get charter(): Charter {
    return this.#charterOf(this.head.charters.length);
  }

  get committee(): Committee {
    return this.charter.trustees.map(({ peerId }) => peerId);
  }

  /** f + 1: so many include an honest trustee. */
  get witnesses(): number {
    return faultsOf(this.charter.trustees.length) + 1;
  }

  tx(txId: TxId): Tx {
    const known = this.#txs.get(txId);
    const tx = known ?? this.#store.tx(txId);
    if (known === undefined) this.#txs.set(txId, tx);
    return tx;
  }

  /** Like `tx`, for a caller that needs no votes or violations. It brings no id back into memory. */
  peek(txId: TxId): Tx {
    return this.#txs.get(txId) ?? this.#store.withoutVotes(txId) ?? this.tx(txId);
  }

  /** Takes a snapshot's head. */
  resetTo(head: Head): void {
    for (const field of Object.keys(this.head)) Reflect.deleteProperty(this.head, field);
    Object.assign(this.head, head);
  }

  /** A block has written the id to the store. */
  remember(tx: Tx): void {
    this.#txs.set(tx.snapshot.txId, tx);
  }

  /** The next read of the id comes from the store. */
  forget(txId: TxId): void {
    this.#txs.delete(txId);
  }

  /** What `decide` would make of the vote now. */
  standingOf({ vote, peerId }: VerifiedVote): VoteStanding {
    const { snapshot } = this.tx(vote.txId);
    const set = this.setOf(snapshot);
    const recorded = snapshot.votes.get(vote.nodeId);
    if (vote.epoch > this.head.charters.length) {
      // An open id keeps its charter. To wait for the vote's own would let the id be claimed without it.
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
    return snapshot.status === null && (this.head.lone.get(peerId) ?? 0) >= TALLY_MAX.lone
      ? "QUOTA"
      : "NEW";
  }

  /** What the evidence proves. Null if that is nothing, or nothing new: one proof bans a key for ever. */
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

  awaitsWordOf(proposer: PeerId, txId: TxId): boolean {
    const { snapshot, seenBy } = this.peek(txId);
    return snapshot.status === "SUBMITTED" && !seenBy.includes(proposer);
  }

  awaitsExpiryBy(proposer: PeerId, txId: TxId): boolean {
    return awaitsExpiry(this.tx(txId), proposer, this.charter);
  }

  /** The height up to which f + 1 proposers say that the clock has run out. So no liar can hurry it, or hold it. */
  agreedMark(clock: Clock): number {
    // A banned trustee hears no gossip, so its block would lack the dissent.
    const hearing = this.committee.filter((peerId) => !this.head.bans.has(peerId));
    const marks = hearing.map((peerId) => this.marksOf(peerId)[clock]);
    return marks.sort((a, b) => b - a)[this.witnesses - 1] ?? 0;
  }

  marksOf(proposer: PeerId) {
    return this.head.said.get(proposer)?.marks ?? NO_MARKS;
  }

  /** All that the log has adopted. */
  charters(): ReadonlyMap<Epoch, Charter> {
    return new Map(this.head.charters.map(({ charter }) => [charter.epoch, charter]));
  }

  #charterOf(epoch: number): Charter {
    const held = this.head.charters[epoch - 1];
    assert(held !== undefined, "the log has this charter");
    return held.charter;
  }

  /** An id keeps the charter that it opened under. */
  setOf({ record }: TxSnapshot): Charter {
    return record === null ? this.charter : this.#charterOf(record.epoch);
  }
}

export const keyOf = ({ vote }: VerifiedVote) => `${vote.txId} ${vote.nodeId} ${vote.value}`;
