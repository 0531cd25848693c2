import { compactionTarget, type RetentionOptions, type TxId } from "@quorate/core";
import type {
  AbortOptions,
  AuditLog,
  PurgeLevel,
  TallyFeed,
  TallyMaintenance,
  TallyStorage,
} from "@quorate/ports";
import type { Uses } from "../../shared/uses.ts";
import type { Retirer } from "./retirer.ts";
import type { DropDependencies } from "./drop-lone.ts";

export interface CollectionOptions {
  readonly retention: RetentionOptions;
  /** Transactions in one page. Default 300: as many as a second or so purges. */
  readonly pageMax?: number;
}

export interface CollectionDependencies extends DropDependencies, Uses<"clock" | "logger"> {
  readonly store: TallyMaintenance & Pick<TallyFeed, "read" | "revision" | "lineage">;
  readonly audit: Pick<AuditLog, "position" | "lineage">;
  /** Absent: results stay in etcd. */
  readonly retirer?: Pick<Retirer, "retire" | "sweep" | "beginPass">;
}

const PAGE_MAX = 300;
/** Rows in one transaction of PostgreSQL, so that nobody waits long for their locks. */
const ROWS_MAX = 1_000;
/** Pages between two looks at the size, while the tally is full: each look costs the grace of watchers. */
const PAGES_PER_PASS = 16;
/** How long a compaction that is urgent waits for the projector to have seen the purge, in ms. */
const PROJECTION_WAIT_MS = 10_000;
const PROJECTION_POLL_MS = 100;
/** What watchers have, in ms, to follow up to what an early compaction forgets: one that is further behind ends its node. */
const WATCHERS_GRACE_MS = 15_000;
/** The same while the tally takes no writes, and so nothing new is to be followed. */
const NOSPACE_GRACE_MS = 1_000;
/** A file is rewritten when so much of it is free: below that it is not worth a member's absence. */
const FREE_SHARE_MIN = 0.2;

export const isFull = ({ alarms }: TallyStorage): boolean => alarms.includes("NOSPACE");

export function isAbove({ quotaBytes, dbSizeInUseBytes }: TallyStorage, share: number): boolean {
  return quotaBytes !== null && dbSizeInUseBytes > quotaBytes * share;
}

/** Why nothing may leave the tally; null when it may. History of another etcd proves nothing about this one. */
export async function whyNotPurge(
  { audit, store }: CollectionDependencies,
  options: AbortOptions,
): Promise<string | null> {
  const [position, known, lineage] = await Promise.all([
    audit.position(options),
    audit.lineage(options),
    store.lineage(options),
  ]);
  if (position === null) return "history has not begun";
  if (known.id !== null && known.id !== lineage.id) return "history is of another etcd";
  if (position > lineage.revision) return "history is ahead of etcd, which was restored";
  return null;
}

/**
 * One run of the garbage collector. It takes what is settled, in history, and beyond being submitted
 * again; an abort keeps its decision, and a result loses it to the `Retirer`. Every step is idempotent and bounded,
 * and may be cut off anywhere.
 */
export class Collection {
  readonly done = {
    /** Transactions whose votes, or whose status and record, were purged because of their age. */
    purgedVotes: 0,
    purgedRecords: 0,
    /** The same, before their time, because the tally was full. */
    earlyVotes: 0,
    earlyRecords: 0,
    /** Results that left the tally altogether. */
    retiredResults: 0,
    /** Due, but changed after what history has seen: left for the next collection. */
    kept: 0,
    archivedSubmissions: 0,
    retiredVotes: 0,
    /** Before which the tally's history was forgotten. */
    compactedRevision: null as bigint | null,
    defragmented: false,
    /** Alarms that were ended. */
    disarmed: 0,
  };
  readonly #options: CollectionOptions;
  readonly #deps: CollectionDependencies;
  readonly #abort: AbortOptions;
  readonly #sinceMs: number;
  /** An early purge goes on for as long as the last compaction took. Else a large etcd would mostly compact. */
  #purgeUntilMs = Number.NEGATIVE_INFINITY;
  #hasRetiringFailed = false;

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

  /** Takes what is due by age, and more while the tally is above its marks. */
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
    // `shrinkFile` needs the freed pages only if the file is near the quota.
    const { dbSizeBytes, quotaBytes } = before;
    const isLarge =
      quotaBytes !== null && dbSizeBytes > quotaBytes * this.#options.retention.highMark;
    await this.#compact({ inBackground: !isLarge && !isFull(before) });
  }

  /** Takes what PostgreSQL itself lets go, in bounded transactions. */
  async retireHistory(): Promise<void> {
    const { retention } = this.#deps;
    const { submissionsMs, voteHistoryMs, voteHistory } = this.#options.retention;
    const limit = ROWS_MAX;
    for (let moved = limit; moved === limit; ) {
      const query = { confirmedForMs: this.#grown(submissionsMs), limit };
      moved = await retention.archiveSubmissions(query, this.#abort);
      this.done.archivedSubmissions += moved;
    }
    for (let gone = limit; gone === limit; ) {
      const query = { recordedForMs: this.#grown(voteHistoryMs), limit, to: voteHistory };
      gone = await retention.retireVotes(query, this.#abort);
      this.done.retiredVotes += gone;
    }
  }

  /**
   * Rewrites etcd's file if that is worth it: the quota counts free pages too, and a file never shrinks.
   * @param vainBytes how large it still was when it had last been rewritten
   * @returns the same, for the next collection
   */
  async shrinkFile(vainBytes: number): Promise<number> {
    const storage = await this.#storage();
    const { dbSizeBytes, dbSizeInUseBytes } = storage;
    const quotaBytes = storage.quotaBytes ?? Number.POSITIVE_INFINITY;
    const free = 1 - dbSizeInUseBytes / Math.max(1, dbSizeBytes);
    const isSparse =
      dbSizeBytes > quotaBytes * this.#options.retention.highMark && free > FREE_SHARE_MIN;
    // Beyond it nothing is written, and what a compaction frees is counted a moment later. But it may not be the members' quota.
    const isBeyond = dbSizeBytes > quotaBytes && dbSizeBytes > vainBytes * (1 + FREE_SHARE_MIN);
    if (!isFull(storage) && !isSparse && !isBeyond) return vainBytes;
    await this.#defragment(storage);
    return (await this.#storage()).dbSizeBytes;
  }

  #storage(): Promise<TallyStorage> {
    return this.#deps.store.storage(this.#abort);
  }

  /** The age of what had this age when the collection began, so that it has an end. */
  #grown(ageMs: number): number {
    return ageMs + this.#deps.clock.monotonicMs() - this.#sinceMs;
  }

  async *#purgePages(level: PurgeLevel, ageMs: number) {
    const { store, charters, retention, audit } = this.#deps;
    const limit = this.#options.pageMax ?? PAGE_MAX;
    let after: string | null = null;
    do {
      // Silence is judged at the deadline, from the votes that are there: all that is purged is older than any charter's.
      const { sets } = await charters.readConfig(this.#abort);
      const deadlines = [...sets.values()].map(({ rules }) => rules.deadlineMs);
      const settledForMs = this.#grown(Math.max(ageMs, ...deadlines));
      const { txIds, next } = await retention.purgeable(
        { level, settledForMs, after, limit },
        this.#abort,
      );
      const throughRevision = (await audit.position(this.#abort)) ?? 0n;
      const requests = txIds.map((txId) => ({ txId, level, throughRevision }));
      const outcomes = txIds.length === 0 ? [] : await store.purge(requests, this.#abort);
      const gone = txIds.filter((_, i) => outcomes[i] === "purged" || outcomes[i] === "gone");
      // Noted after it is done: a purge that is not noted is repeated, and finds nothing.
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

  /** Purging must go on while the chain is away. A later sweep retires what is left here. */
  async #retire(txIds: readonly TxId[]): Promise<void> {
    const { retirer, logger } = this.#deps;
    if (retirer === undefined || this.#hasRetiringFailed) return;
    try {
      this.done.retiredResults += await retirer.retire(txIds, this.#abort);
    } catch (error) {
      this.#abort.signal?.throwIfAborted();
      this.#hasRetiringFailed = true;
      logger.warn("purged results keep their decisions in etcd for now", { error });
    }
  }

  /** Bounded by size: oldest first, until the tally is below the low mark or nothing more may go. */
  async #purgeEarly(graceMs: number): Promise<void> {
    const { highMark, lowMark, earlyAfterMs } = this.#options.retention;
    if (!isAbove(await this.#storage(), highMark)) return;
    // What is in use may be history that nobody needs.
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
    const position = await this.#deps.audit.position(this.#abort);
    const revision = await this.#deps.store.revision(this.#abort);
    const margin = this.#options.retention.compactionMarginRevisions;
    await this.#compactTo(compactionTarget({ revision, position }, margin), inBackground);
  }

  /** Forgets what was just purged, as soon as the projector and watchers have seen that it is. */
  async #compactUrgently(graceMs: number): Promise<void> {
    const { store, audit, clock } = this.#deps;
    const revision = await store.revision(this.#abort);
    const untilMs = clock.monotonicMs() + PROJECTION_WAIT_MS;
    let position = await audit.position(this.#abort);
    while ((position ?? 0n) < revision && clock.monotonicMs() < untilMs) {
      await clock.sleep(PROJECTION_POLL_MS, this.#abort);
      position = await audit.position(this.#abort);
    }
    await clock.sleep(graceMs, this.#abort);
    await this.#compactTo(compactionTarget({ revision, position }, 0));
  }

  async #compactTo(target: bigint | null, inBackground = false): Promise<void> {
    if (target === null || target <= (this.done.compactedRevision ?? 0n)) return;
    const { store, clock } = this.#deps;
    const beganMs = clock.monotonicMs();
    if (await store.compact(target, { signal: this.#abort.signal, inBackground }))
      this.done.compactedRevision = target;
    const endedMs = clock.monotonicMs();
    this.#purgeUntilMs = endedMs + (endedMs - beganMs);
  }

  /** A full tally takes no writes, so the first room comes from what history and free pages take. */
  async #makeRoom(): Promise<void> {
    this.#deps.logger.error("etcd is full and takes no writes; making room", {
      ...(await this.#storage()),
    });
    await this.#compactUrgently(NOSPACE_GRACE_MS);
    const storage = await this.#storage();
    // Another collector may have been quicker.
    if (isFull(storage)) await this.#defragment(storage);
  }

  async #defragment(before: TallyStorage): Promise<void> {
    await this.#deps.store.defragment(this.#abort);
    this.done.defragmented = true;
    if (isFull(before)) this.done.disarmed += await this.#deps.store.disarm(this.#abort);
  }
}
