import { type Block, type Committee, faultsOf, hashOf } from "@quorate/consensus";
import {
  addViolation,
  applyWrites,
  assert,
  type Charter,
  decide,
  decideClaim,
  emptySnapshot,
  type Epoch,
  type Evidence,
  type EvidenceGrade,
  hasEnded,
  isArchived,
  LIMITS,
  outweighs,
  type PeerId,
  provenOffence,
  type Recover,
  type RefusedByRules,
  type ResultItem,
  type Rules,
  type SignedCharter,
  type SigningDomain,
  statusWrites,
  type TxId,
  type TxSnapshot,
  type TxWrites,
  type VerifiedVote,
  type Verify,
  verifyEvidence,
  verifyPart,
} from "@quorate/core";
import type { Anchor, BanEntry, Change, StandaloneViolation } from "@quorate/ports";
import { LRUCache } from "lru-cache";
import {
  areReportsValid,
  commonPlace,
  isSameAnchor,
  type Place,
  placesOf,
} from "../reports/reports.ts";
import { changesOf } from "./changes.ts";
import { areChartersValid, attestationsNeeded } from "./charter-change.ts";
import { attestExpiry, awaitsExpiry } from "./expiry.ts";
import {
  type Clock,
  CLOCKS,
  formatPayload,
  NO_MARKS,
  parsePayload,
  type Payload,
  PAYLOAD_MAX,
} from "./payload.ts";
import { encodeRow } from "./state-codec.ts";
import type { Head, Tx, Violation, VotePlace } from "./state.ts";
import { idOf, type StateStore } from "../storage/state-store.ts";

export interface TallyDependencies {
  readonly verify: Verify;
  readonly recover: Recover;
  readonly domain: SigningDomain;
}

/** NEW: a block may hold the vote. EARLY: the log lacks its charter so far. */
export type Standing = "NEW" | "EARLY" | "RECORDED" | "QUOTA" | RefusedByRules;

interface Commit {
  readonly writes: TxWrites;
  readonly before: TxSnapshot["status"];
}

/** What one block has done. */
export interface Executed {
  readonly height: number;
  readonly timeMs: number;
  /** As etcd's watch would tell of one commit. */
  readonly changes: readonly Change[];
  /** Results that f + 1 proposers have now seen in the contract. */
  readonly confirmed: readonly ResultItem[];
  /** Each application of the rules, with the status that its id had before. */
  readonly commits: readonly Commit[];
  /** The ids that it has written, as they are now, sorted by id. */
  readonly written: readonly Tx[];
  /** Their rows in the state, if version 2 of the rules was in force before the block. */
  readonly rows: ReadonlyMap<TxId, string>;
  /** An anchor that f + 1 proposers have now seen in the contract. */
  readonly anchored: Anchor | null;
  /** The clocks that it has started, each with the longest time to run, in ms. */
  readonly started: ReadonlyMap<Clock, number>;
}

/** A payload whose signatures are verified. */
interface Opened extends Payload {
  readonly votes: readonly VerifiedVote[];
  readonly places: ReadonlyMap<VerifiedVote, VotePlace>;
  readonly offences: readonly StandaloneViolation[];
}

const newRun = (timeMs: number) => ({
  timeMs,
  changes: [] as Change[],
  confirmed: [] as ResultItem[],
  commits: [] as Commit[],
  rows: new Map<TxId, string>(),
  anchored: null as Anchor | null,
  started: new Map<Clock, number>(),
});

export const TALLY_MAX = {
  /** Ids of one clock that one block ends. The next one takes the rest. */
  ended: 1_000,
  /** Lone ids of one trustee: twice what an honest node admits. It bounds only what a lying proposer adds. */
  lone: 2 * LIMITS.authorLoneTransactionsMax,
  /** Ids in memory. Confirmed ones leave at once, so this is a backlog whose votes the node's view holds too. */
  cached: 10_000,
} as const;
/** A trustee PREPAREs no new block whose time is further from its own wall clock. */
const TIME_SKEW_MS_MAX = 86_400_000;

/**
 * The tally as a state machine over final blocks. Every trustee runs the same `decide` on the same
 * votes, so nothing in here may read a clock, or anything that only this node knows.
 */
export class ReplicatedTally {
  readonly head: Head;
  readonly #store: StateStore;
  readonly #deps: TallyDependencies;
  /** An id that was never seen has no status. */
  readonly #txs = new LRUCache<TxId, Tx>({ max: TALLY_MAX.cached });
  readonly #opened = new WeakMap<Block, Opened | null>();
  /** Of the block that is being executed: each touched id as it was and as it is, and what else has happened. */
  readonly #touched = new Map<TxId, { readonly before: Tx; now: Tx }>();
  /** The stored votes of the touched ids that the store has yet to get. */
  readonly #unsaved = new Map<TxId, TxSnapshot["votes"]>();
  #run = newRun(0);
  /** The version of the rules that it runs under, and where it has its votes. */
  #version: Rules["version"] = 1;
  #places: Opened["places"] = new Map();

  constructor(first: Charter, store: StateStore, dependencies: TallyDependencies) {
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
    const known = this.#touched.get(txId)?.now ?? this.#txs.get(txId);
    const tx = known ?? this.#store.tx(txId);
    if (known === undefined) this.#txs.set(txId, tx);
    return tx;
  }

  /** Like `tx`, for a caller that needs no votes or violations. It brings no id back into memory. */
  peek(txId: TxId): Tx {
    const known = this.#touched.get(txId)?.now ?? this.#txs.get(txId);
    return known ?? this.#store.withoutVotes(txId) ?? this.tx(txId);
  }

  /** Takes a snapshot's head. */
  resetTo(head: Head): void {
    for (const field of Object.keys(this.head)) Reflect.deleteProperty(this.head, field);
    Object.assign(this.head, head);
  }

  /** A snapshot has replaced the id in the store. */
  forget(txId: TxId): void {
    this.#txs.delete(txId);
  }

  /** What `decide` would make of the vote now. */
  standingOf({ vote, peerId }: VerifiedVote): Standing {
    const { snapshot } = this.tx(vote.txId);
    const set = this.#setOf(snapshot);
    const recorded = snapshot.votes.get(vote.nodeId);
    if (vote.epoch > this.head.charters.length) return "EARLY";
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
    const found = verifyEvidence(evidence, this.#charters(), this.#deps.verify);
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

  /**
   * Every entry must be genuine and change something, or a lying proposer could fill the disks.
   * @param opening the charter that restarts the log with this block, if the contract holds one
   */
  isValid(block: Block, nowMs: number, opening?: Charter): boolean {
    const opened = this.#open(block);
    if (opened === null || Math.abs(opened.timeMs - nowMs) > TIME_SKEW_MS_MAX) return false;
    const { votes, confirmed, marks } = opened;
    const { expired = [], charter: next } = opened;
    const restarting = next?.charter.restart && next.charter;
    if (restarting?.fingerprint !== opening?.fingerprint) return false;
    const distinct = new Set(votes.map(keyOf));
    return (
      opened.state === this.head.stateHash &&
      block.rejoins.length <= this.charter.trustees.length &&
      distinct.size === votes.length &&
      new Set(confirmed).size === confirmed.length &&
      votes.every((vote) => this.standingOf(vote) === "NEW") &&
      confirmed.every((txId) => this.awaitsWordOf(block.proposer, txId)) &&
      new Set(expired).size === expired.length &&
      expired.every((txId) => this.awaitsExpiryBy(block.proposer, txId)) &&
      CLOCKS.every((clock) => marks[clock] < block.height)
    );
  }

  #open(block: Block): Opened | null {
    if (!this.#opened.has(block)) this.#opened.set(block, this.#verified(block));
    return this.#opened.get(block) ?? null;
  }

  #verified(block: Block): Opened | null {
    const { verify } = this.#deps;
    const read = parsePayload(block.payload, this.charter.rules.version);
    const charters = this.#charters();
    // No padding, and no more work than an honest leader causes.
    if (!read.ok || formatPayload(read.value).length !== block.payload.length) return null;
    const { parts, evidence, timeMs } = read.value;
    if (parts.reduce((n, { part }) => n + part.votes.length, 0) > PAYLOAD_MAX.votes) return null;
    if (!areReportsValid(read.value, block.proposer, charters, verify)) return null;
    const places = new Map<VerifiedVote, VotePlace>();
    for (const [at, { part }] of parts.entries()) {
      const set = charters.get(part.votes[0].epoch);
      const genuine = set && verifyPart(part, set, verify);
      if (!genuine) return null;
      for (const [index, vote] of genuine.entries()) places.set(vote, [block.height, at, index]);
    }
    const offences = evidence.flatMap((one) => this.offenceOf(one, timeMs) ?? []);
    const follows = areChartersValid(this.charter, read.value, block, this.#deps);
    return follows && offences.length === evidence.length
      ? { ...read.value, votes: [...places.keys()], places, offences }
      : null;
  }

  /** Executes the next final block. The caller commits the store. */
  execute(block: Block): Executed {
    const { head } = this;
    const { height, proposer } = block;
    const opened = this.#open(block);
    assert(height === head.height + 1, "blocks are executed in order");
    assert(opened !== null, "honest trustees have verified a final block");
    const { timeMs, marks, charter } = opened;
    for (const { txId } of this.#run.confirmed) this.#txs.delete(txId);
    this.#run = newRun(timeMs);
    this.#version = this.charter.rules.version;
    this.#places = opened.places;
    if (this.#version >= 2)
      this.#store.parts.put(
        height,
        opened.parts.map(({ part }) => part),
      );
    head.height = height;
    head.hash = hashOf(block);
    const anchor = opened.anchor ?? head.said.get(proposer)?.anchor;
    head.said.set(proposer, {
      height,
      marks,
      charter: charter?.charter.fingerprint ?? null,
      ...(anchor && { anchor }),
    });
    for (const [txId, votes] of Map.groupBy(opened.votes, ({ vote }) => vote.txId))
      this.#decide(txId, votes, false);
    for (const offence of opened.offences) this.#convict(offence);
    this.#takeReports(opened, proposer);
    for (const txId of opened.expired ?? []) this.#expireClaim(txId, proposer);
    // First, so that a threshold that these votes have lost has no clock any more.
    this.#save();
    for (const clock of CLOCKS) this.#endClocks(clock);
    if (charter !== null) this.#adopt(charter, opened.via ?? []);
    this.#save();
    const changes = [...this.#touched.values()].flatMap(changesOf);
    const written = [...this.#touched.keys()]
      .sort((a, b) => (a < b ? -1 : 1))
      .map((txId) => this.tx(txId));
    this.#touched.clear();
    return { height, written, ...this.#run, changes: [...changes, ...this.#run.changes] };
  }

  #save(): void {
    for (const [txId, stored] of this.#unsaved) {
      const tx = this.tx(txId);
      if (this.#version < 2) this.#store.putTx(tx, stored);
      else {
        const row = encodeRow(tx);
        this.#store.putRow(tx, row);
        this.#run.rows.set(txId, row);
      }
      this.#txs.set(txId, tx);
    }
    this.#unsaved.clear();
  }

  #put(txId: TxId, fields: Partial<Tx>): void {
    const tx = this.tx(txId);
    if (!this.#unsaved.has(txId)) this.#unsaved.set(txId, tx.snapshot.votes);
    const before = this.#touched.get(txId)?.before ?? tx;
    this.#touched.set(txId, { before, now: { ...tx, ...fields } });
    const { opener = tx.opener } = fields;
    const { lone } = this.head;
    if (tx.opener !== null) lone.set(tx.opener, (lone.get(tx.opener) ?? 0) - 1);
    if (opener !== null) lone.set(opener, (lone.get(opener) ?? 0) + 1);
  }

  #decide(txId: TxId, votes: readonly VerifiedVote[], deadlinePassed: boolean): void {
    const set = this.#setOf(this.tx(txId).snapshot);
    const { verify } = this.#deps;
    let input = { votes, nowMs: this.#run.timeMs, deadlinePassed };
    for (;;) {
      const bans = new Map<PeerId, EvidenceGrade>();
      for (const [peerId, { grade }] of this.head.bans) bans.set(peerId, grade);
      const decision = decide(this.tx(txId).snapshot, input, { set, bans, verify });
      if (decision.writes !== null) this.#apply(decision.writes);
      if (!decision.more) break;
      input = { ...input, votes: [] };
    }
    if (this.tx(txId).snapshot.record?.unanimous) this.#claim(txId);
  }

  #claim(txId: TxId): void {
    const { snapshot } = this.tx(txId);
    const decision = decideClaim(snapshot, this.#setOf(snapshot), this.#deps.verify);
    if (decision.kind === "claim") this.#apply(decision.writes);
  }

  #apply(writes: TxWrites): void {
    const { txId, status, newVotes } = writes;
    const { snapshot: before, clocks, opener } = this.tx(txId);
    const snapshot = applyWrites(before, writes);
    const { votes, record } = snapshot;
    this.#run.commits.push({ writes, before: before.status });
    for (const ban of writes.bans) this.#ban(ban);
    const { rules, trustees } = this.#setOf(snapshot);
    const isLone = record?.deadlineAtMs === null;
    const isAwaited = trustees.some((t) => !votes.has(t.nodeId) && !this.head.bans.has(t.peerId));
    const isJudged = status === "ABORTED_BYZANTINE" || record?.absent !== null || !isAwaited;
    const hasDeadline = !isLone && (status === "COLLECTING" || !isJudged);
    const settles = () =>
      before.status === status ? clocks.settle : this.#start("settle", rules.settleMs);
    this.#put(txId, {
      snapshot,
      clocks: {
        settle: status === "THRESHOLD_REACHED" ? settles() : null,
        deadline: hasDeadline
          ? (clocks.deadline ?? this.#start("deadline", rules.deadlineMs))
          : null,
        day: clocks.day ?? this.#start("day", LIMITS.loneTransactionMs),
      },
      opener: isLone && status === "COLLECTING" ? (opener ?? newVotes[0]?.peerId ?? null) : null,
    });
    this.#notePlaces(txId, newVotes);
    for (const violation of writes.violations) this.#accuse(violation);
  }

  #notePlaces(txId: TxId, votes: readonly VerifiedVote[]): void {
    if (this.#version < 2 || votes.length === 0) return;
    const places = new Map(this.tx(txId).places);
    for (const one of votes) {
      const place = this.#places.get(one);
      assert(place !== undefined, "a new vote is from this block");
      places.set(one.vote.nodeId, place);
    }
    this.#put(txId, { places });
  }

  #start(clock: Clock, ms: number): number {
    const { started } = this.#run;
    started.set(clock, Math.max(ms, started.get(clock) ?? 0));
    return this.head.height;
  }

  #accuse(violation: Violation): void {
    const { txId, nodeId, type } = violation;
    const { snapshot } = this.tx(txId);
    const violations = new Map([...snapshot.violations].map(([id, types]) => [id, new Set(types)]));
    if (nodeId !== null) addViolation(violations, nodeId, type);
    this.#put(txId, { snapshot: { ...snapshot, violations } });
    this.#store.putViolation(violation);
    this.#run.changes.push({ kind: "violation", violation });
  }

  #ban(ban: BanEntry): void {
    if (hasEnded(ban, { set: this.charter })) return;
    if (!outweighs(ban.grade, this.head.bans.get(ban.peerId)?.grade)) return;
    this.head.bans.set(ban.peerId, ban);
    this.#run.changes.push({ kind: "ban", peerId: ban.peerId, ban });
  }

  /** An id knows its voters by name, and the name may have another key there. Then only the ban counts. */
  #convict({ violation, ban }: StandaloneViolation): void {
    const { txId, peerId } = violation;
    if (this.#store.violationsOf(txId).some((one) => idOf(one) === idOf(violation))) return;
    const nodeId = this.#setOf(this.tx(txId).snapshot).byPeerId.get(peerId)?.nodeId ?? null;
    this.#accuse({ ...violation, nodeId });
    this.#ban(ban);
    this.#decide(txId, [], false);
  }

  #takeReports(payload: Payload, proposer: PeerId): void {
    const { confirmed, receipts = [], anchor } = payload;
    const places = placesOf(payload);
    for (const txId of confirmed) this.#confirm(txId, proposer, places.get(txId));
    if (receipts.length > 0) this.#run.changes.push({ kind: "receipts", receipts });
    if (anchor === undefined) return;
    const alike = this.committee.filter((peer) =>
      isSameAnchor(anchor, this.head.said.get(peer)?.anchor),
    );
    if (alike.length >= this.witnesses) this.#run.anchored = anchor;
  }

  #expireClaim(txId: TxId, proposer: PeerId): void {
    const fields = attestExpiry(this.tx(txId), proposer, this.charter);
    this.#put(txId, fields);
    if (fields.snapshot === undefined) return;
    const { record, decision } = fields.snapshot;
    const writes = statusWrites(txId, "ABORTED_BYZANTINE", { record, decision });
    this.#run.commits.push({ writes, before: "SUBMITTED" });
  }

  #confirm(txId: TxId, proposer: PeerId, place: Place | undefined): void {
    const { byPeerId } = this.charter;
    const seenBy = [...this.tx(txId).seenBy.filter((peer) => byPeerId.has(peer)), proposer];
    const seenIn = seenBy.length === 1 ? place : commonPlace(this.tx(txId).seenIn, place);
    this.#put(txId, { seenBy, seenIn: seenBy.length < this.witnesses ? seenIn : undefined });
    const { claim: value, record } = this.tx(txId).snapshot;
    if (seenBy.length < this.witnesses || value === null) return;
    const named = record && seenIn ? { ...record, chain: seenIn } : null;
    this.#apply(statusWrites(txId, "CONFIRMED", { record: named, decision: null }));
    this.#run.confirmed.push({ txId, value });
  }

  /**
   * One of f + 1 proposers is honest. Its block holds every vote that it had heard when the clock ran
   * out. So dissent that reached the honest trustees in time comes before the claim.
   */
  #endClocks(clock: Clock): void {
    for (const txId of this.#store.running(clock, 0, this.agreedMark(clock), TALLY_MAX.ended)) {
      const { snapshot, clocks } = this.tx(txId);
      if (clocks[clock] === null) continue;
      this.#put(txId, { clocks: { ...clocks, [clock]: null } });
      if (clock === "settle") this.#claim(txId);
      else if (clock === "deadline") this.#decide(txId, [], true);
      else this.#endDay(snapshot);
    }
  }

  /** A lone id leaves, and may open again. One that has ended keeps all but its votes. */
  #endDay(snapshot: TxSnapshot): void {
    const { txId, status } = snapshot;
    const { opener, clocks, places } = this.tx(txId);
    // The parts of its blocks may go now.
    if (places !== undefined) this.#put(txId, { places: undefined });
    const isOver = status === "CONFIRMED" || status === "ABORTED_BYZANTINE";
    if (opener !== null) this.#expireLone(snapshot);
    else if (isOver && clocks.deadline === null)
      this.#put(txId, { snapshot: { ...snapshot, votes: new Map() } });
    else
      this.#put(txId, { clocks: { ...clocks, day: this.#start("day", LIMITS.loneTransactionMs) } });
  }

  /** Its votes still bind their trustees. From version 2 on they stay known, for a node that loses its journal. */
  #expireLone(snapshot: TxSnapshot): void {
    const { txId, votes, violations } = snapshot;
    this.#put(txId, { snapshot: { ...emptySnapshot(txId), violations }, opener: null });
    if (this.charter.rules.version < 2) return;
    const expiredVotes = new Map(this.tx(txId).expiredVotes);
    for (const { nodeId, peerId } of this.#setOf(snapshot).trustees) {
      const value = votes.get(nodeId)?.vote.value;
      if (value !== undefined) expiredVotes.set(peerId, value);
    }
    this.#put(txId, { expiredVotes });
  }

  /** Its trustees sign from the next block on. */
  #adopt(signed: SignedCharter, via: readonly SignedCharter[]): void {
    const { said, charters, bans } = this.head;
    const hasSeen = this.charter.trustees.filter(
      ({ peerId }) => said.get(peerId)?.charter === signed.charter.fingerprint,
    );
    if (hasSeen.length < attestationsNeeded(this.charter, signed.charter)) return;
    charters.push(...via, signed);
    for (const [peerId, ban] of bans) if (hasEnded(ban, { set: this.charter })) bans.delete(peerId);
    for (const peerId of said.keys()) if (!this.charter.byPeerId.has(peerId)) said.delete(peerId);
    this.#run.changes.push({ kind: "config" });
  }

  marksOf(proposer: PeerId) {
    return this.head.said.get(proposer)?.marks ?? NO_MARKS;
  }

  #charters(): ReadonlyMap<Epoch, Charter> {
    return new Map(this.head.charters.map(({ charter }) => [charter.epoch, charter]));
  }

  #charterOf(epoch: number): Charter {
    const held = this.head.charters[epoch - 1];
    assert(held !== undefined, "the log has this charter");
    return held.charter;
  }

  /** An id keeps the charter that it opened under. */
  #setOf({ record }: TxSnapshot): Charter {
    return record === null ? this.charter : this.#charterOf(record.epoch);
  }
}

export const keyOf = ({ vote }: VerifiedVote) => `${vote.txId} ${vote.nodeId} ${vote.value}`;
