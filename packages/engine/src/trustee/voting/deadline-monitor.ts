import {
  type Charter,
  type Epoch,
  hasClock,
  type NodeId,
  type TxId,
  type TxRecord,
} from "@quorate/core";
import type { TallyReader } from "@quorate/ports";
import { eachAlone, News } from "@quorate/runtime";
import type { NodeUses } from "../uses.ts";
import type { Muted } from "../../shared/evidence/muted.ts";
import { rendezvousRank } from "./rendezvous.ts";

export interface DeadlineOptions {
  readonly nodeId: NodeId;
  /** How long each further rank waits for the owner to judge, in ms. */
  readonly staggerMs: number;
  /** How often the list of open transactions is looked through, in ms. */
  readonly intervalMs: number;
}

const TASK = "judging deadlines";

export interface DeadlineDependencies extends NodeUses<"clock" | "problems" | "verify" | "view"> {
  readonly sets: () => ReadonlyMap<Epoch, Charter>;
  readonly store: TallyReader;
  readonly muted?: Muted | undefined;
  readonly pipeline: { judgeDeadline(txId: TxId, sinceMs: number): void };
}

interface OpenTransaction {
  /** Since when this node has seen its clock run, by its monotonic clock. */
  readonly sinceMs: number;
  /** When it is to be judged, or judged once more, by the same clock. */
  dueMs: number;
  readonly epoch: Epoch;
}

/** What was judged and is still open after so long is judged once more, in ms: no state may have every sweep ask again. */
const REJUDGE_MS = 5_000;
/** Transactions that are read between two sweeps: deadlines that run must not wait for many. */
const READS_PER_SWEEP = 64;

/**
 * Has silence judged when a transaction's deadline passes. The deadline runs from when this node has itself verified
 * enough votes (`hasClock`), so no trustee can end an id, or choose who is late, by voting early. No record and no wall
 * clock can shorten it. A node that starts counts from its start. The transaction's owner
 * does it, the others after it in order of rank; the record's `absent` field,
 * written once under the status guard, makes it happen once.
 */
export class DeadlineMonitor {
  readonly #options: DeadlineOptions;
  readonly #deps: DeadlineDependencies;
  /** Deadlines of open transactions: kept here, for the view may drop a transaction. */
  readonly #open = new Map<TxId, OpenTransaction>();
  /** In view only in part: the store must say whether their clocks run. */
  readonly #unread = new Set<TxId>();
  readonly #news = new News();

  constructor(options: DeadlineOptions, dependencies: DeadlineDependencies) {
    this.#options = options;
    this.#deps = dependencies;
  }

  get openTransactions(): number {
    return this.#open.size;
  }

  isOpen(txId: TxId): boolean {
    return this.#open.has(txId);
  }

  /** Epochs of the transactions that are open, lone ones too: their trustees still have a say. */
  openEpochs(): ReadonlySet<Epoch> {
    const { view } = this.#deps;
    const collecting = view.withStatus("COLLECTING").flatMap((txId) => view.record(txId) ?? []);
    return new Set([...this.#open.values(), ...collecting].map(({ epoch }) => epoch));
  }

  onView(touched: Iterable<TxId>): void {
    const { view } = this.#deps;
    for (const txId of touched) {
      // A transaction that was dropped from view comes back without its record when somebody votes on it: its deadline stands.
      const isOpen =
        view.record(txId) === null ? view.status(txId) !== null : this.#needsJudging(txId);
      if (!isOpen) this.#open.delete(txId);
      else if (!this.#open.has(txId)) this.#startClock(txId);
    }
    if (!this.#isIdle()) this.#news.tell();
  }

  #isIdle(): boolean {
    return this.#open.size === 0 && this.#unread.size === 0;
  }

  #startClock(txId: TxId): void {
    const { view, sets, verify, clock, muted } = this.#deps;
    const snapshot = view.snapshot(txId)?.snapshot;
    if (snapshot === undefined) return void this.#unread.add(txId);
    if (snapshot.record === null) return;
    // The record may be forged. Votes name their charter themselves.
    const named = Array.from(snapshot.votes.values(), ({ vote }) => vote.epoch);
    const charter = [...new Set([snapshot.record.epoch, ...named])]
      .flatMap((epoch) => sets().get(epoch) ?? [])
      .find((one) => hasClock(muted?.sift(snapshot, one) ?? snapshot, one, verify));
    if (charter === undefined) return;
    const sinceMs = clock.monotonicMs();
    const dueMs = sinceMs + charter.rules.deadlineMs;
    this.#open.set(txId, { sinceMs, dueMs, epoch: charter.epoch });
  }

  async #readUnread(options: { readonly signal: AbortSignal }): Promise<void> {
    const { store, view } = this.#deps;
    await eachAlone([...this.#unread].slice(0, READS_PER_SWEEP), async (txId) => {
      if ((view.snapshot(txId)?.version ?? 0n) === 0n) view.adopt(await store.read(txId, options));
      this.#unread.delete(txId);
      this.onView([txId]);
    });
  }

  async run(options: { readonly signal: AbortSignal }): Promise<void> {
    const { clock, problems } = this.#deps;
    while (!options.signal.aborted) {
      try {
        if (this.#isIdle()) await this.#news.next(options);
        await clock.sleep(this.#options.intervalMs, options);
        this.#sweep();
        await this.#readUnread(options);
        problems.advise(TASK, null);
      } catch (error) {
        if (options.signal.aborted) return;
        problems.advise(TASK, error);
      }
    }
  }

  #sweep(): void {
    const { view, pipeline, clock } = this.#deps;
    const nowMs = clock.monotonicMs();
    const live = [...view.presence.values()].map((p) => p.nodeId).sort();
    for (const [txId, open] of this.#open) {
      // A rank costs hashes, and most open transactions are not due.
      if (nowMs < open.dueMs) continue;
      const rank = rendezvousRank(txId, this.#options.nodeId, live);
      if (nowMs < open.dueMs + rank * this.#options.staggerMs) continue;
      // The pipeline reads what the view has dropped; it comes back into view by that, and is then known to be judged.
      if (view.record(txId) === null || this.#needsJudging(txId)) {
        open.dueMs = nowMs + REJUDGE_MS;
        pipeline.judgeDeadline(txId, open.sinceMs);
      } else this.#open.delete(txId);
    }
  }

  #needsJudging(txId: TxId): boolean {
    const { view } = this.#deps;
    const record = view.record(txId);
    const status = view.status(txId);
    if (record === null || status === null || status === "ABORTED_BYZANTINE") return false;
    // Of what is archived the votes are gone: everybody would look silent.
    if (view.isArchived(txId)) return false;
    // Nothing is decided before somebody has voted.
    if (view.snapshot(txId)?.snapshot.votes.size === 0) return false;
    // Also when silence was judged before and the threshold was lost since: nothing else would end it.
    if (status === "COLLECTING") return true;
    const set = this.#deps.sets().get(record.epoch);
    // So old an epoch's set is gone, and with it who was expected.
    if (set === undefined) return false;
    // Not read in full since this node started: an equivocation that was recorded by itself is not known here yet.
    if (
      status === "THRESHOLD_REACHED" &&
      (view.snapshot(txId) === null || this.#isForbidden(txId, record, set))
    )
      return true;
    if (record.absent !== null) return false;
    const votes = view.votes(txId);
    return set.trustees.some(({ nodeId, peerId }) => !view.bans.has(peerId) && !votes.has(nodeId));
  }

  /** Whether dissent or equivocations that were written past the rules may keep the submitter from claiming it: only a decision ends it then. */
  #isForbidden(txId: TxId, { value }: TxRecord, { rules, threshold, byNodeId }: Charter): boolean {
    const { view } = this.#deps;
    let isDisputed = false;
    for (const [nodeId, { vote }] of view.votes(txId))
      isDisputed ||= vote.value !== value && byNodeId.has(nodeId);
    if (!isDisputed && view.violations(txId).size === 0) return false;
    const guilty = new Set(
      [...view.violations(txId)].flatMap(([node, types]) =>
        types.has("DOUBLE_VOTING") ? [node] : [],
      ),
    );
    if (guilty.size === 0 && !isDisputed) return false;
    if (rules.policy === "strict-abort") return true;
    const backing = [...view.votes(txId).values()].filter(
      ({ vote }) => vote.value === value && !guilty.has(vote.nodeId),
    );
    return backing.length < threshold;
  }
}
