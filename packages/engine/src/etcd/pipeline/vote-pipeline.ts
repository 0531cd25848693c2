import {
  backoffMs,
  isSameVote,
  isVerifiedBy,
  LIMITS,
  type NodeId,
  type TxId,
  type TxWrites,
  type VerifiedVote,
} from "@quorate/core";
import { conflictOf } from "@quorate/core/internal";
import {
  type AbortOptions,
  type ClusterConfig,
  type CommitOutcome,
  StoreError,
  type TxCommit,
  type VersionedSnapshot,
  type VoteRecorder,
} from "@quorate/ports";
import { News, countWrites } from "@quorate/runtime";
import { DueQueue } from "./due-queue.ts";
import type { CastOutcome } from "../../trustee/receipts/refusal.ts";
import { liveTrustees, rendezvousRank } from "../../trustee/voting/rendezvous.ts";
import type { PipelineDependencies, PipelineOptions } from "./vote-pipeline-options.ts";
import type { VoteTurn } from "../../trustee/monitoring/vote-turn.ts";
import { decideTurn } from "./decide-turn.ts";
import { currentSnapshot } from "../../shared/tally/current-snapshot.ts";
import { hasWork, type PendingTx, type PendingVote, type Turn, type Waiter } from "./pending.ts";
import { CommitPace } from "./commit-pace.ts";

/**
 * Brings votes into etcd: waits a moment so that a transaction's votes meet, decides
 * on the snapshot in view, commits with guards, decides again where a guard failed.
 *
 * Every node holds every vote until it sees it recorded; the owner writes first and
 * the others follow in order of rank if it does not (R4). So a vote is lost only
 * when all nodes that hold it die before one of them has written it.
 *
 * Effects (bans, metrics) come after the commit that justifies them.
 */
export class VotePipeline implements VoteRecorder {
  readonly #options: PipelineOptions;
  readonly #deps: PipelineDependencies;
  readonly #pending = new Map<TxId, PendingTx>();
  readonly #queue = new DueQueue<PendingTx>();
  readonly #stopping = new AbortController();
  readonly #retries = new Set<() => void>();
  #config: ClusterConfig;
  /** When the tally could last not be written, by the monotonic clock: the record's times are by another node's clock. */
  #troubleAtMs = Number.NEGATIVE_INFINITY;
  #votes = 0;
  /** A batch that is not full leaves no work. So the next waits for its answer, but no longer than `holdsUntilMs` (Nagle's algorithm). */
  readonly #underWay = { batches: 0, transactions: 0, backups: 0, holdsUntilMs: 0 };
  /** Transactions with dissent at the head of the queue. */
  readonly #dissents = new Set<PendingTx>();
  #cancelTimer: (() => void) | null = null;
  #timerAtMs = Number.POSITIVE_INFINITY;
  readonly #idle = new News();
  #failingSinceMs: number | null = null;
  readonly #pace: CommitPace;

  constructor(config: ClusterConfig, options: PipelineOptions, dependencies: PipelineDependencies) {
    this.#config = config;
    this.#options = options;
    this.#pace = new CommitPace(options);
    this.#deps = dependencies;
  }

  /** Votes that wait to be recorded. */
  get pendingVotes(): number {
    return this.#votes;
  }

  /** Since when commits have been failing, by the monotonic clock; null while they succeed. */
  get failingSinceMs(): number | null {
    return this.#failingSinceMs;
  }

  isPending(txId: TxId): boolean {
    return this.#pending.has(txId);
  }

  /** The vote that etcd is about to show: one that waits here, or a verified one in view. */
  readonly expected = (txId: TxId, nodeId: NodeId): VerifiedVote | undefined => {
    const waiting = this.#pending.get(txId)?.votes.find((p) => p.vote.vote.nodeId === nodeId);
    const one = waiting?.vote ?? this.#deps.view.votes(txId).get(nodeId);
    return one && isVerifiedBy(one, this.#deps.verify) ? one : undefined;
  };

  setConfig(config: ClusterConfig): void {
    this.#config = config;
  }

  /** Takes a verified vote. Resolves when its fate is known; repeating it is harmless. */
  record(vote: VerifiedVote): Promise<CastOutcome> {
    return new Promise((resolve) => this.#take(vote, resolve));
  }

  /** Takes a verified vote whose fate nobody here waits for. @returns false when the queue is full. */
  offer(vote: VerifiedVote): boolean {
    return this.#take(vote, null);
  }

  #take(vote: VerifiedVote, waiter: Waiter | null): boolean {
    const { txId, nodeId, value } = vote.vote;
    const recorded = this.#deps.view.votes(txId).get(nodeId);
    if (recorded !== undefined && this.#isRecorded(vote, waiter !== null)) {
      waiter?.({ kind: "RECORDED" });
      return true;
    }
    const known = this.#pending.get(txId);
    const named = known?.votes.filter((p) => p.vote.vote.nodeId === nodeId) ?? [];
    const same = named.find((p) => p.vote.vote.value === value);
    if (same !== undefined) {
      if (waiter !== null) same.waiters.push(waiter);
      return true;
    }
    if (this.#stopping.signal.aborted || this.#votes >= LIMITS.pendingVotesMax) {
      waiter?.({ kind: this.#stopping.signal.aborted ? "STOPPED" : "QUEUE_FULL" });
      return false;
    }
    // Other values of its signer that wait here.
    const others = known?.votes.filter((p) => p.vote.peerId === vote.peerId) ?? [];
    const conflict = conflictOf(
      vote,
      recorded,
      others.map((p) => p.vote),
    );
    if (conflict !== null) this.#deps.onConflict(conflict.rival, vote);
    if (conflict?.isSurplus) {
      // As a decision would say it: after the message was judged.
      queueMicrotask(() => this.#deps.onRefused(vote, "EQUIVOCATION"));
      waiter?.({ kind: "EQUIVOCATION" });
      return true;
    }
    const tx = known ?? this.#pendingTx(txId);
    const sinceMs = this.#deps.clock.monotonicMs();
    // A backup gives each trustee's vote its time: the owner may be at work on the earlier ones.
    // A second value of the same trustee gets none, or an equivocator could put it off for ever.
    if (tx.rank > 0 && named.length === 0) tx.dueMs = this.#dueMs(tx.rank, sinceMs, tx.votes[0]);
    tx.votes.push({ vote, sinceMs, waiters: waiter === null ? [] : [waiter] });
    this.#votes++;
    const isComplete = tx.rank === 0 && this.#hasAllVotes(tx);
    if (isComplete || this.#isDissent(vote)) this.#hurry(tx, isComplete);
    return true;
  }

  /** It waits neither for more votes nor for its owner. Dissent goes first, also past the hold and the congestion window. */
  #hurry(tx: PendingTx, isComplete = false): void {
    const dissents = tx.votes.some(({ vote }) => this.#isDissent(vote));
    if (tx.state !== "WAITING" || !(dissents || isComplete)) return;
    if (dissents) this.#dissents.add(tx);
    this.#queue.pushUrgent(tx, dissents ? "unshift" : "push");
    this.#arm(this.#deps.clock.monotonicMs());
  }

  #isDissent({ vote }: VerifiedVote): boolean {
    return this.#deps.view.isDissent(vote, this.#config.set.threshold);
  }

  /**
   * A vote that somebody waits for must stand there with its own proof, or be decided on: what stands there may be forged.
   * For the others the value is enough, so that repetitions cost nothing; their voters' nodes wait for them.
   */
  #isRecorded(vote: VerifiedVote, isAwaited: boolean): boolean {
    const { txId, nodeId, value, epoch } = vote.vote;
    if (isAwaited && (this.#deps.view.record(txId)?.epoch ?? epoch) !== epoch) return false;
    const stored = this.#deps.view.votes(txId).get(nodeId);
    return stored?.vote.value === value && (!isAwaited || isSameVote(stored, vote));
  }

  #hasAllVotes(tx: PendingTx): boolean {
    const { view } = this.#deps;
    const set = this.#config.sets.get((view.record(tx.txId) ?? this.#config.set).epoch);
    const missing = (set?.trustees.length ?? 0) - view.votes(tx.txId).size;
    return tx.votes.length >= missing;
  }

  /**
   * Has the silence of an overdue transaction judged, in the same turn as its votes.
   * @param sinceMs since when this node has seen it open, by its monotonic clock
   */
  judgeDeadline(txId: TxId, sinceMs: number): void {
    if (!this.#stopping.signal.aborted) this.#pendingTx(txId).overdueSinceMs = sinceMs;
  }

  /** Tells that the view moved: what is recorded need not be written any more. */
  onView(touched: Iterable<TxId>): void {
    const nowMs = this.#deps.clock.monotonicMs();
    for (const txId of touched) {
      const tx = this.#pending.get(txId);
      if (tx?.state !== "WAITING") continue;
      this.#dropRecorded(tx, nowMs);
      this.#hurry(tx);
    }
    this.#deps.metrics.pendingVotes.set({}, this.#votes);
  }

  /** Waits until nothing is pending, or until the signal aborts. */
  async drain(options?: AbortOptions): Promise<void> {
    if (this.#pending.size > 0) await this.#idle.next(options);
  }

  /** Refuses what still waits. Commits under way are cut off: their votes are with the other nodes too. */
  stop(): void {
    this.#stopping.abort(new Error("the vote pipeline stops"));
    this.#cancelTimer?.();
    for (const cancel of this.#retries) cancel();
    for (const tx of this.#pending.values()) {
      tx.state = "DONE";
      for (const p of tx.votes.slice()) this.#settle(tx, p, { kind: "STOPPED" });
    }
    this.#pending.clear();
    this.#idle.tell();
  }

  #pendingTx(txId: TxId): PendingTx {
    const existing = this.#pending.get(txId);
    if (existing !== undefined) return existing;
    const live = liveTrustees(this.#config.set, this.#deps.view);
    const rank = rendezvousRank(txId, this.#options.nodeId, live);
    const nowMs = this.#deps.clock.monotonicMs();
    this.#pace.opened(nowMs, this.#deps.frameIntervalMs?.() ?? 0);
    const dueMs = this.#dueMs(rank, nowMs);
    const work = { votes: [], overdueSinceMs: null, hasDissenters: false };
    const tx: PendingTx = { txId, rank, state: "WAITING", dueMs, failures: 0, ...work };
    this.#pending.set(txId, tx);
    this.#queue.push(tx);
    this.#arm(dueMs);
    return tx;
  }

  /**
   * At most half of the deadline, and a third for the watch's lag: a vote that only the last rank has is to count.
   * That is no bound, for what was put off queues behind newer transactions.
   */
  #dueMs(rank: number, nowMs: number, oldest?: PendingVote): number {
    const latestMs = (oldest?.sinceMs ?? nowMs) + this.#config.set.rules.deadlineMs / 2;
    return Math.min(nowMs + this.#pace.waitMs(rank), latestMs);
  }

  #arm(atMs: number): void {
    if (atMs >= this.#timerAtMs || this.#stopping.signal.aborted) return;
    this.#cancelTimer?.();
    this.#timerAtMs = atMs;
    const { clock } = this.#deps;
    this.#cancelTimer = clock.schedule(Math.max(0, atMs - clock.monotonicMs()), () => {
      this.#timerAtMs = Number.POSITIVE_INFINITY;
      this.#cancelTimer = null;
      this.#flush();
    });
  }

  #flush(): void {
    const now = this.#deps.clock.monotonicMs();
    this.#deps.metrics.pendingVotes.set({}, this.#votes);
    const lagMs = this.#pace.viewLag.ms(this.#deps.view.revision, now);
    this.#queue.backupDelayMs = Math.min(lagMs, this.#config.set.rules.deadlineMs / 3);
    this.#queue.backupsLeft = this.#pace.backupRoom - this.#underWay.backups;
    for (const underWay = this.#underWay; ; ) {
      const free = Math.max(this.#pace.room - underWay.transactions, this.#dissents.size);
      const room = Math.min(this.#options.batchMax, free);
      // The batch that ends flushes again.
      if (room <= 0 || underWay.batches >= this.#options.batchesInFlightMax) return;
      if (this.#dissents.size === 0 && underWay.batches > 0 && now < underWay.holdsUntilMs)
        return this.#arm(underWay.holdsUntilMs);
      const batch = this.#queue.take(now, room, (tx) => this.#accept(tx));
      if (batch.length === 0) break;
      underWay.holdsUntilMs = now + (batch.length < room ? this.#pace.holdMs : 0);
      const backups = batch.filter(({ rank }) => rank > 0).length;
      underWay.backups += backups;
      underWay.batches++;
      underWay.transactions += batch.length;
      void this.#run(batch).finally(() => {
        underWay.backups -= backups;
        underWay.batches--;
        underWay.transactions -= batch.length;
        this.#flush();
      });
    }
    const nextMs = this.#queue.nextMs();
    if (nextMs < Number.POSITIVE_INFINITY) this.#arm(Math.max(nextMs, now));
  }

  /** A transaction may wait in two places, and a place is stale when somebody else has recorded it. */
  #accept(tx: PendingTx): boolean {
    if (tx.state !== "WAITING") return false;
    tx.state = "COMMITTING";
    this.#dissents.delete(tx);
    return true;
  }

  async #run(batch: readonly PendingTx[]): Promise<void> {
    this.#deps.metrics.commitTransactions.observe({}, batch.length);
    let open = batch;
    try {
      // A lost race comes back with the fresh state, so a few turns settle it even when all nodes write at once.
      for (let turn = 0; open.length > 0 && turn < 8; turn++)
        open = await this.#commitOnce(open, turn > 0);
      this.#failingSinceMs = null;
      for (const tx of open) this.#retryLater(tx, "too many conflicts");
    } catch (error) {
      if (this.#stopping.signal.aborted) return;
      this.#failingSinceMs ??= this.#deps.clock.monotonicMs();
      this.#troubleAtMs = this.#deps.clock.monotonicMs();
      if (error instanceof StoreError && error.code === "TIMEOUT") this.#pace.timedOut();
      const retryable = error instanceof StoreError ? error.retryable : false;
      const fields = { error, transactions: open.length };
      if (retryable) this.#deps.logger.warn("commit failed, its result is unknown", fields);
      else this.#deps.logger.error("commit failed", fields);
      // Those that needed no commit are done. If the commit was applied, the watch or the next guard shows it.
      for (const tx of open) if (tx.state === "COMMITTING") this.#retryLater(tx, "commit failed");
    }
  }

  /** One round trip. @returns the transactions that must be decided again. */
  async #commitOnce(batch: readonly PendingTx[], hasLost: boolean): Promise<readonly PendingTx[]> {
    const { store, view, metrics, spans, clock } = this.#deps;
    const commits: TxCommit[] = [];
    const sent: Turn[] = [];
    const startMs = spans?.now() ?? 0;
    const bases = await Promise.all(batch.map((tx) => this.#base(tx)));
    const nowMs = clock.nowMs();
    for (const [i, tx] of batch.entries()) {
      const base = bases[i] as VersionedSnapshot;
      const spanned = spans?.turn(tx.votes, startMs, batch.length) ?? null;
      const entry = this.#decide(tx, base, nowMs, spanned);
      if (entry === null) continue;
      const { decision } = entry;
      spanned?.decided(decision, base.snapshot);
      if (decision.writes === null) {
        spanned?.ended("nothing_to_write");
        if (hasLost && tx.rank > 0) this.#pace.recordBackup("in vain");
        this.#finish(entry);
      } else {
        const seen = { bansSeen: view.revision, votesSeen: base.revision };
        commits.push({ version: base.version, writes: decision.writes, ...seen });
        sent.push(entry);
      }
    }
    if (commits.length === 0) return [];
    const [sentMs, { signal }] = [clock.monotonicMs(), this.#stopping];
    const committing = store.commit(commits, this.#config.epochVersion, { signal });
    this.#pace.viewLag.follow(committing, sentMs);
    const outcomes = await committing.catch((error: unknown) => {
      for (const { spanned } of sent) spanned?.ended("unknown");
      throw error;
    });
    this.#pace.committed(commits.length, clock.monotonicMs() - sentMs);
    const again: PendingTx[] = [];
    for (const [i, entry] of sent.entries()) {
      const outcome = outcomes[i] as CommitOutcome;
      if (outcome.kind === "committed") {
        if (entry.tx.rank > 0) this.#pace.recordBackup("needed");
        const writes = entry.decision.writes as TxWrites;
        view.adoptCommit(entry.base, writes, outcome.revision);
        entry.spanned?.ended("committed", outcome.revision);
        this.#effects(writes, entry.base);
        this.#finish(entry);
      } else {
        metrics.commitConflicts.inc({});
        entry.spanned?.ended("conflict");
        view.adopt(outcome.fresh);
        // A ban counts here once the watch has brought it and its evidence has been looked at: it may be forged.
        const unseen = [...outcome.bans.keys()].some((peer) => !view.bans.has(peer));
        if (unseen && outcome.fresh.version === entry.base.version)
          this.#retryLater(entry.tx, "a voter is banned in the store and not yet here");
        else again.push(entry.tx);
      }
    }
    return again;
  }

  /** @returns null when what is stored breaks the rules' own assumptions: that transaction waits, its batch goes on. */
  #decide(
    tx: PendingTx,
    base: VersionedSnapshot,
    nowMs: number,
    spanned: VoteTurn | null,
  ): Turn | null {
    const votes = [...tx.votes];
    const judged = tx.overdueSinceMs !== null;
    const storeTrouble = tx.overdueSinceMs !== null && this.#troubleAtMs >= tx.overdueSinceMs;
    const [cast, onStep] = [votes.map((p) => p.vote), spanned?.onStep];
    const input = { votes: cast, nowMs, deadlinePassed: judged, storeTrouble, onStep };
    try {
      const decision = decideTurn(base.snapshot, input, this.#config, this.#deps);
      return { tx, base, decision, votes, judged, spanned };
    } catch (error) {
      spanned?.ended("undecidable");
      this.#deps.logger.error("transaction can't be decided", { txId: tx.txId, error });
      this.#retryLater(tx, "undecidable");
      return null;
    }
  }

  #effects(writes: TxWrites, base: VersionedSnapshot): void {
    const { metrics, clock } = this.#deps;
    const committedAtMs = clock.monotonicMs();
    for (const ban of writes.bans) this.#deps.onBan(ban, committedAtMs);
    countWrites(metrics, writes, base.snapshot.status);
  }

  async #base({ txId, overdueSinceMs }: PendingTx): Promise<VersionedSnapshot> {
    // Out of view may mean dropped from view. A commit's guard notices that, but a deadline
    // judged on the empty snapshot would commit nothing, and so never be judged.
    const known = overdueSinceMs === null ? this.#deps.view.snapshot(txId) : null;
    return known ?? currentSnapshot(txId, this.#deps, { signal: this.#stopping.signal });
  }

  #finish({ tx, votes, decision, judged }: Turn): void {
    const { clock, metrics } = this.#deps;
    for (const [i, pending] of votes.entries()) {
      const outcome = decision.outcomes[i];
      if (outcome === undefined) continue;
      if (outcome.kind === "RECORDED")
        metrics.recordLatency.observe({}, (clock.monotonicMs() - pending.sinceMs) / 1_000);
      // This backup's turn came too early: the vote was being recorded by another.
      else if (outcome.kind === "DUPLICATE" && tx.rank > 0)
        this.#pace.othersMs.add(clock.monotonicMs() - pending.sinceMs);
      const kind = outcome.kind === "DUPLICATE" ? "RECORDED" : outcome.kind;
      if (kind !== "RECORDED") this.#deps.onRefused(pending.vote, kind);
      this.#settle(tx, pending, { kind });
    }
    if (judged && decision.outage && decision.writes !== null) {
      metrics.outages.inc({});
      this.#deps.logger.error("too many are absent at once, so no trustee is blamed", {
        txId: tx.txId,
        absent: decision.writes.record?.absent ?? [],
      });
    }
    if (judged) tx.overdueSinceMs = null;
    tx.hasDissenters = decision.more;
    tx.failures = 0;
    // What came in while the commit was under way has its own turn.
    if (hasWork(tx)) this.#wait(tx, this.#pace.waitMs(0));
    else this.#end(tx);
    this.#hurry(tx, tx.rank === 0 && tx.votes.length > 0 && this.#hasAllVotes(tx));
  }

  #retryLater(tx: PendingTx, why: string): void {
    const delayMs = backoffMs(++tx.failures, 25, 2_000);
    this.#deps.logger.debug("a commit waits for its next try", { txId: tx.txId, why, delayMs });
    this.#wait(tx, delayMs);
  }

  #wait(tx: PendingTx, delayMs: number): void {
    if (tx.state === "DONE") return;
    tx.state = "WAITING";
    tx.dueMs = this.#deps.clock.monotonicMs() + delayMs;
    // Retries have delays of their own, so they must not block a rank's queue: each goes by its own timer.
    const cancel = this.#deps.clock.schedule(delayMs, () => {
      this.#retries.delete(cancel);
      if (tx.state === "DONE") return;
      this.#queue.pushFirst(tx, this.#deps.clock.monotonicMs());
      this.#hurry(tx);
      this.#flush();
    });
    this.#retries.add(cancel);
  }

  #dropRecorded(tx: PendingTx, nowMs: number): void {
    for (const pending of tx.votes.splice(0))
      if (this.#isRecorded(pending.vote, pending.waiters.length > 0)) {
        if (tx.rank > 0) this.#pace.othersMs.add(nowMs - pending.sinceMs);
        this.#votes--;
        for (const waiter of pending.waiters) waiter({ kind: "RECORDED" });
      } else tx.votes.push(pending);
    if (!hasWork(tx)) this.#end(tx);
  }

  #settle(tx: PendingTx, pending: PendingVote, outcome: CastOutcome): void {
    const at = tx.votes.indexOf(pending);
    if (at < 0) return;
    tx.votes.splice(at, 1);
    this.#votes--;
    for (const waiter of pending.waiters) waiter(outcome);
  }

  #end(tx: PendingTx): void {
    if (tx.state === "DONE") return;
    tx.state = "DONE";
    this.#pending.delete(tx.txId);
    this.#dissents.delete(tx);
    if (this.#pending.size > 0) return;
    // Others have written what this node could not: nothing is failing any more.
    this.#failingSinceMs = null;
    this.#idle.tell();
  }
}
