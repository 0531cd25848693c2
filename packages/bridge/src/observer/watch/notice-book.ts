import type { DatabaseSync } from "node:sqlite";
import type { Clock, Hex } from "@quorate/core/ports";
import { describeGuardCall } from "../../chain/guard/guard-calls.ts";
import { readNotice } from "../../chain/guard/guard-events.ts";
import { SCAN_LIMITS } from "../../deposits/limits.ts";
import type { VerifiedTransaction } from "../../deposits/source/scanner.ts";
import { WATCH_LIMITS } from "../limits.ts";
import type { Announcement } from "./watch-state.ts";

/**
 * Stores who paused the guard, and the timelocked calls that its owner has announced. They are only
 * reported, and no decision depends on them. Announcements are found through events, and the
 * guard's state shows whether each is still pending.
 */
export class NoticeBook {
  readonly #database: DatabaseSync;
  readonly #clock: Clock;

  /** @param database the watch's file for the guard's chain, from `openWatchFile` */
  constructor(database: DatabaseSync, clock: Clock) {
    this.#database = database;
    this.#clock = clock;
  }

  add({ transactionHash, logs }: VerifiedTransaction): void {
    const database = this.#database;
    for (const notice of logs.flatMap((log) => readNotice(log) ?? [])) {
      if (notice.kind !== "announced") {
        const by = notice.kind === "paused" ? notice.by : null;
        database.prepare("INSERT OR REPLACE INTO pause VALUES (?, ?)").run(transactionHash, by);
        continue;
      }
      const call = describeGuardCall(notice.call).slice(0, WATCH_LIMITS.callCharsMax);
      database
        .prepare("INSERT OR REPLACE INTO announcement VALUES (?, ?, NULL, ?, 0)")
        .run(notice.callHash, call, this.#nowMs());
    }
  }

  /**
   * The account that paused the guard, or null if the guard has been resumed since. The join with
   * `found` skips events that a reorg removed.
   */
  pausedBy(): Hex | null {
    const row = this.#database
      .prepare(
        `SELECT account FROM pause CROSS JOIN found USING (transaction_hash)
         ORDER BY block DESC, account IS NULL LIMIT 1`,
      )
      .get();
    return (row?.["account"] ?? null) as Hex | null;
  }

  /**
   * Schedules an immediate recheck of announcements whose timestamps were stored while the wall
   * clock was ahead.
   */
  clampTimes(): void {
    this.#database
      .prepare(
        "UPDATE announcement SET read_ms = 0, open_ms = min(open_ms, ?1) WHERE max(read_ms, open_ms) > ?1 + ?2",
      )
      .run(this.#nowMs(), SCAN_LIMITS.storedAheadMsMax);
  }

  /** The announcements that are due to be read again, the least recently read first. */
  dueAnnouncements(): readonly Hex[] {
    const { idleLookMs, announcementsMax } = WATCH_LIMITS;
    return this.#database
      .prepare("SELECT call_hash FROM announcement WHERE read_ms <= ? ORDER BY read_ms LIMIT ?")
      .all(this.#nowMs() - idleLookMs, announcementsMax)
      .map((row) => row["call_hash"] as Hex);
  }

  /**
   * Stores the state of a call that the guard's owner has announced. A call that is no longer
   * pending is kept for a while, since a reorg can restore it.
   * @param readyAtMs null if the call is no longer pending
   */
  noteAnnouncement(callHash: Hex, readyAtMs: number | null): void {
    const database = this.#database;
    database
      .prepare(
        `UPDATE announcement SET ready_ms = ?1, read_ms = ?2, open_ms = iif(?1 IS NULL, open_ms, ?2)
         WHERE call_hash = ?3`,
      )
      .run(readyAtMs, this.#nowMs(), callHash);
    database
      .prepare("DELETE FROM announcement WHERE call_hash = ? AND read_ms - open_ms >= ?")
      .run(callHash, WATCH_LIMITS.voidKeptMs);
  }

  /**
   * The owner's pending announced calls, sorted by when they become executable. Calls of `settle`
   * pay nothing, and come last so that they can't crowd out a dangerous call.
   */
  openAnnouncements(): readonly Announcement[] {
    const rows: unknown = this.#database
      .prepare(
        `SELECT call_hash AS callHash, call, ready_ms AS readyAtMs FROM announcement
         WHERE ready_ms IS NOT NULL ORDER BY call LIKE 'settle(%', ready_ms LIMIT ?`,
      )
      .all(WATCH_LIMITS.announcementsMax);
    return rows as Announcement[];
  }

  #nowMs(): number {
    return Math.floor(this.#clock.nowMs());
  }
}
