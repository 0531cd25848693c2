import type { AbortOptions, Clock, Hex } from "@quorate/core/ports";
import type { ObservedLog } from "../../chain/consumer/ids.ts";
import type { CheckedDeposits, DepositCheck } from "../../deposits/standing/deposit-checker.ts";
import { NO_ATTEMPT, type ObserverState, type StoredEvent } from "../state.ts";
import { type Deposit, type DepositBook, type Payment, UNPAID_STAGES } from "./deposit-book.ts";
import type { Inbox } from "./inbox.ts";
import { TRACKER_LIMITS } from "./limits.ts";
import {
  depositOfEvent,
  isOvertaken,
  withFinding,
  withLog,
  withOldPayment,
  withPayment,
} from "./transitions.ts";

/** What the tracker reads of the two chains. Each method rejects if the endpoints fail. */
export interface TrackerChains {
  /** The maximum number of deposits in one `check`. */
  readonly checksAtOnce: number;
  check(request: DepositCheck, options: AbortOptions): Promise<CheckedDeposits>;
  /** Reads a deposit's event log. Null if the source chain no longer has it, or it is too large. */
  readLog(deposit: Deposit, options: AbortOptions): Promise<ObservedLog | null>;
  /** The guard's payments in pages, the newest first. A route without a watch has none. */
  pastPayments(options: AbortOptions): AsyncGenerator<readonly Payment[], void>;
}

export interface TrackerDependencies {
  readonly book: DepositBook;
  readonly inbox: Inbox;
  /** The voter's state. Null while its route is stopped. */
  readonly voterState: () => ObserverState | null;
  readonly chains: TrackerChains;
  readonly clock: Clock;
  /** `source.event` */
  readonly signature: string;
}

/**
 * The search of the guard's history is given up after this many failures, since endpoints may have
 * pruned it.
 */
const SEARCH_FAILURES_MAX = 3;
/**
 * A search of the guard's history reads at most this many pages, plus one for each old deposit
 * whose status is unknown.
 */
const SEARCH_PAGES_MIN = 10;

const isOnRoute = (event: StoredEvent | undefined, { startBlock, scope }: ObserverState): boolean =>
  event !== undefined && event.block >= startBlock && event.block <= (scope.endBlock ?? Infinity);

/**
 * Follows each of a route's deposits until it is paid. It asks no relay, and sends no request while
 * every deposit's payment is final. It only reads the voter's state, and only reports depend on the
 * tracker.
 *
 *     the voter's events ─ copy ─► DepositBook ◄─ check ─ the consumer's views, a simulation
 *     the watch's scan ── Inbox ─► makes a deposit due
 */
export class Tracker {
  readonly #deps: TrackerDependencies;
  #search: { readonly pages: AsyncGenerator<readonly Payment[], void>; read: number } | null = null;
  #searchFailures = 0;
  #needsSearch = true;
  #uncheckedDueMs = 0;
  #assetsDueMs = 0;

  constructor(dependencies: TrackerDependencies) {
    this.#deps = dependencies;
  }

  /** Does a bounded amount of work. @returns the pause before the next round, in ms */
  async round(options: AbortOptions): Promise<number> {
    const isCopying = this.#copyEvents();
    this.#applyNews();
    const due = this.#takeDue();
    if (due.length > 0 || this.#lacksAssets()) await this.#check(due, options);
    if (isCopying || due.length === this.#deps.chains.checksAtOnce)
      return TRACKER_LIMITS.busyPauseMs;
    await this.#classifyOld(options);
    return TRACKER_LIMITS.roundMs;
  }

  /** @returns whether more events wait */
  #copyEvents(): boolean {
    const { book, inbox, voterState, signature } = this.#deps;
    const state = voterState();
    if (state === null) return false;
    const copied = book.note("copied");
    // The voter deletes events when it reads blocks again, and then reuses their positions. The
    // position is compared too, because the file may have been replaced, or used by an old release.
    const { rewinds } = state;
    const isInPlace =
      copied?.rewinds === rewinds && state.eventOf(copied.key)?.position === copied.position;
    const events = state.eventsAfter(isInPlace ? copied.position : 0, TRACKER_LIMITS.importRows);
    const last = events.at(-1);
    if (last === undefined) return false;
    const nowMs = this.#nowMs();
    book.atomically(() => {
      for (const event of events) {
        if (event.attempt === NO_ATTEMPT || book.get(event.key)?.logHash === event.hash) continue;
        const log = inbox.takeLog(event.hash);
        const payment = inbox.paymentOf(event.hash);
        let deposit = depositOfEvent(event, log !== null, nowMs);
        if (log !== null) deposit = withLog(deposit, log, signature);
        if (payment !== undefined) deposit = withPayment(deposit, payment, nowMs);
        book.put(deposit);
        this.#needsSearch ||= deposit.stage === "unchecked";
      }
      book.setNote("copied", { position: last.position, key: last.key, rewinds });
    });
    return events.length === TRACKER_LIMITS.importRows;
  }

  #applyNews(): void {
    const { book, inbox } = this.#deps;
    const { payments, hasPauseChanged } = inbox.takeNews();
    if (payments.length === 0 && !hasPauseChanged) return;
    const nowMs = this.#nowMs();
    book.atomically(() => {
      if (hasPauseChanged) book.wakeUnpaid(nowMs, TRACKER_LIMITS.dueRows);
      for (const payment of payments) {
        const deposit = book.get(payment.key);
        if (deposit !== undefined) book.put(withPayment(deposit, payment, nowMs));
      }
    });
  }

  /**
   * Handles the due deposits that need no request.
   * @returns the first batch of those that must be checked on the chain
   */
  #takeDue(): readonly Deposit[] {
    const { book, voterState, chains } = this.#deps;
    const { checkMs, dueRows, votingLookMsMax, votingMs } = TRACKER_LIMITS;
    const nowMs = this.#nowMs();
    book.clampDueTimes(nowMs, nowMs + Math.max(TRACKER_LIMITS.paidRecheckMs, this.#pauseMsMax()));
    const state = voterState();
    const toCheck: Deposit[] = [];
    const due = book.due(nowMs, dueRows);
    book.atomically(() => {
      for (const deposit of due) {
        if (toCheck.length === chains.checksAtOnce) return;
        const event = state?.eventOf(deposit.key);
        const ageMs = nowMs - deposit.seenMs;
        // The deposit is no longer on the route if the start or end block now excludes it, or its
        // block was reorged.
        const isOutsideRoute = state !== null && !isOnRoute(event, state);
        const isPresented = deposit.asset !== null;
        const isOnlyVoting = deposit.stage === "voting" && event?.isOpen === true && !isPresented;
        if (isOutsideRoute && deposit.stage !== "paid" && !isPresented) book.remove(deposit.key);
        else if (isOnlyVoting && ageMs < votingMs) {
          const pauseMs = Math.min(Math.max(ageMs / 4, checkMs.min), votingLookMsMax);
          book.put({ ...deposit, attempt: event.attempt, dueMs: nowMs + Math.ceil(pauseMs) });
        } else toCheck.push({ ...deposit, attempt: event?.attempt ?? deposit.attempt });
      }
    });
    return toCheck;
  }

  async #check(deposits: readonly Deposit[], options: AbortOptions): Promise<void> {
    const { book, chains, clock, signature } = this.#deps;
    const complete: Deposit[] = [];
    for (const deposit of deposits) {
      const needsLog = deposit.log === null && UNPAID_STAGES.some((one) => one === deposit.stage);
      // The event log only adds detail, so an outage of the source must not stop the check.
      const log = needsLog ? await chains.readLog(deposit, options).catch(() => null) : null;
      complete.push(log === null ? deposit : withLog(deposit, log, signature));
    }
    const presentedSeenMs = book.note("presentedSeenMs") ?? 0;
    const assets = this.#assetsToRead(deposits);
    const request = complete.map((deposit) => {
      const { key, logHash, attempt, log, to } = deposit;
      const overtaken = isOvertaken(deposit, presentedSeenMs, this.#nowMs());
      const wasDisplaced = deposit.stage === "displaced";
      return { key, logHash, attempt, log, to, isOvertaken: overtaken, wasDisplaced };
    });
    const checked = await chains.check({ deposits: request, assets }, options);
    // Endpoints that are still syncing show no contract. Believing them would close unpaid deposits.
    if (checked.findings.some(({ stage }) => stage === "untracked") && this.#hasConsumerAnswered())
      throw new Error("the consumer no longer reports its payments: the endpoints may be behind");
    const nowMs = this.#nowMs();
    const pauseMsMax = this.#pauseMsMax();
    book.atomically(() => {
      let newestSeenMs = presentedSeenMs;
      for (const [at, deposit] of complete.entries()) {
        const finding = checked.findings[at];
        if (finding === undefined)
          throw new Error("the node's check of deposits returned too few results");
        book.put(withFinding(deposit, finding, nowMs, pauseMsMax));
        if (finding.stage === "paid" || finding.stage === "held")
          newestSeenMs = Math.max(newestSeenMs, Math.min(deposit.seenMs, nowMs));
      }
      book.setNote("presentedSeenMs", Math.min(newestSeenMs, nowMs));
      if (assets !== undefined) book.setNote("assets", checked.assets);
    });
    if (assets !== undefined) this.#assetsDueMs = clock.monotonicMs() + TRACKER_LIMITS.assetsMs;
  }

  /**
   * Whether any deposit has a stage that only the consumer's own view functions or events can give.
   */
  #hasConsumerAnswered(): boolean {
    const stages = ["paid", ...UNPAID_STAGES] as const;
    return stages.some((stage) => stage !== "voting" && this.#deps.book.count(stage) > 0);
  }

  /**
   * Whether there are deposits but no asset details yet. The decimals are needed to show even the
   * first deposit's amount.
   */
  #lacksAssets(): boolean {
    const { book } = this.#deps;
    return book.note("assets") === undefined && book.note("copied") !== undefined;
  }

  /**
   * The assets whose decimals and symbols must be read, or undefined if the stored ones are
   * current.
   */
  #assetsToRead(deposits: readonly Deposit[]): readonly Hex[] | undefined {
    const { book, clock } = this.#deps;
    const known = (book.note("assets") ?? []).map(({ asset }) => asset);
    const named = [...new Set([...known, ...deposits.flatMap(({ asset }) => asset ?? [])])];
    const hasNewAsset = named.length > known.length && known.length < TRACKER_LIMITS.assets;
    const isDue = hasNewAsset || clock.monotonicMs() >= this.#assetsDueMs;
    return isDue ? named.slice(0, TRACKER_LIMITS.assets) : undefined;
  }

  /**
   * Finds out whether old, unchecked deposits were paid. It first searches the guard's history,
   * where one page covers thousands of deposits, and then checks the rest through the consumer's
   * view function.
   */
  async #classifyOld(options: AbortOptions): Promise<void> {
    const { book, chains, clock } = this.#deps;
    const unchecked = book.count("unchecked");
    if (unchecked === 0) {
      this.#search = null;
      return;
    }
    if (this.#search === null && this.#needsSearch && this.#searchFailures < SEARCH_FAILURES_MAX) {
      this.#search = { pages: chains.pastPayments(options), read: 0 };
      this.#needsSearch = false;
    }
    if (this.#search !== null) return await this.#searchHistory(this.#search, unchecked, options);
    if (clock.monotonicMs() < this.#uncheckedDueMs) return;
    await this.#check(book.newestUnchecked(chains.checksAtOnce), options);
    this.#uncheckedDueMs = clock.monotonicMs() + TRACKER_LIMITS.uncheckedPauseMs;
  }

  async #searchHistory(
    search: { readonly pages: AsyncGenerator<readonly Payment[], void>; read: number },
    unchecked: number,
    options: AbortOptions,
  ): Promise<void> {
    const { book, clock } = this.#deps;
    const page = await search.pages.next().catch((error: unknown) => {
      this.#search = null;
      this.#searchFailures++;
      this.#needsSearch = true;
      throw error;
    });
    search.read++;
    if (page.done === true || search.read >= SEARCH_PAGES_MIN + unchecked) this.#search = null;
    const payments = page.value ?? [];
    for (let at = 0; at < payments.length; at += TRACKER_LIMITS.importRows) {
      if (at > 0) await clock.sleep(TRACKER_LIMITS.busyPauseMs, options);
      book.atomically(() => {
        for (const payment of payments.slice(at, at + TRACKER_LIMITS.importRows)) {
          const deposit = book.get(payment.key);
          if (deposit?.stage === "unchecked" && deposit.logHash === payment.logHash)
            book.put(withOldPayment(deposit, payment, this.#nowMs()));
        }
      });
    }
  }

  #pauseMsMax(): number {
    const { checkMs, checkMsPerUnpaid } = TRACKER_LIMITS;
    const unpaid = UNPAID_STAGES.reduce((sum, stage) => sum + this.#deps.book.count(stage), 0);
    return Math.max(checkMs.max, unpaid * checkMsPerUnpaid);
  }

  #nowMs(): number {
    return Math.floor(this.#deps.clock.nowMs());
  }
}
