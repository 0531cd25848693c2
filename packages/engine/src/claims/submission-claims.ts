import {
  type Charter,
  type ClaimDecision,
  type ClusterId,
  decideClaim,
  type Epoch,
  isArchived,
  recordKeyOf,
  type TxId,
  type TxRecord,
  type TxSnapshot,
  type TxStatus,
  type TxWrites,
  type Value,
  type Verify,
  votedUnder,
} from "@quorate/core";
import type {
  Chain,
  Clock,
  ClusterConfig,
  Logger,
  NewSubmission,
  OpenTransaction,
  SenderLease,
  Submission,
  SubmissionStore,
  TallyStore,
  TxCommit,
  VersionedSnapshot,
} from "@quorate/ports";
import { BarredIds } from "./barred-ids.ts";
import type { SubmitterMetrics } from "../telemetry/metrics.ts";
import { confirmAll } from "./confirm-all.ts";
import { currentSnapshot } from "../tally/current-snapshot.ts";
import { Job } from "../util/job.ts";
import type { Muted } from "../byzantine/muted.ts";
import { PaidRows } from "./paid-rows.ts";
import type { Problems } from "../util/problems.ts";
import { type Refusal, reportRefusedClaim, reportRefusedRow } from "./refused-claims.ts";
import type { SeenVotes } from "../byzantine/seen-votes.ts";
import type { SubmissionSpans } from "../telemetry/submission-spans.ts";
import { isTaken, TallyRepair } from "./tally-repair.ts";
import type { TallyView } from "../tally/tally-view.ts";
import type { TrustedCharters } from "../contract/trusted-charters.ts";

export interface ClaimsOptions {
  /** How long decided transactions gather into one claim, in ms. */
  readonly windowMs: number;
  readonly batchMax: number;
}

export interface ClaimsDependencies {
  readonly clusterId: ClusterId;
  readonly config: () => ClusterConfig;
  readonly charters: Pick<TrustedCharters, "counting" | "closedAt">;
  readonly verify: Verify;
  readonly store: TallyStore;
  readonly chain: Pick<Chain, "recordsOf">;
  readonly view: TallyView;
  readonly muted: Muted;
  readonly seen: SeenVotes;
  readonly submissions: SubmissionStore;
  readonly lease: SenderLease;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: SubmitterMetrics;
  readonly problems: Problems;
  /** New rows are in the queue. */
  readonly onQueued: (txIds: readonly TxId[]) => void;
  readonly spans?: SubmissionSpans | undefined;
}

/** A decided transaction that is open for dissent. */
interface Settling {
  /** When its charter's settle window ends, by the monotonic clock. Null after a refusal: news begin another. */
  readonly untilMs: number | null;
  /** When it is looked at: at once when everybody seems to have voted. */
  dueMs: number;
}

/** What is to be queued. */
interface Claimed {
  readonly txId: TxId;
  readonly value: Value;
  readonly revision: bigint;
  readonly epoch: Epoch;
}

/** How soon a transaction that can't be claimed now is looked at again, in ms. */
const AGAIN_MS = 60_000;
/** How soon a claim that could be neither queued nor removed is looked at again, in ms. */
const RETRY_MS = 5_000;
/** So many ended transactions are looked up in the database in one go. */
const ENDED_AT_ONCE = 1_000;

/**
 * Takes decided transactions: waits out the settle window, verifies the votes under one charter that counts,
 * writes the claim (status SUBMITTED, the write-once claim and decision), and queues it
 * in PostgreSQL, in this order. A crash in between is made good at the next start,
 * by queueing every SUBMITTED transaction again, which is harmless.
 *
 * The settle window is the charter's, timed by this process from when it saw the threshold: no record and no other node's
 * clock can shorten it (R5). Only the genuine votes of all trustees end it early.
 */
export class SubmissionClaims {
  readonly #options: ClaimsOptions;
  readonly #deps: ClaimsDependencies;
  readonly #repair: TallyRepair;
  readonly #barred: BarredIds;
  readonly #paid: PaidRows;
  readonly #due = new Map<TxId, Settling>();
  /** SUBMITTED by an earlier run or another process: to be verified and queued. */
  readonly #recover = new Set<TxId>();
  /** To be recovered later, and when, by the monotonic clock. */
  readonly #postponed = new Map<TxId, number>();
  /** Ended, as etcd says, and not by this process: what the database has never heard of was ended by nobody. */
  readonly #ended = new Set<TxId>();
  readonly #queued = new Set<TxId>();
  /** Not in view, which is bounded: to be read. */
  readonly #unknown = new Set<TxId>();
  readonly #job: Job;
  /** Of the repairs in this round. They are thrown at its end, so that they hold up no claim. */
  #failures: unknown[] = [];

  constructor(options: ClaimsOptions, dependencies: ClaimsDependencies) {
    this.#options = options;
    this.#deps = dependencies;
    this.#repair = new TallyRepair(dependencies);
    this.#barred = new BarredIds(dependencies);
    this.#paid = new PaidRows(dependencies);
    this.#job = new Job(
      {
        name: "claiming decided results",
        everyMs: () => this.#untilDueMs(),
        work: (running) => this.#claimAll(running),
      },
      dependencies,
    );
  }

  onView(touched: Iterable<TxId>): void {
    for (const txId of touched) this.#refreshStatus(txId);
    this.#job.wake();
  }

  /** What was listed from the store itself: more than a view holds. */
  onListed(open: Iterable<OpenTransaction>): void {
    for (const { txId, status, record } of open) this.#consider(txId, status, record);
    this.#job.wake();
  }

  #refreshStatus(txId: TxId): void {
    const { view } = this.#deps;
    const status = view.status(txId);
    if (status === null) this.#unknown.add(txId);
    else this.#consider(txId, status, view.record(txId));
  }

  #consider(txId: TxId, status: TxStatus | null, record: TxRecord | null): void {
    const { clock } = this.#deps;
    if (status === "SUBMITTED") {
      this.#due.delete(txId);
      if (!this.#queued.has(txId)) this.#recover.add(txId);
      return;
    }
    if (status !== "THRESHOLD_REACHED") {
      this.#due.delete(txId);
      // Forgotten when the stream tells what `#confirm` wrote.
      if (status === "CONFIRMED" && !this.#queued.delete(txId)) this.#ended.add(txId);
      return;
    }
    const now = clock.monotonicMs();
    const { set, sets } = this.#deps.config();
    const { rules } = (record === null ? undefined : sets.get(record.epoch)) ?? set;
    const untilMs = this.#due.get(txId)?.untilMs ?? now + rules.settleMs;
    this.#due.set(txId, { untilMs, dueMs: record?.unanimous === true ? now : untilMs });
  }

  /** Runs until aborted. Failures of a store are waited out. */
  run(options: { readonly signal: AbortSignal }): Promise<void> {
    return this.#job.run(options);
  }

  async #claimAll(options: { readonly signal: AbortSignal }): Promise<void> {
    // A moment for more of them to meet in one commit.
    await this.#deps.clock.sleep(this.#options.windowMs, options);
    this.#failures = [];
    await this.#readUnknown(options);
    await this.#reviewEnded(options);
    await this.#recoverOnce(options);
    await this.#claimOnce(options);
    if (this.#failures.length > 0) throw this.#failures[0];
  }

  /** Null when none waits. */
  #untilDueMs(): number | null {
    if (this.#due.size + this.#postponed.size === 0) return null;
    let nextMs = Number.POSITIVE_INFINITY;
    for (const { dueMs } of this.#due.values()) nextMs = Math.min(nextMs, dueMs);
    for (const dueMs of this.#postponed.values()) nextMs = Math.min(nextMs, dueMs);
    return Math.max(0, nextMs - this.#deps.clock.monotonicMs());
  }

  async #claimOnce(options: { readonly signal: AbortSignal }): Promise<void> {
    const { clock, store, view, spans } = this.#deps;
    const now = clock.monotonicMs();
    const ready = await this.#ready(now, options);
    if (ready.length === 0) return;
    const turns: { txId: TxId; base: VersionedSnapshot; writes: TxWrites; value: Value }[] = [];
    for (const seen of await this.#bases(ready, options)) {
      if (!this.#isSettled(seen.snapshot, now)) continue;
      const { base, claim } = await this.#decide(seen, options);
      const { txId } = base.snapshot;
      if (claim.kind === "claim")
        turns.push({ txId, base, writes: claim.writes, value: claim.value });
      else {
        if (claim.kind === "unbacked" || claim.kind === "dissent")
          spans?.locked(txId, now, claim.kind);
        this.#refuse(txId, claim);
        if ((view.snapshot(txId)?.version ?? 0n) > base.version) this.#refreshStatus(txId);
        await this.#redress(base, claim, options).catch((error) => this.#failures.push(error));
      }
    }
    const commits: TxCommit[] = turns.map(({ base, writes }) => ({
      version: base.version,
      writes,
      // With this status nobody has decided it: a decision that stands there would keep it from being claimed for ever.
      removes: base.snapshot.decision !== null,
    }));
    const outcomes =
      commits.length === 0
        ? []
        : await store
            .commit(commits, this.#deps.config().epochVersion, options)
            .catch((error: unknown) => {
              for (const { txId } of turns) spans?.locked(txId, now, "unknown");
              throw error;
            });
    const claimed: Claimed[] = [];
    for (const [i, turn] of turns.entries()) {
      const outcome = outcomes[i];
      spans?.locked(turn.txId, now, outcome?.kind === "committed" ? "claimed" : "conflict");
      if (outcome?.kind === "committed") {
        view.adoptCommit(turn.base, turn.writes, outcome.revision);
        this.#due.delete(turn.txId);
        this.#recover.add(turn.txId);
        const epoch = turn.base.snapshot.record?.epoch ?? this.#deps.config().set.epoch;
        claimed.push({ txId: turn.txId, value: turn.value, revision: outcome.revision, epoch });
        this.#deps.metrics.claims.inc({ outcome: "claim" });
      } else if (outcome !== undefined) {
        this.#deps.metrics.claims.inc({ outcome: "overtaken" });
        view.adopt(outcome.fresh);
        this.#refreshStatus(turn.txId);
      }
    }
    await this.#queue(claimed, options);
  }

  /** What is due, without what the database calls aborted: that is looked at again later. */
  async #ready(now: number, options: { readonly signal: AbortSignal }): Promise<readonly TxId[]> {
    const due = [...this.#due].flatMap(([txId, { dueMs }]) => (dueMs <= now ? [txId] : []));
    const some = due.slice(0, this.#options.batchMax);
    const aborted = await this.#barred.among(some, (txId) => this.#due.has(txId), options);
    for (const txId of aborted) {
      const settling = this.#due.get(txId);
      if (settling !== undefined) settling.dueMs = now + AGAIN_MS;
    }
    return some.filter((txId) => !aborted.has(txId));
  }

  /** What is refused goes on in another way, if there is one. */
  async #redress(
    base: VersionedSnapshot,
    { kind }: Refusal,
    options: { readonly signal: AbortSignal },
  ): Promise<void> {
    const { config, charters } = this.#deps;
    const { snapshot } = base;
    if (kind !== "unbacked" && kind !== "expired") return;
    const said = await this.#repair.votesSay(snapshot, options);
    const named = config().sets.get(snapshot.record?.epoch ?? config().set.epoch);
    // Under the charter that it names nobody can be paid any more, and under no other are there votes.
    const isOver = named !== undefined && charters.closedAt(named.epoch) !== null;
    const hasVotes = said.backing.kind !== "unbacked" || said.backing.validVotes > 0;
    const isMisfiled = hasVotes && said.charter.epoch !== named?.epoch;
    if (isOver && !hasVotes) await this.#repair.expire(base, named, options);
    else if (kind === "unbacked" || (isMisfiled && !this.#repair.isAhead(snapshot)))
      await this.#repair.putRight(base, said, options);
  }

  /** Whether nobody can vote against it any more: the window has passed, or all trustees have voted for it. */
  #isSettled(snapshot: TxSnapshot, now: number): boolean {
    const settling = this.#due.get(snapshot.txId);
    if (settling === undefined || settling.untilMs === null || settling.untilMs <= now) return true;
    const charter = this.#charterOf(snapshot);
    const value = snapshot.record?.value ?? null;
    if (charter === null || value === null) return true;
    const everybody = { ...charter, threshold: charter.trustees.length };
    if (votedUnder(snapshot, value, [everybody], this.#deps.verify) !== null) return true;
    settling.dueMs = settling.untilMs;
    return false;
  }

  /** From the view, for speed; but what refuses a claim is said only of what the store itself holds. */
  async #decide(
    seen: VersionedSnapshot,
    options: { readonly signal: AbortSignal },
  ): Promise<{ readonly base: VersionedSnapshot; readonly claim: ClaimDecision | Refusal }> {
    const { store, view, verify, muted } = this.#deps;
    const decide = (
      base: VersionedSnapshot,
    ): { readonly base: VersionedSnapshot; readonly claim: ClaimDecision | Refusal } => {
      const charter = this.#charterOf(base.snapshot);
      if (charter === null) return { base, claim: { kind: "expired" } };
      return { base, claim: decideClaim(muted.sift(base.snapshot, charter), charter, verify) };
    };
    const first = decide(seen);
    if (first.claim.kind === "claim" || first.claim.kind === "not-ready") return first;
    const fresh = await store.read(seen.snapshot.txId, options);
    view.adopt(fresh);
    return decide(fresh);
  }

  async #readUnknown(options: { readonly signal: AbortSignal }): Promise<void> {
    while (this.#unknown.size > 0) {
      const some = firstOf(this.#unknown, this.#options.batchMax);
      const reads = await Promise.all(some.map((txId) => this.#deps.store.read(txId, options)));
      for (const { snapshot } of reads) {
        this.#unknown.delete(snapshot.txId);
        if (snapshot.status === null && snapshot.decision !== null) this.#ended.add(snapshot.txId);
        else this.#consider(snapshot.txId, snapshot.status, snapshot.record);
      }
    }
  }

  async #reviewEnded(options: { readonly signal: AbortSignal }): Promise<void> {
    const some = firstOf(this.#ended, ENDED_AT_ONCE);
    if (some.length === 0) return;
    const known = await this.#deps.submissions.knownAmong(some, options);
    for (const txId of some) {
      this.#ended.delete(txId);
      if (!known.has(txId)) this.#recover.add(txId);
    }
    // A new leader finds a week of them: claims go in between.
    if (this.#ended.size > 0) this.#job.wake();
  }

  #refuse(txId: TxId, claim: Refusal): void {
    // These stay due: a repair may fail, and the charter before may turn out to count.
    if (claim.kind === "expired" || claim.kind === "unbacked")
      this.#due.set(txId, { untilMs: null, dueMs: this.#deps.clock.monotonicMs() + AGAIN_MS });
    else this.#due.delete(txId);
    reportRefusedClaim(txId, claim, this.#deps);
  }

  /**
   * Queues what is claimed in etcd and perhaps not in PostgreSQL. Verifies the votes again: neither status nor claim prove
   * anything. Dissent after the claim changes nothing (R5), but t votes under one charter must stand behind the value.
   */
  async #recoverOnce(options: { readonly signal: AbortSignal }): Promise<void> {
    const { store, view, clock } = this.#deps;
    for (const [txId, dueMs] of this.#postponed) {
      if (dueMs > clock.monotonicMs()) continue;
      this.#postponed.delete(txId);
      this.#recover.add(txId);
    }
    while (this.#recover.size > 0) {
      const some = firstOf(this.#recover, this.#options.batchMax);
      const rows: Claimed[] = [];
      for (const seen of await this.#bases(some, options)) {
        const { txId } = seen.snapshot;
        let claimed = this.#claimedIn(seen);
        if (claimed === null) {
          const fresh = await store.read(txId, options);
          view.adopt(fresh);
          claimed = this.#claimedIn(fresh);
          if (claimed === null) {
            this.#recover.delete(txId);
            const isDone = await this.#removeForged(fresh, options).catch(
              (error) => void this.#failures.push(error),
            );
            if (isDone !== true) this.#postponed.set(txId, clock.monotonicMs() + RETRY_MS);
          }
        }
        if (claimed !== null) rows.push(claimed);
      }
      await this.#queue(rows, options);
    }
  }

  #claimedIn({ snapshot, version }: VersionedSnapshot): Claimed | null {
    const { txId, claim } = snapshot;
    if (claim === null || !isTaken(snapshot)) return null;
    // Also under an older one: it may be paid, and the database be restored to before that.
    const charters = [...this.#repair.open(), ...this.#deps.config().sets.values()];
    const charter = votedUnder(snapshot, claim, charters, this.#deps.verify);
    return charter && { txId, value: claim, revision: version, epoch: charter.epoch };
  }

  /** Removes a claim or decision that neither votes nor the database back. @returns false when it is to be tried again */
  async #removeForged(
    fresh: VersionedSnapshot,
    options: { readonly signal: AbortSignal },
  ): Promise<boolean> {
    const { snapshot } = fresh;
    const { txId, claim, status } = snapshot;
    if (!isTaken(snapshot)) return true;
    // Votes are purged only of what is settled: a claim without votes that is not confirmed was forged.
    if (claim !== null && status === "CONFIRMED" && isArchived(snapshot)) return true;
    if ((await this.#deps.submissions.knownAmong([txId], options)).has(txId)) return true;
    if (this.#repair.isAhead(snapshot)) return false;
    reportRefusedClaim(txId, { kind: "unbacked", validVotes: 0, needed: 0 }, this.#deps);
    return this.#repair.putRight(fresh, await this.#repair.votesSay(snapshot, options), options);
  }

  async #queue(
    claimed: readonly Claimed[],
    options: { readonly signal: AbortSignal },
  ): Promise<void> {
    if (claimed.length === 0) return;
    const { submissions, lease, clusterId } = this.#deps;
    const rows: NewSubmission[] = claimed.map(({ txId, value, revision, epoch }) => ({
      txId,
      key: recordKeyOf(clusterId, txId),
      value,
      epoch,
      decisionRevision: revision,
    }));
    const outcomes = await submissions.enqueue(rows, lease, options);
    const finalBefore: Submission[] = [];
    for (const [i, outcome] of outcomes.entries()) {
      const row = rows[i];
      if (row === undefined) continue;
      this.#recover.delete(row.txId);
      this.#queued.add(row.txId);
      reportRefusedRow(row, outcome, this.#deps);
      const done =
        outcome.kind === "archived"
          ? outcome.storedValue === row.value
          : outcome.kind === "exists" && outcome.state === "FINALIZED";
      const found = done ? await submissions.get(row.txId, options) : null;
      if (found !== null) finalBefore.push(found);
    }
    // etcd has forgotten what the database knows to be final (an older snapshot was restored): told again.
    this.#paid.note(finalBefore);
    this.#deps.onQueued(rows.map((r) => r.txId));
  }

  /** Writes CONFIRMED to etcd for what is final in PostgreSQL and in the contract. Idempotent. @returns how many were confirmed. */
  async confirmOnce(options: { readonly signal: AbortSignal }): Promise<number> {
    this.#paid.note(await this.#deps.submissions.unconfirmed(this.#options.batchMax, options));
    return confirmAll(await this.#paid.take(options), this.#queued, this.#deps, options);
  }

  /** The charter that it was opened under, if that still counts. */
  #charterOf({ record }: TxSnapshot): Charter | null {
    const { config, charters } = this.#deps;
    const epoch = record?.epoch ?? config().set.epoch;
    return charters.counting().find((charter) => charter.epoch === epoch) ?? null;
  }

  #bases(
    txIds: readonly TxId[],
    options: { readonly signal: AbortSignal },
  ): Promise<readonly VersionedSnapshot[]> {
    return Promise.all(txIds.map((txId) => currentSnapshot(txId, this.#deps, options)));
  }
}

function firstOf<T>(items: Iterable<T>, count: number): readonly T[] {
  const first: T[] = [];
  for (const item of items) {
    if (first.length === count) break;
    first.push(item);
  }
  return first;
}
