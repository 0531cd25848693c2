import {
  conflictOf,
  LIMITS,
  type NodeId,
  type PeerId,
  type SignedCharter,
  type TxId,
  type VerifiedVote,
  type Verify,
  type Vote,
} from "@quorate/core";
import {
  type AbortOptions,
  type CastOutcome,
  type Clock as Clocks,
  type RecorderHooks,
  type StandaloneViolation,
  StoreError,
  type VoteRecorder,
} from "@quorate/core/ports";
import { countWrites, News } from "@quorate/core/runtime";
import { PAYLOAD_CHARS_MAX } from "../../consensus/messages.ts";
import type { Executed } from "../replicated/block-execution.ts";
import { CLOCKS } from "../replicated/clocks.ts";
import {
  PAYLOAD_MAX,
  type Payload,
  type PayloadLimits,
  payloadLimitsOf,
} from "../replicated/payload.ts";
import type { Reports } from "../replicated/reports.ts";
import { NO_REPORTS, type SignedReports, signsReports } from "../replicated/signed-reports.ts";
import type { ReplicatedTally } from "../replicated/tally.ts";
import { TALLY_MAX, type VoteStanding } from "../replicated/tally-state.ts";
import type { StateStore } from "../storage/state-store.ts";
import { ClockTimers, type SavedTimer } from "./clock-timers.ts";
import { DeferredReports } from "./deferred-reports.ts";
import { fitPayload, type Pending } from "./fit-payload.ts";
import { type Notes, OwnReports } from "./own-reports.ts";
import { QuotaVotes } from "./quota-votes.ts";
import { ReportPool } from "./report-pool.ts";
import { TimerReports } from "./timer-reports.ts";

export interface MempoolDependencies extends RecorderHooks {
  readonly self: PeerId;
  readonly store: {
    readonly tally: ReplicatedTally;
    readonly state: StateStore;
    readonly blocks: Notes;
  };
  readonly clock: Clocks;
  readonly verify: Verify;
  /** The archival (`day`) timers that the previous process saved. */
  readonly dayTimers?: readonly SavedTimer[] | undefined;
  /** Whether the consensus log has a charter that this node has yet to see in the contract. */
  readonly isNodeBehind?: () => boolean;
  /** The time between two blocks of a busy log, in ms. */
  readonly pace: { readonly intervalMs: number };
  /** Called when there may be new work for the consensus log. */
  readonly onWork: () => void;
}

/** How long a stopping node waits for its pending votes to enter the consensus log, in ms. */
const DRAIN_MS = 3_000;
/**
 * A vote that has waited for the time of this many blocks has missed one. So blocks are full by some
 * limit, which for long ids or small frames is not the number of votes.
 */
const BACKLOG_BLOCKS = 2;
/**
 * How long a signed confirmation waits for those of the other trustees before it asks for a block, in
 * ms. Nodes poll the chain at different times.
 */
const PEERS_WAIT_MS = 1_500;

interface Waiting extends Pending {
  /** Copies of the vote's fields, because each new vote searches its id's waiting votes by them. */
  readonly nodeId: NodeId;
  readonly peerId: PeerId;
  readonly waiters: ((outcome: CastOutcome) => void)[];
}

/** Why a vote waits no longer. */
type Settled = Exclude<VoteStanding, "NEW" | "EARLY"> | "STOPPED";

/**
 * Everything that this trustee wants in the consensus log, which it proposes when it is the leader.
 * Every trustee keeps every vote that it receives, so a leader that omits a vote delays it by only
 * one block.
 */
export class Mempool implements VoteRecorder {
  readonly reports: OwnReports;
  readonly pool: ReportPool;
  /** Told when this node may have something new to report. */
  readonly toReport = new News();
  readonly #deps: MempoolDependencies & Omit<MempoolDependencies["store"], "blocks">;
  /** The votes that wait for a block, oldest first. */
  readonly #waiting = new Set<Waiting>();
  readonly #byId = new Map<TxId, Waiting[]>();
  /**
   * The ids whose waiting votes `onView` must review, because a block has written them. Under
   * overload that is a small part of the backlog.
   */
  #toReview: Set<TxId> | "all" = new Set();
  /** The waiting votes that contradict another vote of their trustee, and so are evidence. */
  readonly #doubleVotes = new Set<Waiting>();
  readonly #offences = new Set<StandaloneViolation>();
  /**
   * The results that this node has seen on the chain and must report to the consensus log, oldest
   * first. Each has the time at which it was queued, on the monotonic clock.
   */
  readonly #confirmed = new Map<TxId, number>();
  readonly #expired = new Set<TxId>();
  #charter: SignedCharter | null = null;
  #via: readonly SignedCharter[] = [];
  /** When the consensus log's settle windows, deadlines and days end on this node's clock. */
  readonly timers: ClockTimers;
  readonly timerReports: TimerReports;
  readonly #deferred: DeferredReports;
  readonly #beyondQuota = new QuotaVotes();
  readonly #executed = new News();
  #isStopped = false;

  /**
   * After a restart, settle windows and deadlines start again from zero. `day` timers resume where
   * they stopped.
   */
  constructor(dependencies: MempoolDependencies) {
    const { tally, state } = dependencies.store;
    this.#deps = { ...dependencies, tally, state };
    this.reports = new OwnReports(dependencies);
    this.pool = new ReportPool(dependencies.self, dependencies.store);
    this.timers = new ClockTimers(dependencies.clock);
    this.#deferred = new DeferredReports(dependencies.clock, tally);
    this.timerReports = new TimerReports({
      ...this.#deps,
      timers: this.timers,
      deferred: this.#deferred,
      pool: this.pool,
      oldestVoteMs: (txId) => this.#oldestMs(txId === undefined ? this.#waiting : this.#on(txId)),
    });
    const nowMs = dependencies.clock.monotonicMs();
    for (const [height, leftMs] of dependencies.dayTimers ?? [])
      if (height <= tally.head.height) this.timers.endAt("day", height, nowMs + leftMs);
    this.#startAllClocks();
  }

  /**
   * Call it after a snapshot has been installed. It offers the votes that exceeded a quota again,
   * starts timers for the skipped blocks, and drops queued reports that are no longer needed.
   */
  onSnapshot(): void {
    for (const vote of this.#beyondQuota.releaseAll()) this.offer(vote);
    this.#toReview = "all";
    this.#startAllClocks();
    this.#dropOrdered();
  }

  #startAllClocks(): void {
    const { height, charters } = this.#deps.tally.head;
    const rules = charters.slice(-2).map(({ charter }) => charter.rules);
    this.timers.start("settle", height, Math.max(...rules.map(({ settleMs }) => settleMs)));
    this.timers.start("deadline", height, Math.max(...rules.map(({ deadlineMs }) => deadlineMs)));
    this.timers.start("day", height, LIMITS.loneTransactionMs);
  }

  get pendingVotes(): number {
    return this.#waiting.size;
  }

  isPending(txId: TxId): boolean {
    return this.#byId.has(txId);
  }

  /** The waiting vote of the same trustee for the same id and value. */
  waitingLike({ txId, nodeId, value }: Vote): VerifiedVote | undefined {
    const isLike = (one: Waiting): boolean =>
      one.nodeId === nodeId && one.vote.vote.value === value;
    return this.#byId.get(txId)?.find(isLike)?.vote;
  }

  record(vote: VerifiedVote): Promise<CastOutcome> {
    return new Promise((resolve) => this.offer(vote, [resolve]));
  }

  offer(vote: VerifiedVote, waiters: Waiting["waiters"] = []): boolean {
    const { tally, clock, onConflict, onWork } = this.#deps;
    const { txId, nodeId, value, charter } = vote.vote;
    const { peerId } = vote;
    const onId = this.#byId.get(txId) ?? [];
    const own = onId.filter((one) => one.peerId === peerId);
    const same = own.find(
      (one) => one.vote.vote.value === value && one.vote.vote.charter === charter,
    );
    same?.waiters.push(...waiters);
    if (same !== undefined) return true;
    if (this.#isStopped || this.#waiting.size >= LIMITS.pendingVotesMax) {
      for (const tell of waiters) tell({ kind: this.#isStopped ? "STOPPED" : "QUEUE_FULL" });
      return false;
    }
    const earlier =
      tally.tx(txId).snapshot.votes.get(nodeId) ?? this.#beyondQuota.get(peerId, txId);
    const conflict = conflictOf(
      vote,
      earlier,
      own.map((one) => one.vote),
    );
    if (conflict !== null) onConflict(conflict.rival, vote);
    const waiting = { vote, nodeId, peerId, sinceMs: clock.monotonicMs(), waiters };
    const settled = conflict?.isSurplus ? "EQUIVOCATION" : this.#review(vote);
    if (settled !== null) this.#settle(waiting, settled);
    else {
      this.#waiting.add(waiting);
      if (conflict !== null) this.#doubleVotes.add(waiting);
      if (onId.push(waiting) === 1) this.#byId.set(txId, onId);
    }
    onWork();
    return true;
  }

  /** Null if the vote must go on waiting. */
  #review(vote: VerifiedVote): Settled | null {
    const standing = this.#deps.tally.standingOf(vote);
    // Keep this node's own vote: the node signs it again once it has seen the consensus log's
    // charter in the contract.
    const isOwn = vote.peerId === this.#deps.self;
    if (standing === "WRONG_EPOCH" && isOwn && this.#deps.isNodeBehind?.()) return null;
    return standing === "NEW" || standing === "EARLY" ? null : standing;
  }

  #reviewId(txId: TxId): void {
    const { metrics, clock } = this.#deps;
    const rest = this.#byId.get(txId)?.filter((waiting) => {
      const settled = this.#review(waiting.vote);
      if (settled === null) return true;
      this.#settle(waiting, settled);
      if (waiting.waiters.length > 0)
        metrics.recordLatency.observe({}, (clock.monotonicMs() - waiting.sinceMs) / 1_000);
      return false;
    });
    if (rest?.length) this.#byId.set(txId, rest);
    else this.#byId.delete(txId);
  }

  /** Ends a vote's wait. The caller removes it from `#byId`. */
  #settle(waiting: Waiting, kind: Settled): void {
    const { vote, waiters } = waiting;
    this.#waiting.delete(waiting);
    this.#doubleVotes.delete(waiting);
    if (kind === "QUOTA") this.#beyondQuota.hold(vote);
    // Defer the callback, because the vote's gossip message may still be in validation.
    if (kind !== "RECORDED" && kind !== "QUOTA" && kind !== "STOPPED")
      queueMicrotask(() => this.#deps.onRefused(vote, kind));
    for (const tell of waiters) tell({ kind });
  }

  /**
   * Resolves when the consensus log has banned the offender.
   * @returns false if the offender was already banned with proof
   */
  async accuse(offence: StandaloneViolation, options: AbortOptions = {}): Promise<boolean> {
    const { tally, onWork } = this.#deps;
    if (tally.isKnown(offence.violation)) return false;
    if (tally.offenceOf(offence.violation.evidence, 0) === null)
      throw new StoreError(
        "UNAVAILABLE",
        "the log does not have the charter that the evidence refers to",
        {
          retryable: true,
        },
      );
    this.#offences.add(offence);
    onWork();
    while (this.#offences.has(offence)) {
      options.signal?.throwIfAborted();
      await this.#executed.next(options);
    }
    return true;
  }

  /** Queues a report that the id's decided result can no longer be delivered to the chain. */
  attestExpiry(txId: TxId): void {
    this.#expired.add(txId);
    this.#dropAttested();
    this.#deps.onWork();
  }

  /**
   * Queues a report that this node has seen these ids, or a later charter, in the contract at a
   * final block.
   * @param via the charters between the log's current charter and `charter`
   */
  attest(txIds: Iterable<TxId>, charter = this.#charter, via = this.#via): void {
    const nowMs = this.#deps.clock.monotonicMs();
    for (const txId of txIds) if (!this.#confirmed.has(txId)) this.#confirmed.set(txId, nowMs);
    this.#charter = charter;
    this.#via = via;
    this.#dropAttested();
    this.toReport.tell();
    this.#deps.onWork();
  }

  #dropAttested(): void {
    const { tally, self } = this.#deps;
    const awaitsWord = (txId: TxId): boolean => tally.awaitsWordOf(self, txId);
    this.reports.dropPlaces(trimFront(this.#confirmed, this.#limits.confirmed, awaitsWord));
    trimFront(this.#expired, PAYLOAD_MAX.expired, (txId) => tally.awaitsExpiryBy(self, txId));
    const next = this.#via[0] ?? this.#charter;
    if (next?.charter.previous === tally.charter.fingerprint) return;
    this.#charter = null;
    this.#via = [];
  }

  /**
   * Resolves the votes that a block has recorded. Call it after the node's view has the block, so
   * that the response to a voter includes its own vote.
   */
  onView(): void {
    const { metrics, clock } = this.#deps;
    const txIds = this.#toReview === "all" ? [...this.#byId.keys()] : [...this.#toReview];
    this.#toReview = new Set();
    for (const txId of txIds) this.#reviewId(txId);
    // No later block needs the timers' state from before the oldest pending vote arrived.
    const oldestMs = Math.min(clock.monotonicMs(), this.#oldestMs());
    for (const timers of [this.timers, this.timerReports]) timers.forgetBefore(oldestMs);
    metrics.pendingVotes.set({}, this.#waiting.size);
    this.#executed.tell();
  }

  /** Reviews all waiting votes, because this node has seen a new charter in the contract. */
  onCharters(): void {
    this.#toReview = "all";
    this.onView();
  }

  /**
   * @param isOwn whether this node proposed the block. Only the proposer updates the metrics, so
   * that each event is counted once, as in etcd mode
   */
  onExecuted(executed: Executed, isOwn: boolean): void {
    const { height, started, commits, changes } = executed;
    this.#markForReview(executed);
    for (const { writes, before } of commits) {
      if (isOwn) countWrites(this.#deps.metrics, writes, before);
      for (const vote of this.#beyondQuota.release(writes.txId)) this.offer(vote);
    }
    if (commits.some(({ writes }) => writes.newVotes.length > 0)) this.#deferred.onVotesOrdered();
    this.reports.onExecuted(changes);
    for (const [clock, ms] of started) this.timers.start(clock, height, ms);
    this.#dropOrdered();
  }

  /** Besides its own id, a vote's standing depends on the bans, the charters and its quota. */
  #markForReview({ written, changes }: Executed): void {
    const { lone } = this.#deps.tally.head;
    const isQuotaFull = lone.values().some((count) => count >= TALLY_MAX.lone);
    if (isQuotaFull || changes.some(({ kind }) => kind === "ban" || kind === "config"))
      this.#toReview = "all";
    if (this.#toReview === "all") return;
    for (const { now } of written)
      if (this.#byId.has(now.snapshot.txId)) this.#toReview.add(now.snapshot.txId);
  }

  #dropOrdered(): void {
    const { tally } = this.#deps;
    for (const one of this.#offences) if (tally.isKnown(one.violation)) this.#offences.delete(one);
    this.#dropAttested();
    this.pool.review();
    this.timerReports.refresh();
    this.toReport.tell();
  }

  /** When the next timer ends or a deferred report is due, on the monotonic clock. */
  dueAfter(nowMs: number): number {
    const reportsDueMs = [
      this.#confirmationsDueMs,
      this.timerReports.dueMs,
      this.#deferred.deadlinesDueMs,
    ];
    return Math.min(this.timers.dueAfter(nowMs), ...reportsDueMs.filter((dueMs) => dueMs > nowMs));
  }

  /**
   * When the queued confirmations need a block. They are deferred unless there are enough to fill
   * one.
   */
  get #confirmationsDueMs(): number {
    const [sinceMs] = this.#confirmed.values();
    if (sinceMs === undefined) return Infinity;
    const isFull = this.#confirmed.size >= this.#limits.confirmed;
    const awaitsPeers = this.#signsReports && !this.pool.mayConfirm;
    const dueMs = isFull ? sinceMs : this.#deferred.dueMs(sinceMs);
    return dueMs + (awaitsPeers ? PEERS_WAIT_MS : 0);
  }

  get #signsReports(): boolean {
    return signsReports(this.#deps.tally.charter.rules);
  }

  get #limits(): PayloadLimits {
    return payloadLimitsOf(this.#deps.tally.charter.rules);
  }

  /** The oldest results that this node must report, with their chain transactions. */
  nextConfirmations(): Reports {
    return this.reports.confirming([...this.#confirmed.keys().take(this.#limits.confirmed)]);
  }

  /** Takes signed reports for this node's next block. The caller has verified them. */
  addReports(reports: Partial<SignedReports>): void {
    this.pool.add(reports);
    this.timerReports.refresh();
    this.#deps.onWork();
  }

  /**
   * The votes that have missed a block although it had room, oldest first. Its leader may never have
   * received them.
   */
  overlookedVotes(limit: number): VerifiedVote[] {
    if (this.#waiting.size >= this.#limits.votes) return [];
    const missedMs = this.#deps.clock.monotonicMs() - BACKLOG_BLOCKS * this.#deps.pace.intervalMs;
    const oldest = this.#proposable().take(limit);
    return Array.from(
      oldest.filter(({ sinceMs }) => sinceMs <= missedMs),
      ({ vote }) => vote,
    );
  }

  proposableOn(txId: TxId): VerifiedVote[] {
    return Array.from(this.#proposable(this.#on(txId)), ({ vote }) => vote);
  }

  #on(txId: TxId): readonly Waiting[] {
    return this.#byId.get(txId) ?? [];
  }

  #proposable(among: Iterable<Waiting> = this.#waiting): IteratorObject<Waiting, undefined> {
    return Iterator.from(among).filter(({ vote }) => this.#deps.tally.standingOf(vote) === "NEW");
  }

  #oldestMs(among: Iterable<Waiting> = this.#waiting): number {
    return this.#proposable(among).next().value?.sinceMs ?? Infinity;
  }

  hasWork(): boolean {
    const { tally, self } = this.#deps;
    if (this.#charter?.charter.restart !== undefined) return true;
    if (!tally.charter.byPeerId.has(self)) return false;
    if (this.reports.hasWork) return true;
    if (this.#expired.size > 0) return true;
    if (this.#oldestMs() < Infinity || this.#offences.size > 0) return true;
    if (this.#confirmationsDueMs <= this.#deps.clock.monotonicMs()) return true;
    const attested = tally.head.said.get(self)?.charter;
    if (this.#charter !== null && this.#charter.charter.fingerprint !== attested) return true;
    return CLOCKS.some((clock) => this.timerReports.needsBlock(clock));
  }

  /** Whether a charter or an expiry waits, which needs a block from each of a quorum of proposers. */
  get needsEachProposer(): boolean {
    return this.#charter !== null || this.#expired.size > 0;
  }

  /** Whether the next block would be full or hold evidence, so that waiting for more gains nothing. */
  isUrgent(): boolean {
    const { pace, clock } = this.#deps;
    const limits = this.#limits;
    if (this.#offences.size > 0 || !this.#proposable(this.#doubleVotes).next().done) return true;
    if (this.#confirmed.size >= limits.confirmed) return true;
    const waitMs = this.#waiting.size >= limits.votes ? 0 : BACKLOG_BLOCKS * pace.intervalMs;
    return this.#oldestMs() + waitMs <= clock.monotonicMs();
  }

  /**
   * Builds the payload of this node's next block. Evidence that does not fit beside the reports
   * waits until they are in the consensus log.
   */
  payload(): string {
    const evidence = [...this.#offences.values().take(PAYLOAD_MAX.evidence)].map(
      ({ violation }) => violation.evidence,
    );
    const expired = [...this.#expired.values().take(PAYLOAD_MAX.expired)];
    const signed = this.#signedReports();
    const reports = {
      ...(signed === undefined ? this.nextConfirmations() : { confirmed: [], signed }),
      ...this.reports.forLedger(),
      expired: expired.length > 0 ? expired : undefined,
    };
    for (const some of [evidence, []]) {
      const text = this.#withVotes({ evidence: some, ...reports });
      if (text.length <= PAYLOAD_CHARS_MAX) return text;
    }
    return this.plainPayload();
  }

  /** A fallback payload with only votes, ended timers and charters. */
  plainPayload(): string {
    const all = this.#signedReports();
    const signed = all && { ...all, confirmations: [] };
    return this.#withVotes({ evidence: [], confirmed: [], signed });
  }

  #signedReports(): SignedReports | undefined {
    if (!this.#signsReports) return undefined;
    return this.#charter?.charter.restart === undefined ? this.pool.forBlock() : NO_REPORTS;
  }

  #withVotes(entries: Reports & Pick<Payload, "evidence" | "expired" | "signed">): string {
    const { clock, verify, tally } = this.#deps;
    const rest = {
      timeMs: Math.floor(clock.nowMs()),
      ...entries,
      charter: this.#charter,
      via: this.#via.length > 0 ? this.#via : undefined,
      state: tally.head.stateHash,
    };
    return fitPayload(rest, {
      pending: this.#proposable(),
      marksBefore: (atMs) => this.timerReports.marksBefore(atMs),
      limits: this.#limits,
      verify,
    });
  }

  async drain(options: AbortOptions = {}): Promise<void> {
    const timeout = new AbortController();
    const cancel = this.#deps.clock.schedule(DRAIN_MS, () => timeout.abort());
    const signal = AbortSignal.any([timeout.signal, options.signal ?? timeout.signal]);
    while (this.#waiting.size > 0 && !signal.aborted) await this.#executed.next({ signal });
    cancel();
  }

  stop(): void {
    this.#isStopped = true;
    for (const waiting of this.#waiting) this.#settle(waiting, "STOPPED");
    this.#byId.clear();
  }
}

/**
 * Removes ids that no longer need a report, until the first `count` ids all need one. The rest is
 * not checked, because a block holds no more than that and each check reads the state.
 * @returns the removed ids
 */
function trimFront(
  txIds: Set<TxId> | Map<TxId, number>,
  count: number,
  isAwaited: (txId: TxId) => boolean,
): TxId[] {
  const removed: TxId[] = [];
  let kept = 0;
  for (const txId of txIds.keys()) {
    if (!isAwaited(txId)) removed.push(txId);
    else if (++kept === count) break;
  }
  for (const txId of removed) txIds.delete(txId);
  return removed;
}
