import { backoffMs } from "@quorate/core";
import { Job, type Options, paced, Problems } from "@quorate/core/runtime";
import type { RouteSettings } from "@quorate/platform/settings";
import { eventTopicOf } from "../../chain/source/event-topic.ts";
import { messageOf } from "../../deposits/errors.ts";
import { nameOfRoute, routeOf } from "../../deposits/rules/route.ts";
import type { Environment } from "../../deposits/source/compose-source.ts";
import { ObserverError } from "../errors.ts";
import type { ObserverState } from "../state.ts";
import { composeChains } from "./chains.ts";
import { DepositBook, depositFileOf, explainBookError, UNPAID_STAGES } from "./deposit-book.ts";
import type { Inbox } from "./inbox.ts";
import { TRACKER_LIMITS } from "./limits.ts";
import { type TrackerMetrics, trackerMetrics } from "./metrics.ts";
import { Tracker } from "./tracker.ts";

export interface Failure {
  readonly sinceMs: number;
  readonly cause: string;
}

/**
 * Runs a route's tracker. It survives every failure, including one of its SQLite file, so it never
 * stops the voting.
 */
export class TrackerRunner {
  readonly route: RouteSettings;
  readonly #environment: Environment;
  readonly #feeds: { readonly inbox: Inbox; readonly voterState: () => ObserverState | null };
  readonly #metrics: TrackerMetrics;
  #open: { readonly book: DepositBook; readonly tracker: Tracker } | null = null;
  #failure: Failure | null = null;

  constructor(
    route: RouteSettings,
    feeds: { readonly inbox: Inbox; readonly voterState: () => ObserverState | null },
    environment: Environment,
  ) {
    this.route = route;
    this.#feeds = feeds;
    this.#environment = environment;
    this.#metrics = trackerMetrics(environment.metrics, () =>
      this.#secondsSince(this.#failure?.sinceMs ?? null),
    );
  }

  /** Null while its file is not open. */
  get book(): DepositBook | null {
    return this.#open?.book ?? null;
  }

  /** Since when the rounds have failed, by the wall clock, and why the last one did. Null while they succeed. */
  get failure(): Failure | null {
    return this.#failure;
  }

  /**
   * When the voter found the oldest source transaction that no quorum of receipts has verified yet.
   * Its deposits are not in the book.
   */
  get unverifiedSinceMs(): number | null {
    return this.#feeds.voterState()?.scan.oldestLeadMs() ?? null;
  }

  async run(options: Options): Promise<void> {
    const { min, max } = TRACKER_LIMITS.retryMs;
    const plan = {
      name: "tracking deposits",
      ...paced((signal) => this.round(signal)),
      retryMs: (failures: number) => backoffMs(failures - 1, min, max),
    };
    const problems = new Problems(this.#environment);
    try {
      await new Job(plan, { ...this.#environment, problems }).run(options);
    } finally {
      this.close();
    }
  }

  /**
   * @returns the pause before the next round, in ms
   * @throws what `failure` then describes
   */
  async round(signal: AbortSignal): Promise<number> {
    try {
      this.#open ??= this.#openTracker();
      const { book, tracker } = this.#open;
      const pauseMs = await tracker.round({ signal }).finally(() => this.#measure(book));
      // Without the voter's events, new deposits would go unnoticed.
      if (this.#feeds.voterState() === null)
        throw new ObserverError("deposits can't be tracked, because the route has stopped");
      this.#failure = null;
      return pauseMs;
    } catch (error) {
      signal.throwIfAborted();
      const explained = explainBookError(depositFileOf(this.route.settings.stateFile), error);
      // The operator may move a damaged file aside, and the next round then starts a new one.
      if (explained !== error) this.close();
      const sinceMs = this.#failure?.sinceMs ?? Math.floor(this.#environment.clock.nowMs());
      this.#failure = { sinceMs, cause: messageOf(explained) };
      throw explained;
    }
  }

  #openTracker(): { readonly book: DepositBook; readonly tracker: Tracker } {
    const { settings } = this.route;
    const signature = settings.source.event;
    const topic = eventTopicOf(signature);
    if (!topic.ok) throw new ObserverError(`source.event ${topic.error}`);
    // Wait for the voter's file to accept the settings. Opening the deposit file with wrong
    // settings would empty it.
    if (this.#feeds.voterState() === null)
      throw new ObserverError("deposits can't be tracked, because the route has stopped");
    const chains = composeChains(settings, topic.value, this.#environment);
    const path = depositFileOf(settings.stateFile);
    const book = new DepositBook(path, nameOfRoute(routeOf(settings), topic.value));
    const { clock } = this.#environment;
    return { book, tracker: new Tracker({ ...this.#feeds, book, chains, clock, signature }) };
  }

  close(): void {
    this.#open?.book.close();
    this.#open = null;
  }

  #measure(book: DepositBook): void {
    const metrics = this.#metrics;
    for (const stage of UNPAID_STAGES) {
      metrics.unpaid.set({ stage }, book.count(stage));
      metrics.oldestSeconds.set({ stage }, this.#secondsSince(book.oldestSeenMs(stage)));
    }
    metrics.payableSeconds.set({}, this.#secondsSince(book.payableSinceMs()));
    metrics.revertingSeconds.set({}, this.#secondsSince(book.revertingRun()?.stageSinceMs ?? null));
    metrics.unchecked.set({}, book.count("unchecked"));
  }

  #secondsSince(timeMs: number | null): number {
    return timeMs === null ? 0 : Math.max(0, this.#environment.clock.nowMs() - timeMs) / 1_000;
  }
}
