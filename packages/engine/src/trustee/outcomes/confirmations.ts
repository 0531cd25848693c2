import {
  type Charters,
  LIMITS,
  LogPace,
  type TxId,
  type TxSnapshot,
  type TxStatus,
  type Value,
  votedUnder,
  withClaim,
} from "@quorate/core";
import type { BlockRef, Chain, FinalityMode, TallyFeed } from "@quorate/ports";
import { Job, News } from "@quorate/runtime";
import type { NodeUses } from "../uses.ts";
import { currentSnapshot } from "../../shared/tally/current-snapshot.ts";
import { forgetOldest } from "../../shared/util/lru.ts";
import type { FinalEvents } from "./final-events.ts";
import { RecentRecords } from "../../shared/contract/recent-records.ts";
import { MissedRecords } from "./missed-records.ts";

export interface ConfirmationOptions {
  readonly finality: FinalityMode;
  /** Endpoints that are configured. The word of one alone counts only for what t trustees voted. */
  readonly endpoints: number;
}

/** Reported apart from its job, which also succeeds whenever no read is due. */
const READING = "reading what the contract holds";

export interface ConfirmationDependencies
  extends NodeUses<"clock" | "logger" | "problems" | "verify" | "view" | "metrics"> {
  readonly chain: Pick<Chain, "finalizedHead" | "blockAt" | "recordsOf" | "receipt">;
  readonly store: Pick<TallyFeed, "read">;
  readonly charters: () => Charters;
  /** Without them, and for any id that they do not name, the contract's records are read. */
  readonly events?: FinalEvents | undefined;
  /** Whether t trustees have signed that the transaction is aborted. */
  readonly isAborted: (txId: TxId) => boolean;
  /** Called with transactions that the contract holds at a final block. */
  readonly onConfirmed: (txIds: ReadonlySet<TxId>, block: bigint) => void;
}

/** How a transaction stands, by what this node has seen for itself. */
export interface Standing {
  readonly status: TxStatus | null;
  /**
   * Nobody can change it any more: two endpoints agree that the contract holds the value, or enough trustees have signed the
   * abort.
   */
  readonly final: boolean;
  /** What the contract holds for it, as this node has read it there; null while it has not. */
  readonly value: Value | null;
}

/** Of an id that this node has seen neither in the contract nor with a signed abort. */
export function unverifiedStanding(
  snapshot: Pick<TxSnapshot, "txId" | "status" | "claim">,
): Standing {
  const { status } = withClaim(snapshot);
  return { status: status === "CONFIRMED" ? "SUBMITTED" : status, final: false, value: null };
}

/** News of a confirmation is checked at once, but no more often than this: etcd's may be forged. */
const NEWS_MS = 250;
const WAIT_MS_MIN = 1_000;
const WAIT_MS_MAX = 15_000;
/** With more ids awaited than this, and no client waiting, the contract is read less often. */
const BUSY_IDS = 100;
const BUSY_WAIT_MS = 3_000;
/** The pause after a full page of confirmed values was read again. */
const AGAIN_MS = 5_000;
/** How long the contract may lack what etcd calls confirmed, in ms: this node's endpoints may be behind. */
const MISSING_MS = 60_000;
/** Ethereum's final block is at most so far below a recent one, and most endpoints have its state: what it holds is final at once. */
const NEAR = 80n;

/**
 * What the contract holds, as this node has read it at a final block. That etcd says CONFIRMED is a reason to look, and no
 * more: whoever writes there could say so of anything. With two endpoints two must agree. With one it must say what t trustees
 * voted, and goes on saying so: it is asked again and again, and nothing is final.
 */
export class Confirmations {
  /** How many ids etcd has called confirmed for a minute, while the contract lacks them. */
  missing = 0;
  readonly #options: ConfirmationOptions;
  readonly #deps: ConfirmationDependencies;
  /** Oldest first. */
  readonly #confirmed = new Map<TxId, Value>();
  /** Submitted, and not seen in the contract; oldest first. */
  readonly #awaited = new Set<TxId>();
  /** Confirmed by etcd's word, and not in the contract: since when that is known, by the monotonic clock. */
  readonly #missing = new Map<TxId, number>();
  readonly #pace = new LogPace();
  readonly #records: RecentRecords;
  readonly #missed: MissedRecords;
  readonly #looked = new News();
  #isReading = false;
  readonly #job: Job;
  /** When the contract is read next, by the monotonic clock, and after how long once more. */
  #dueMs = 0;
  #waitMs = WAIT_MS_MIN;
  #readAgainMs = 0;
  #readAllMs = 0;
  /** When news may next bring a read forward. */
  #newsDueMs = Number.NEGATIVE_INFINITY;
  #hasNews = false;
  #hasNewHead = false;

  constructor(options: ConfirmationOptions, dependencies: ConfirmationDependencies) {
    this.#options = options;
    this.#deps = dependencies;
    const { clock, chain } = dependencies;
    this.#records = new RecentRecords(chain, NEAR);
    this.#missed = new MissedRecords(dependencies);
    this.#job = new Job(
      {
        name: "confirming results",
        everyMs: () => (this.#isIdle() ? null : Math.max(0, this.#dueMs - clock.monotonicMs())),
        work: (call) => this.#readWhenDue(call),
      },
      dependencies,
    );
  }

  /** How the transaction stands. What the contract holds or enough trustees have signed counts, whatever etcd says. */
  standingOf(snapshot: Pick<TxSnapshot, "txId" | "status" | "claim">): Standing {
    const { txId } = snapshot;
    const value = this.#confirmed.get(txId);
    if (value !== undefined)
      return { status: "CONFIRMED", final: this.#options.endpoints > 1, value };
    if (this.#deps.isAborted(txId))
      return { status: "ABORTED_BYZANTINE", final: true, value: null };
    return unverifiedStanding(snapshot);
  }

  /** Tells that the view moved. */
  onView(touched: Iterable<TxId>): void {
    const { view } = this.#deps;
    for (const txId of touched) {
      const status = view.status(txId);
      if (status === "SUBMITTED" || status === "CONFIRMED") this.#await(txId);
      if (status === "CONFIRMED" && this.#awaited.has(txId)) this.#noteNews();
    }
  }

  /** Tells of a new block. It is the only news where no submitter writes CONFIRMED. */
  onHead(): void {
    if (this.#awaited.size === 0) return;
    this.#hasNewHead = true;
    this.#noteNews();
  }

  #noteNews(): void {
    this.#hasNews = true;
    if (this.#newsDueMs >= this.#dueMs) return;
    this.#dueMs = this.#newsDueMs;
    this.#job.wake();
  }

  /** Looks at the contract soon, and resolves when that is done, or when the signal aborts. */
  async look(txId: TxId, { signal }: { readonly signal: AbortSignal }): Promise<void> {
    if (this.#confirmed.has(txId)) return;
    // A read that is under way may have chosen its ids already.
    const missesRead = this.#isReading && !this.#awaited.has(txId);
    const read = this.#looked.next({ signal });
    this.#await(txId);
    await read;
    if (missesRead && !this.#confirmed.has(txId)) await this.#looked.next({ signal });
  }

  run(options: { readonly signal: AbortSignal }): Promise<void> {
    return this.#job.run(options);
  }

  #isIdle(): boolean {
    const isSure = this.#options.endpoints > 1 || this.#confirmed.size === 0;
    return this.#awaited.size === 0 && isSure;
  }

  #await(txId: TxId): void {
    if (this.#confirmed.has(txId)) return;
    this.#awaited.add(txId);
    forgetOldest(this.#awaited);
    this.#waitMs = WAIT_MS_MIN;
    // Not at once: what comes together is read together.
    const dueMs = this.#deps.clock.monotonicMs() + (this.#isBusy() ? BUSY_WAIT_MS : WAIT_MS_MIN);
    if (dueMs < this.#dueMs || this.#awaited.size === 1) this.#job.wake();
    this.#dueMs = Math.min(this.#dueMs, dueMs);
  }

  #isBusy(): boolean {
    return this.#awaited.size > BUSY_IDS && !this.#looked.isAwaited;
  }

  /** Most of what is only SUBMITTED is not final yet. A busy node asks for it seldom. */
  #dueIds(): TxId[] {
    const { view, clock } = this.#deps;
    if (this.#isBusy() && clock.monotonicMs() < this.#readAllMs)
      return [...this.#awaited].filter((txId) => view.status(txId) !== "SUBMITTED");
    this.#readAllMs = clock.monotonicMs() + WAIT_MS_MAX;
    return [...this.#awaited];
  }

  async #readWhenDue({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const { clock, problems } = this.#deps;
    if (this.#isIdle()) return problems.advise(READING, null);
    if (clock.monotonicMs() < this.#dueMs) return;
    this.#dueMs = clock.monotonicMs() + Math.max(this.#waitMs, this.#isBusy() ? BUSY_WAIT_MS : 0);
    this.#waitMs = Math.min(2 * this.#waitMs, WAIT_MS_MAX);
    if (this.#hasNews)
      this.#newsDueMs = clock.monotonicMs() + (this.#isBusy() ? BUSY_WAIT_MS : NEWS_MS);
    this.#hasNews = false;
    this.#isReading = true;
    try {
      await this.#read(signal);
      problems.advise(READING, null);
    } catch (error) {
      if (!signal.aborted) problems.advise(READING, error);
    } finally {
      this.#isReading = false;
      this.#looked.tell();
    }
  }

  async #read(signal: AbortSignal): Promise<void> {
    const { chain, clock, metrics, events } = this.#deps;
    const options = { signal, agreed: true };
    for (const txId of this.#missing.keys())
      if (!this.#awaited.has(txId)) this.#missing.delete(txId);
    // Only a look at the contract may raise the count.
    this.missing = Math.min(this.missing, this.#missing.size);
    metrics.confirmationsMissing.set({}, this.missing);
    // A read of many pages takes long, and shows the contract as it was at the start.
    const startedMs = clock.monotonicMs();
    const final = await chain.finalizedHead(this.#options.finality, options);
    if (final === null) return;
    const isDue = this.#looked.isAwaited || clock.monotonicMs() >= this.#readAgainMs;
    if (this.#options.endpoints < 2 && isDue) await this.#readAgain(final, signal);
    const due = this.#dueIds();
    if (due.length > 0) await events?.followTo(final.number, { signal });
    const others = this.#hasNewHead ? [...this.#awaited.difference(new Set(due))] : [];
    this.#hasNewHead = false;
    for (const page of pagesOf(due)) await this.#readPage(page, final, signal);
    // Results are delivered oldest first, so the newer ones are hardly final either.
    for (const page of pagesOf(others))
      if ((await this.#readPage(page, final, signal)) === 0) break;
    metrics.confirmationsWait.set({}, this.#awaited.size);
    this.#reportMissing(startedMs);
  }

  /** @returns how many of these it has confirmed */
  async #readPage(txIds: readonly TxId[], final: BlockRef, signal: AbortSignal): Promise<number> {
    const { events, onConfirmed } = this.#deps;
    const shown = new Map<TxId, Value>();
    for (const txId of txIds) {
      const value = events?.take(txId);
      if (value === undefined) continue;
      shown.set(txId, value);
      this.#missing.delete(txId);
    }
    const others = txIds.filter((txId) => !shown.has(txId));
    for (const [txId, value] of await this.#readRecords(others, final, signal))
      shown.set(txId, value);
    const found = await this.#confirm(shown, signal);
    if (found.size > 0) onConfirmed(found, final.number);
    return found.size;
  }

  /** @returns the values that are final */
  async #readRecords(
    txIds: readonly TxId[],
    final: BlockRef,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<TxId, Value>> {
    const { view, isAborted } = this.#deps;
    const options = { signal, agreed: true };
    const records = await this.#records.recordsOf(txIds, final, options);
    const unsure = txIds.filter((_, i) => (records[i]?.blockNumber ?? 0n) > final.number);
    const missed = await this.#missed.finalAmong(unsure, final, options);
    const shown = new Map<TxId, Value>();
    for (const [i, txId] of txIds.entries()) {
      const record = records[i] ?? null;
      // A claim that nobody can pay any more is taken back.
      if (record === null && isAborted(txId)) {
        this.#awaited.delete(txId);
        this.#missing.delete(txId);
        continue;
      }
      // A full view drops confirmed ids first. That must not end the alarm.
      if (record === null && this.#missing.has(txId) && view.status(txId) === null)
        await currentSnapshot(txId, this.#deps, { signal });
      this.#noteMissing(txId, record === null);
      if (record === null) continue;
      const { value } = record;
      if (record.blockNumber > final.number && missed.get(txId) !== value) continue;
      shown.set(txId, value);
    }
    return shown;
  }

  /** What a single endpoint once showed counts for as long as it shows it. Some at a time, the longest unread first. */
  async #readAgain(final: BlockRef, signal: AbortSignal): Promise<void> {
    const some = [...this.#confirmed.entries().take(LIMITS.chainBatchMax)];
    if (some.length === LIMITS.chainBatchMax)
      this.#readAgainMs = this.#deps.clock.monotonicMs() + AGAIN_MS;
    const txIds = some.map(([txId]) => txId);
    const records = await this.#records.recordsOf(txIds, final, { signal });
    for (const [i, [txId, value]] of some.entries()) {
      this.#confirmed.delete(txId);
      if (records[i]?.value === value) this.#confirmed.set(txId, value);
      else {
        this.#awaited.add(txId);
        this.#deps.logger.error(
          "the chain endpoint showed a value in the contract, and shows it no more: add another endpoint",
          { txId },
        );
      }
    }
  }

  #noteMissing(txId: TxId, isAbsent: boolean): void {
    const { view, clock } = this.#deps;
    if (!isAbsent || view.status(txId) !== "CONFIRMED") this.#missing.delete(txId);
    else if (!this.#missing.has(txId)) this.#missing.set(txId, clock.monotonicMs());
    forgetOldest(this.#missing);
  }

  /** Somebody has written so to etcd, or the submitter was deceived: nothing else delivers the value any more. */
  #reportMissing(readAtMs: number): void {
    const { metrics, logger } = this.#deps;
    const lasting = [...this.#missing].filter(([, sinceMs]) => readAtMs - sinceMs >= MISSING_MS);
    this.missing = lasting.length;
    metrics.confirmationsMissing.set({}, lasting.length);
    const [first] = lasting;
    if (first === undefined || !this.#pace.isDue("missing", readAtMs)) return;
    const [txId] = first;
    logger.error(
      `etcd says that ${txId} is confirmed, but the contract does not hold it: bring it there with "quorate certificate" and "quorate deliver"`,
      { txId, transactions: lasting.length },
    );
  }

  /** Confirms values that the endpoints show as final. A single endpoint's word also needs t votes. */
  async #confirm(shown: ReadonlyMap<TxId, Value>, signal: AbortSignal): Promise<ReadonlySet<TxId>> {
    const { charters, verify } = this.#deps;
    const toVerify = this.#options.endpoints > 1 ? [] : [...shown.keys()];
    const reads = await Promise.all(
      toVerify.map((txId) => currentSnapshot(txId, this.#deps, { signal })),
    );
    const found = new Set<TxId>();
    for (const [i, [txId, value]] of [...shown].entries()) {
      const snapshot = reads[i]?.snapshot;
      if (snapshot && votedUnder(snapshot, value, [...charters().values()], verify) === null) {
        // Purged votes do not return. A later change of the id, or a client, makes it awaited again.
        if (snapshot.votes.size === 0) this.#awaited.delete(txId);
        continue;
      }
      this.#confirmed.set(txId, value);
      forgetOldest(this.#confirmed);
      this.#awaited.delete(txId);
      found.add(txId);
    }
    return found;
  }
}

function* pagesOf(txIds: readonly TxId[]): Generator<readonly TxId[]> {
  for (let at = 0; at < txIds.length; at += LIMITS.chainBatchMax)
    yield txIds.slice(at, at + LIMITS.chainBatchMax);
}
