import type {
  AbortOptions,
  Check,
  Election,
  MetricsFactory,
  Random,
  TallyStorage,
} from "@quorate/core/ports";
import { Problems } from "@quorate/core/runtime";
import { type Options, overriding } from "@quorate/engine";
import {
  Collection,
  type CollectionDependencies,
  type CollectionOptions,
  isAbove,
  isFull,
  whyNotPurge,
} from "./collection.ts";
import { dropLone } from "./drop-lone.ts";
import { garbageMetrics } from "./garbage-metrics.ts";
import { QuotaEstimate } from "./quota-estimate.ts";
import { SpaceShortage } from "./space-shortage.ts";

export interface CollectorOptions extends CollectionOptions {
  /** This process's name in leader elections. It must be unique. */
  readonly candidate: string;
  readonly leaseTtlSeconds: number;
  /**
   * How often sizes and alarms are polled between two runs, in ms. At full load a 2 GiB etcd fills
   * in minutes.
   */
  readonly watchIntervalMs: number;
}

export interface CollectorDependencies extends CollectionDependencies {
  /** Where a failing job is reported, for the check `jobs`. Without it, failures are only logged. */
  readonly problems?: Problems | undefined;
  readonly election: Election;
  readonly metrics: MetricsFactory;
  /**
   * Adds jitter, so that collectors that see the same alarm do not defragment members at the same
   * time.
   */
  readonly random: Random;
}

/** What one collection did. */
export type GcReport = Readonly<Collection["done"]> & {
  readonly durationMs: number;
  readonly before: TallyStorage;
  readonly after: TallyStorage;
  /** Why the tally was not purged, or null if it was. */
  readonly skipped: string | null;
};

/**
 * Maximum random delay before a collector reacts to an alarm, in ms. Every submitter's collector
 * sees the same alarm.
 */
const TURN_MS = 10_000;

const STALLED = "history in PostgreSQL lacks its newest revisions, and does not advance";

const STEPS = {
  campaign: "electing a collector",
  collect: "collecting garbage",
  lone: "dropping ids with too few votes",
  retire: "retiring results",
} as const;

/**
 * Schedules each `Collection`, and the removal of ids that never got enough votes to start a
 * deadline. Concurrent collectors are harmless, and the election only saves work.
 */
export class GarbageCollector {
  readonly #options: CollectorOptions;
  readonly #deps: CollectorDependencies;
  readonly #metrics: ReturnType<typeof garbageMetrics>;
  readonly #problems: Problems;
  readonly #shortage: SpaceShortage;
  #collecting: Promise<GcReport> | null = null;
  /** The size of etcd's file after the last defragmentation. It is ignored after an alarm. */
  #vainBytes = 0;

  constructor(options: CollectorOptions, dependencies: CollectorDependencies) {
    this.#options = options;
    const { store } = dependencies;
    const quota = new QuotaEstimate();
    const storage = async (call?: AbortOptions): Promise<TallyStorage> => {
      const read = await store.storage(call);
      // Alerts use this gauge, so it shows only a configured quota and never the estimate.
      this.#metrics.quota.set({}, read.quotaBytes ?? 0);
      return quota.complete(read);
    };
    this.#deps = { ...dependencies, store: overriding(store, { storage }) };
    this.#problems = dependencies.problems ?? new Problems(dependencies);
    this.#metrics = garbageMetrics(dependencies.metrics);
    this.#shortage = new SpaceShortage(options.retention.highMark);
  }

  /** The leader runs every `intervalMs`. On NOSPACE every instance runs, because a full etcd grants no election lease. */
  async run(options: Options): Promise<void> {
    await Promise.all([this.#campaign(options), this.#watchAlarms(options)]);
  }

  /** Runs one collection. A call during a running collection returns that collection's report. */
  async runOnce(options: AbortOptions = {}): Promise<GcReport> {
    this.#collecting ??= this.#collect(options).finally(() => {
      this.#collecting = null;
    });
    return this.#collecting;
  }

  /** The readiness checks that fail: `etcd quota`, if collecting does not free enough space. */
  checks(): readonly Check[] {
    return this.#shortage.checks();
  }

  async #campaign(options: Options): Promise<void> {
    const { election } = this.#deps;
    const { candidate, leaseTtlSeconds } = this.#options;
    const lead = async (lost: AbortSignal): Promise<void> => {
      await this.#lead({ signal: AbortSignal.any([lost, options.signal]) });
      // Clear this leader's problems. The next leader reports them if they persist.
      for (const step of Object.values(STEPS)) this.#problems.advise(step, null);
    };
    while (!options.signal.aborted) {
      try {
        const standing = election.campaign(
          "garbage-collector",
          candidate,
          leaseTtlSeconds,
          lead,
          options,
        );
        // The campaign stays pending while this process is a standby, so treat it as healthy if it
        // has not failed after one pause.
        await Promise.race([standing, this.#pause(options)]);
        this.#problems.advise(STEPS.campaign, null);
        await standing;
      } catch (error) {
        if (options.signal.aborted) return;
        this.#problems.advise(STEPS.campaign, error);
      }
      await this.#pause(options);
    }
  }

  async #lead(options: Options): Promise<void> {
    const { clock } = this.#deps;
    const { intervalMs } = this.#options.retention;
    let dueMs = clock.monotonicMs();
    while (!options.signal.aborted) {
      const isDue = clock.monotonicMs() >= dueMs || (await this.#isAboveHighMark(options));
      if (isDue) {
        await this.#guardedRun(options);
        dueMs = clock.monotonicMs() + intervalMs;
      }
      await this.#dropLone(options);
      await this.#sweepResults(options);
      // Begin the next scan of all results only after this round. The scan's first page stalls
      // etcd, and would delay a new leader that is catching up.
      if (isDue) this.#deps.retirer?.beginPass();
      await this.#pause(options);
    }
  }

  /**
   * Removes ids that never got enough votes to start a deadline. It also runs between collections,
   * so that such ids go promptly when their charter expires.
   */
  #dropLone(options: Options): Promise<void> {
    return this.#attempt(STEPS.lone, options, async () => {
      if ((await whyNotPurge(this.#deps, options)) !== null) return;
      this.#metrics.purged.inc({ kind: "lone" }, await dropLone(this.#deps, options));
    });
  }

  #sweepResults(options: Options): Promise<void> {
    const { retirer } = this.#deps;
    return this.#attempt(STEPS.retire, options, async () => {
      if (retirer === undefined || (await whyNotPurge(this.#deps, options)) !== null) return;
      this.#metrics.purged.inc({ kind: "results" }, await retirer.sweep(options));
    });
  }

  /**
   * Runs one step and reports its failure, so that it blocks no other step. It resumes when it is
   * next due.
   */
  async #attempt(step: string, options: Options, work: () => Promise<unknown>): Promise<void> {
    try {
      await work();
      this.#problems.advise(step, null);
    } catch (error) {
      if (!options.signal.aborted) this.#problems.advise(step, error);
    }
  }

  async #watchAlarms(options: Options): Promise<void> {
    while (!options.signal.aborted) {
      await this.#pause(options);
      const storage = await this.#deps.store.storage(options).catch(() => null);
      if (storage === null || options.signal.aborted) continue;
      this.#gauge(storage);
      this.#shortage.noteStorage(storage, this.#deps.clock.monotonicMs());
      if (isFull(storage)) await this.#guardedRun(options);
    }
  }

  async #pause(options: Options): Promise<void> {
    const { watchIntervalMs, retention } = this.#options;
    // An abort ends the sleep early, and then the caller's loop.
    await this.#deps.clock
      .sleep(Math.min(watchIntervalMs, retention.intervalMs), options)
      .catch(() => {});
  }

  async #isAboveHighMark(options: AbortOptions): Promise<boolean> {
    const storage = await this.#deps.store.storage(options).catch(() => null);
    return storage !== null && isAbove(storage, this.#options.retention.highMark);
  }

  #guardedRun(options: Options): Promise<void> {
    return this.#attempt(STEPS.collect, options, () => this.runOnce(options));
  }

  async #collect(options: AbortOptions): Promise<GcReport> {
    const { clock, store } = this.#deps;
    const sinceMs = clock.monotonicMs();
    const collection = new Collection(this.#options, this.#deps, options);
    try {
      const found = await store.storage(options);
      const before = isFull(found) ? await this.#awaitTurn(options) : found;
      this.#gauge(before);
      const skipped = await whyNotPurge(this.#deps, options);
      if (skipped === null) await collection.purgeTally(before);
      await collection.retireHistory();
      this.#vainBytes = await collection.shrinkFile(isFull(before) ? 0 : this.#vainBytes);
      const after = await store.storage(options);
      this.#gauge(after);
      // While history catches up, the next collection can compact more.
      if (isFull(found) && collection.history !== "advancing") {
        const obstacle = skipped ?? (collection.history === "stalled" ? STALLED : null);
        const clearance = { fullBytes: found.dbSizeBytes, leftBytes: after.dbSizeBytes, obstacle };
        this.#shortage.noteClearance(clearance, clock.monotonicMs());
      }
      await this.#count(options);
      const durationMs = clock.monotonicMs() - sinceMs;
      const report = { durationMs, ...collection.done, before, after, skipped };
      this.#report(report);
      return report;
    } catch (error) {
      this.#metrics.runs.inc({ outcome: "failed" });
      throw error;
    }
  }

  /**
   * On an alarm, waits a random time so that normally only one collector defragments, since a
   * member is unavailable meanwhile. The others then find the alarm cleared.
   */
  async #awaitTurn(options: AbortOptions): Promise<TallyStorage> {
    const { store, clock, random } = this.#deps;
    await clock.sleep(random.next() * TURN_MS, options);
    return await store.storage(options);
  }

  #gauge(storage: TallyStorage): void {
    this.#metrics.dbSize.set({}, storage.dbSizeBytes);
    this.#metrics.dbSizeInUse.set({}, storage.dbSizeInUseBytes);
    this.#metrics.alarms.set({}, storage.alarms.length);
  }

  async #count(options: AbortOptions): Promise<void> {
    const { store, retention } = this.#deps;
    // etcd blocks writes while it counts, so with many ids use PostgreSQL's estimate instead.
    const unpurged = await retention.unpurgedCount(options);
    const ids = unpurged.isExact ? await store.countTransactions(options) : unpurged.count;
    this.#metrics.activeTransactions.set({}, ids);
    const { active, archived } = await retention.submissionCounts(options);
    this.#metrics.activeSubmissions.set({}, active);
    this.#metrics.archivedSubmissions.set({}, archived);
  }

  #report(report: GcReport): void {
    const { clock, logger } = this.#deps;
    const { before, after, compactedRevision, ...rest } = report;
    const { purged } = this.#metrics;
    purged.inc({ kind: "votes" }, report.purgedVotes);
    purged.inc({ kind: "records" }, report.purgedRecords);
    purged.inc({ kind: "early_votes" }, report.earlyVotes);
    purged.inc({ kind: "early_records" }, report.earlyRecords);
    purged.inc({ kind: "results" }, report.retiredResults);
    purged.inc({ kind: "submissions" }, report.archivedSubmissions);
    purged.inc({ kind: "vote_history" }, report.retiredVotes);
    this.#metrics.kept.set({}, report.kept);
    this.#metrics.duration.observe({}, report.durationMs / 1_000);
    this.#metrics.runs.inc({ outcome: report.skipped === null ? "done" : "skipped" });
    if (report.skipped === null) this.#metrics.lastSuccess.set({}, clock.nowMs() / 1_000);
    const fields = {
      ...rest,
      compactedRevision: compactedRevision?.toString() ?? null,
      dbSizeBeforeBytes: before.dbSizeBytes,
      dbSizeAfterBytes: after.dbSizeBytes,
      inUseBeforeBytes: before.dbSizeInUseBytes,
      inUseAfterBytes: after.dbSizeInUseBytes,
    };
    if (report.skipped === null) logger.info("garbage collection done", fields);
    else logger.warn("garbage collection removed nothing from etcd", fields);
  }
}
