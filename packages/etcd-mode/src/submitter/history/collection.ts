import { compactionTarget, type RetentionOptions, type TxId } from "@quorate/core";
import type {
  AbortOptions,
  AuditLog,
  LedgerStore,
  PurgeLevel,
  TallyFeed,
  TallyMaintenance,
  TallyStorage,
} from "@quorate/core/ports";
import type { Uses } from "@quorate/engine";
import { completeSinceMs } from "./complete-since.ts";
import { judgeContinuity } from "./continuity.ts";
import type { DropDependencies } from "./drop-lone.ts";
import type { Retirer } from "./retirer.ts";

export interface CollectionOptions {
  readonly retention: RetentionOptions;
  /** Ids per page. The default of 300 is purged in about a second. */
  readonly pageMax?: number;
}

export interface CollectionDependencies extends DropDependencies, Uses<"clock" | "logger"> {
  readonly store: TallyMaintenance &
    Pick<TallyFeed, "read" | "revision" | "lineage" | "findRollback">;
  readonly audit: Pick<AuditLog, "position" | "lineage" | "continuity">;
  /** Omitted if the ledger is off. */
  readonly ledger?: Pick<LedgerStore, "head" | "name" | "read"> | undefined;
  /** If omitted, results stay in etcd. */
  readonly retirer?: Pick<Retirer, "retire" | "sweep" | "beginPass">;
}

/** Whether history had all of etcd's revisions, and if not, whether it was advancing. */
type HistoryProgress = "complete" | "advancing" | "stalled";

const PAGE_MAX = 300;
/** Maximum rows per PostgreSQL transaction, so that their locks are held only briefly. */
const ROWS_MAX = 1_000;
/**
 * Pages purged between two size checks while etcd is nearly full. Checks are expensive: each needs
 * a compaction, which must first wait for watchers to catch up.
 */
const PAGES_PER_PASS = 16;
/**
 * How long an urgent compaction waits for the purge to be copied to PostgreSQL's history, in ms.
 */
const PROJECTION_WAIT_MS = 10_000;
const PROJECTION_POLL_MS = 100;
/**
 * How long a compaction waits for a ledger that does not advance, in ms. One read of etcd's past
 * may take the writer 10 s or more.
 */
const LEDGER_STALL_MS = 30_000;
const LEDGER_POLL_MS = 500;
/**
 * How long watchers get to catch up before an early compaction, in ms. A node whose watch is still
 * behind must then read the tally again.
 */
const WATCHERS_GRACE_MS = 15_000;
/**
 * The shorter grace while etcd is full. It takes no writes then, so watchers have little to catch
 * up on.
 */
const NOSPACE_GRACE_MS = 1_000;
/**
 * Minimum share of free space for defragmenting etcd's file while it is within its quota. Less is
 * not worth taking a member offline.
 */
const FREE_SHARE_MIN = 0.2;

/** Allows for different clocks at the ledger's writer, this process and PostgreSQL. */
const CLOCK_MARGIN_MS = 86_400_000;

export const isFull = ({ alarms }: TallyStorage): boolean => alarms.includes("NOSPACE");

export function isAbove({ quotaBytes, dbSizeInUseBytes }: TallyStorage, share: number): boolean {
  return quotaBytes !== null && dbSizeInUseBytes > quotaBytes * share;
}

/**
 * Returns why nothing may be purged from etcd, or null if purging is safe. It is safe only if the
 * history in PostgreSQL was copied from this same etcd cluster, which has not gone back since.
 */
export async function whyNotPurge(
  dependencies: CollectionDependencies,
  options: AbortOptions,
): Promise<string | null> {
  const { position, discontinuity } = await judgeContinuity(dependencies, options);
  if (position === null) return "history has not begun";
  if (discontinuity?.kind === "replaced") return "history is of another etcd";
  if (discontinuity !== null) return "history is ahead of etcd, which was restored";
  return null;
}

/**
 * One run of the garbage collector. It purges ids that are settled, are in history, and can't be
 * submitted again. An abort keeps its decision in etcd, and the `Retirer` removes a result's. Every
 * step is idempotent and bounded, and may be interrupted at any point.
 */
export class Collection {
  readonly done = {
    /** Ids whose votes, or whose status and record, were purged because of their age. */
    purgedVotes: 0,
    purgedRecords: 0,
    /**
     * Like the counts above, but for ids that were purged early because etcd was running out of
     * space.
     */
    earlyVotes: 0,
    earlyRecords: 0,
    /** Results that were removed from the tally entirely. */
    retiredResults: 0,
    /**
     * Ids that were due for purging, but have changes not yet copied to PostgreSQL. They are left
     * for the next collection.
     */
    kept: 0,
    archivedSubmissions: 0,
    retiredVotes: 0,
    /** The revision up to which etcd was compacted. */
    compactedRevision: null as bigint | null,
    defragmented: false,
    /** etcd alarms that were cleared. */
    disarmed: 0,
  };
  readonly #options: CollectionOptions;
  readonly #deps: CollectionDependencies;
  readonly #abort: AbortOptions;
  readonly #sinceMs: number;
  /**
   * Between compactions, an early purge runs for at least as long as the last compaction took.
   * Otherwise a large etcd would spend most of its time compacting.
   */
  #purgeUntilMs = Number.NEGATIVE_INFINITY;
  #hasRetiringFailed = false;
  #isLedgerStalled = false;
  #history: HistoryProgress = "complete";

  constructor(
    options: CollectionOptions,
    dependencies: CollectionDependencies,
    abort: AbortOptions,
  ) {
    this.#options = options;
    this.#deps = dependencies;
    this.#abort = abort;
    this.#sinceMs = dependencies.clock.monotonicMs();
  }

  /** The state of history at the last urgent compaction. */
  get history(): HistoryProgress {
    return this.#history;
  }

  /**
   * Purges ids that are past their retention, and younger ones too while etcd's size is above the
   * configured limits.
   */
  async purgeTally(before: TallyStorage): Promise<void> {
    const { votesMs, recordsMs } = this.#options.retention;
    if (isFull(before)) await this.#makeRoom();
    for (const [level, ageMs] of [
      ["votes", votesMs],
      ["all", recordsMs],
    ] as const)
      for await (const { purged, kept } of this.#purgePages(level, ageMs)) {
        this.done[level === "votes" ? "purgedVotes" : "purgedRecords"] += purged;
        this.done.kept += kept;
      }
    await this.#purgeEarly(isFull(before) ? NOSPACE_GRACE_MS : WATCHERS_GRACE_MS);
    // Wait for the compaction only if etcd's file is near its quota, because `shrinkFile` then
    // needs the freed pages.
    const { dbSizeBytes, quotaBytes } = before;
    const isLarge =
      quotaBytes !== null && dbSizeBytes > quotaBytes * this.#options.retention.highMark;
    await this.#compact({ inBackground: !isLarge && !isFull(before) });
  }

  /**
   * Archives old submissions and removes old votes from PostgreSQL's live tables, in bounded
   * database transactions.
   */
  async retireHistory(): Promise<void> {
    const { retention } = this.#deps;
    const { submissionsMs, voteHistoryMs, voteHistory } = this.#options.retention;
    const limit = ROWS_MAX;
    for (let moved = limit; moved === limit;) {
      const query = { confirmedForMs: this.#grown(submissionsMs), limit };
      moved = await retention.archiveSubmissions(query, this.#abort);
      this.done.archivedSubmissions += moved;
    }
    if (voteHistory !== undefined) return await this.#retireVotes(voteHistoryMs, voteHistory);
    const heldMs = await this.#agesInLedgerMs();
    await this.#retireVotes(Math.max(voteHistoryMs, heldMs), "archive");
    if (heldMs > voteHistoryMs) await this.#retireVotes(voteHistoryMs, "delete");
  }

  async #retireVotes(ageMs: number, to: "delete" | "archive"): Promise<void> {
    for (let gone = ROWS_MAX; gone === ROWS_MAX;) {
      const query = { recordedForMs: this.#grown(ageMs), limit: ROWS_MAX, to };
      gone = await this.#deps.retention.retireVotes(query, this.#abort);
      this.done.retiredVotes += gone;
    }
  }

  /** The age up to which the ledger holds every vote, in ms. It is 0 if that is in doubt. */
  async #agesInLedgerMs(): Promise<number> {
    const { ledger, clock } = this.#deps;
    if (ledger === undefined || this.#isLedgerStalled) return 0;
    // The ledger's writer reports damage. Here it only means that votes are archived.
    const sinceMs = await completeSinceMs(ledger, this.#abort).catch(() => null);
    return sinceMs === null ? 0 : clock.nowMs() - sinceMs - CLOCK_MARGIN_MS;
  }

  /**
   * Defragments etcd's file if that is worthwhile. Free pages count against etcd's quota, and only
   * defragmenting releases them.
   * @param vainBytes the file's size after the previous defragmentation
   * @returns the value of `vainBytes` for the next call
   */
  async shrinkFile(vainBytes: number): Promise<number> {
    const storage = await this.#storage();
    const { dbSizeBytes, dbSizeInUseBytes } = storage;
    const quotaBytes = storage.quotaBytes ?? Number.POSITIVE_INFINITY;
    const free = 1 - dbSizeInUseBytes / Math.max(1, dbSizeBytes);
    const isSparse =
      dbSizeBytes > quotaBytes * this.#options.retention.highMark && free > FREE_SHARE_MIN;
    // Above its quota etcd refuses writes, so defragment even if few pages are reported free: that
    // figure lags. The configured quota may be wrong, so repeat this only after the file has grown.
    const isBeyond = dbSizeBytes > quotaBytes && dbSizeBytes > vainBytes * (1 + FREE_SHARE_MIN);
    if (!isFull(storage) && !isSparse && !isBeyond) return vainBytes;
    await this.#defragment(storage);
    return (await this.#storage()).dbSizeBytes;
  }

  /**
   * Returns the revision up to which etcd's changes are in history. Call it right before each purge
   * and compaction, because etcd may be rolled back during a long collection.
   * @throws if etcd no longer continues that history
   */
  async #copiedRevision(): Promise<bigint | null> {
    const { position, discontinuity } = await judgeContinuity(this.#deps, this.#abort);
    if (discontinuity === null) return position;
    throw new Error(`etcd was restored during the collection: ${discontinuity.evidence}`);
  }

  #storage(): Promise<TallyStorage> {
    return this.#deps.store.storage(this.#abort);
  }

  /**
   * Adds the time since this collection began to a minimum age. The cut-off time then stays fixed,
   * so the collection can't be prolonged by newly expiring items.
   */
  #grown(ageMs: number): number {
    return ageMs + this.#deps.clock.monotonicMs() - this.#sinceMs;
  }

  async *#purgePages(level: PurgeLevel, ageMs: number) {
    const { store, charters, retention } = this.#deps;
    const limit = this.#options.pageMax ?? PAGE_MAX;
    let after: string | null = null;
    do {
      // At an id's deadline, the stored votes show which trustees were silent. So purge only ids
      // that are older than every charter's deadline.
      const { sets } = await charters.readConfig(this.#abort);
      const deadlines = [...sets.values()].map(({ rules }) => rules.deadlineMs);
      const settledForMs = this.#grown(Math.max(ageMs, ...deadlines));
      const { txIds, next } = await retention.purgeable(
        { level, settledForMs, after, limit },
        this.#abort,
      );
      const throughRevision = (await this.#copiedRevision()) ?? 0n;
      const requests = txIds.map((txId) => ({ txId, level, throughRevision }));
      const outcomes = txIds.length === 0 ? [] : await store.purge(requests, this.#abort);
      const gone = txIds.filter((_, i) => outcomes[i] === "purged" || outcomes[i] === "gone");
      // Note the purge afterwards. If that fails, the purge is repeated and finds nothing.
      if (gone.length > 0) await retention.notePurged(gone, level, this.#abort);
      if (gone.length > 0 && level === "all") await this.#retire(gone);
      after = next;
      yield {
        purged: outcomes.filter((outcome) => outcome === "purged" || outcome === "freed").length,
        kept: outcomes.filter((outcome) => outcome === "kept").length,
        isLast: next === null,
      };
    } while (after !== null);
  }

  /**
   * Removes what is left of purged results from etcd. A failure is only logged, because purging
   * must continue during a chain outage. A later scan removes the rest.
   */
  async #retire(txIds: readonly TxId[]): Promise<void> {
    const { retirer, logger } = this.#deps;
    if (retirer === undefined || this.#hasRetiringFailed) return;
    try {
      this.done.retiredResults += await retirer.retire(txIds, this.#abort);
    } catch (error) {
      this.#abort.signal?.throwIfAborted();
      this.#hasRetiringFailed = true;
      logger.warn(
        "the decision records of purged results could not be removed from etcd, and stay there for now",
        { error },
      );
    }
  }

  /**
   * Purges the oldest ids before their retention ends, until etcd's size is below the low-water
   * mark or nothing more may be purged.
   */
  async #purgeEarly(graceMs: number): Promise<void> {
    const { highMark, lowMark, earlyAfterMs } = this.#options.retention;
    if (!isAbove(await this.#storage(), highMark)) return;
    // Compact first, because old revisions may account for the space in use.
    await this.#compact();
    if (!isAbove(await this.#storage(), lowMark)) return;
    for (const level of ["votes", "all"] as const) {
      let pages = 0;
      for await (const { purged, isLast } of this.#purgePages(level, earlyAfterMs)) {
        this.done[level === "votes" ? "earlyVotes" : "earlyRecords"] += purged;
        const isPassOver =
          ++pages % PAGES_PER_PASS === 0 && this.#deps.clock.monotonicMs() >= this.#purgeUntilMs;
        if (!isLast && !isPassOver) continue;
        await this.#compactUrgently(graceMs);
        if (!isAbove(await this.#storage(), lowMark)) return;
      }
    }
    this.#deps.logger.error("etcd is fuller than it should be, and nothing more in it may go yet", {
      ...(await this.#storage()),
      earlyAfterMs,
    });
  }

  async #compact({ inBackground = false } = {}): Promise<void> {
    const position = await this.#copiedRevision();
    const revision = await this.#deps.store.revision(this.#abort);
    const margin = this.#options.retention.compactionMarginRevisions;
    await this.#compactTo(compactionTarget({ revision, position }, margin), inBackground);
  }

  /**
   * Compacts away what was just purged. It first waits a limited time for PostgreSQL's history to
   * have the purge, and then gives etcd's watchers `graceMs` to catch up.
   */
  async #compactUrgently(graceMs: number): Promise<void> {
    const { store, audit, clock } = this.#deps;
    const revision = await store.revision(this.#abort);
    const untilMs = clock.monotonicMs() + PROJECTION_WAIT_MS;
    const first = await audit.position(this.#abort);
    let position = first;
    while ((position ?? 0n) < revision && clock.monotonicMs() < untilMs) {
      await clock.sleep(PROJECTION_POLL_MS, this.#abort);
      position = await audit.position(this.#abort);
    }
    if ((position ?? 0n) >= revision) this.#history = "complete";
    else this.#history = position === first ? "stalled" : "advancing";
    await clock.sleep(graceMs, this.#abort);
    position = await this.#copiedRevision();
    await this.#compactTo(compactionTarget({ revision, position }, 0));
  }

  async #compactTo(target: bigint | null, inBackground = false): Promise<void> {
    if (target === null || target <= (this.done.compactedRevision ?? 0n)) return;
    const hasWaited = await this.#awaitLedger(target);
    if (hasWaited && ((await this.#copiedRevision()) ?? 0n) < target) return;
    const { store, clock } = this.#deps;
    const beganMs = clock.monotonicMs();
    if (await store.compact(target, { signal: this.#abort.signal, inBackground }))
      this.done.compactedRevision = target;
    const endedMs = clock.monotonicMs();
    this.#purgeUntilMs = endedMs + (endedMs - beganMs);
  }

  /**
   * Waits until the ledger has the commits up to a revision, for as long as it advances. Otherwise
   * a trustee could write faster than the ledger does, and so cause a gap that loses commits.
   * @returns whether it has waited
   */
  async #awaitLedger(revision: bigint): Promise<boolean> {
    const { ledger, clock } = this.#deps;
    let last: { readonly revision: number; readonly atMs: number } | null = null;
    while (ledger !== undefined && !this.#isLedgerStalled) {
      // A ledger that can't be read must not keep etcd from being compacted.
      const head = await ledger.head(this.#abort).catch(() => null);
      const next = head?.next.revision;
      if (next === undefined || next > revision) break;
      const nowMs = clock.monotonicMs();
      if (last === null || last.revision !== next) last = { revision: next, atMs: nowMs };
      this.#isLedgerStalled = nowMs - last.atMs >= LEDGER_STALL_MS;
      await clock.sleep(LEDGER_POLL_MS, this.#abort);
    }
    this.#abort.signal?.throwIfAborted();
    return last !== null;
  }

  /**
   * Compacts and defragments a full etcd. It takes no writes, so it can't be purged until that has
   * freed some space.
   */
  async #makeRoom(): Promise<void> {
    this.#deps.logger.error("etcd is full and refuses writes; making room", {
      ...(await this.#storage()),
    });
    await this.#compactUrgently(NOSPACE_GRACE_MS);
    const storage = await this.#storage();
    // Another collector may have cleared the alarm already.
    if (isFull(storage)) await this.#defragment(storage);
  }

  async #defragment(before: TallyStorage): Promise<void> {
    await this.#deps.store.defragment(this.#abort);
    this.done.defragmented = true;
    if (isFull(before)) this.done.disarmed += await this.#deps.store.disarm(this.#abort);
  }
}
