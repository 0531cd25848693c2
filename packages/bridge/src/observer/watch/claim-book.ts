import type { DatabaseSync, StatementSync } from "node:sqlite";
import { backoffMs } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import { SCAN_LIMITS } from "../../deposits/limits.ts";
import type { Judgement, Standing } from "../../deposits/rules/judge.ts";
import type { Claim } from "../../deposits/rules/verdict.ts";
import { WATCH_LIMITS } from "../limits.ts";

/**
 * The queues of payments and holds to verify. Each gets its own quota per round, so that a backlog
 * of payments does not delay a hold. A payment that is exempt from the verification timeout goes in
 * the `void` queue.
 */
const QUEUES: readonly Standing["kind"][] = ["held", "paid", "void"];

export interface OpenClaim extends Claim {
  /** The destination block of the newest event for this payment or hold. */
  readonly block: number;
  readonly queue: Standing["kind"];
  /** The result of the last check. It is `unverified` before the first check. */
  readonly judgement: Judgement["kind"];
  readonly why: string | null;
  /**
   * Since when `judgement` has had its current value, by the wall clock. A change between
   * `unverified` and `overdue` does not reset it.
   */
  readonly sinceMs: number;
  readonly looks: number;
  /** When this watch first saw the payment or hold, by the wall clock. */
  readonly seenMs: number;
  readonly inVainMs: number;
  /**
   * The monotonic time up to which `inVainMs`, the time spent on unsuccessful checks, is counted.
   * Null unless the last check was unsuccessful.
   */
  readonly countedMs: number | null;
}

const SELECT = `SELECT key, log_hash AS logHash, transaction_hash AS transactionHash, ordinal, block,
  queue, judgement, why, since_ms AS sinceMs, looks, seen_ms AS seenMs, in_vain_ms AS inVainMs,
  counted_ms AS countedMs FROM claim CROSS JOIN asking USING (log_hash)`;

/** Treats `overdue` as `unverified`, so that a change between the two does not reset `sinceMs`. */
const stemOf = (kind: Judgement["kind"]): Judgement["kind"] =>
  kind === "overdue" ? "unverified" : kind;

/**
 * Stores the claims (the guard's payments and holds) that the source has not verified, and
 * schedules their checks. Only the judgement `verified` is permanent, since a reorg of the
 * destination can undo a pause, a resumption or a move.
 */
export class ClaimBook {
  readonly #database: DatabaseSync;
  readonly #clock: Clock;
  readonly #pollMs: number;
  readonly #selects = new Map<string, StatementSync>();

  /** @param database the watch's file for the guard's chain, from `openWatchFile` */
  constructor(database: DatabaseSync, clock: Clock, pollMs: number) {
    this.#database = database;
    this.#clock = clock;
    this.#pollMs = pollMs;
    // Resynchronise the table `asking`, because release 0.3.0 adds and deletes rows of `claim`
    // without updating it.
    database.exec(`DELETE FROM asking WHERE log_hash NOT IN (SELECT log_hash FROM claim);
      INSERT OR IGNORE INTO asking SELECT log_hash, since_ms, 0, NULL FROM claim;
      UPDATE asking SET counted_ms = NULL`);
    // `due_ms` uses the monotonic clock, so the stored values are meaningless after a restart.
    this.wakeAll();
  }

  /**
   * Adds a payment or hold to verify. An existing entry, such as a hold that is now paid, is reset
   * and checked again. Call it inside a database transaction.
   */
  add(claim: Claim & { readonly kind: "held" | "paid" }, block: number): void {
    const { logHash, key, transactionHash, ordinal, kind } = claim;
    const now = [Math.floor(this.#clock.nowMs()), this.#clock.monotonicMs()] as const;
    this.#database
      .prepare(
        `INSERT INTO claim VALUES (?, ?, ?, ?, ?, ?, 'unverified', NULL, ?, 0, ?)
         ON CONFLICT DO UPDATE SET block = max(block, excluded.block), queue = excluded.queue,
           judgement = 'unverified', since_ms = excluded.since_ms, looks = 0, due_ms = excluded.due_ms`,
      )
      .run(logHash, key, transactionHash, ordinal, block, kind, ...now);
    this.#database
      .prepare("INSERT OR IGNORE INTO asking VALUES (?, ?, 0, NULL)")
      .run(logHash, now[0]);
  }

  /** Whether a payment or hold that is in effect still awaits its verdict. */
  hasUndecided(): boolean {
    const clause = "WHERE queue IN ('held', 'paid') AND judgement = 'unverified' LIMIT 1";
    return this.#select(clause).length > 0;
  }

  has({ logHash }: Claim): boolean {
    return this.#select("WHERE log_hash = ?", logHash).length > 0;
  }

  /**
   * The payments and holds to check in this round: up to `share` from each queue, the longest due
   * first. A full queue also gives its oldest unverified entry, so that a flood of new ones cannot
   * delay its timeout. `hasMore` is true if a queue was full.
   */
  due(share: number = WATCH_LIMITS.claimsAtOnce): {
    readonly claims: readonly OpenClaim[];
    readonly hasMore: boolean;
  } {
    const nowMs = this.#clock.monotonicMs();
    const pages = QUEUES.map((queue) =>
      this.#select("WHERE queue = ? AND due_ms <= ? ORDER BY due_ms LIMIT ?", queue, nowMs, share),
    );
    const full = QUEUES.filter((_, place) => pages[place]?.length === share);
    const oldest = full.flatMap((queue) =>
      this.#select("WHERE queue = ? AND judgement = 'unverified' ORDER BY since_ms LIMIT 1", queue),
    );
    const claims = new Map([...oldest, ...pages.flat()].map((claim) => [claim.logHash, claim]));
    return { claims: [...claims.values()], hasMore: full.length > 0 };
  }

  /**
   * Tracks how long a payment or hold has failed verification. The time between two consecutive
   * failed checks is added, up to `WATCH_LIMITS.inVainStepMsMax`, unless the process restarted in
   * between.
   * @param askedMs when this failed check began, by the monotonic clock. "waited" if rate limits
   * blocked its requests, which adds no time. Null if this check must not count
   * @returns the total time so far
   */
  countInVain(
    { logHash, inVainMs, countedMs }: OpenClaim,
    askedMs: number | "waited" | null,
  ): number {
    const isInSeries = askedMs !== null && (askedMs !== "waited" || countedMs !== null);
    let sumMs = inVainMs;
    let untilMs = isInSeries ? this.#clock.monotonicMs() : null;
    if (typeof askedMs === "number" && countedMs !== null) {
      untilMs = Math.max(askedMs, countedMs);
      sumMs += Math.min(untilMs - countedMs, WATCH_LIMITS.inVainStepMsMax);
    }
    this.#database
      .prepare("UPDATE asking SET in_vain_ms = ?, counted_ms = ? WHERE log_hash = ?")
      .run(sumMs, untilMs, logHash);
    return sumMs;
  }

  /**
   * Since when the oldest new hold or payment has waited for its first check, by the wall clock.
   */
  unexaminedSinceMs(): number | null {
    const clause =
      "WHERE queue = ? AND judgement = 'unverified' AND looks = 0 ORDER BY since_ms LIMIT 1";
    const oldest = ["held", "paid"].flatMap((queue) => this.#select(clause, queue));
    return oldest.length === 0 ? null : Math.min(...oldest.map(({ sinceMs }) => sinceMs));
  }

  /** Corrects each `sinceMs` that was stored while the wall clock was ahead. Call it between two rounds. */
  clampAges(nowMs: number): void {
    // Naming the judgements lets SQLite use their index.
    this.#database
      .prepare(
        `UPDATE claim SET since_ms = ?
         WHERE judgement IN ('unverified', 'overdue', 'refuted', 'void') AND since_ms > ?`,
      )
      .run(Math.floor(nowMs), nowMs + SCAN_LIMITS.storedAheadMsMax);
  }

  /**
   * Corrects a `seenMs` that was stored while the wall clock was ahead, which would make a new
   * payment or hold look old. It must have been seen at least `inVainMs` ago.
   * @returns the corrected time
   */
  clampSeenMs({ logHash, seenMs, inVainMs }: OpenClaim, nowMs: number): number {
    const latestMs = Math.floor(nowMs - inVainMs);
    if (seenMs <= latestMs + SCAN_LIMITS.storedAheadMsMax) return seenMs;
    this.#database
      .prepare("UPDATE asking SET seen_ms = ? WHERE log_hash = ?")
      .run(latestMs, logHash);
    return latestMs;
  }

  wakeAll(): void {
    this.#database.prepare("UPDATE claim SET due_ms = ?").run(this.#clock.monotonicMs());
  }

  /**
   * Stores the result of checking a payment or hold, and schedules the next check. Does nothing if
   * a newer event has reset the entry since it was read.
   * @param queue its current state according to the guard
   */
  note(claim: OpenClaim, judgement: Judgement, queue: Standing["kind"]): void {
    const nowMs = Math.floor(this.#clock.nowMs());
    const isSame = stemOf(judgement.kind) === stemOf(claim.judgement);
    const sinceMs = isSame ? claim.sinceMs : nowMs;
    const isForgotten = judgement.kind === "void" && nowMs - sinceMs >= WATCH_LIMITS.voidKeptMs;
    const unchanged = "log_hash = ? AND block = ? AND since_ms = ?";
    const identity = [claim.logHash, claim.block, claim.sinceMs];
    if (judgement.kind === "verified" || isForgotten) {
      const { changes } = this.#database
        .prepare(`DELETE FROM claim WHERE ${unchanged}`)
        .run(...identity);
      if (changes > 0)
        this.#database.prepare("DELETE FROM asking WHERE log_hash = ?").run(claim.logHash);
      return;
    }
    const isIdle =
      judgement.kind === "void" ||
      (judgement.kind === "unverified" && judgement.overdueInMs === null);
    const why = "why" in judgement ? judgement.why : null;
    const dueMs = this.#clock.monotonicMs() + this.#pauseMs(claim, judgement, nowMs - sinceMs);
    this.#database
      .prepare(
        `UPDATE claim SET queue = ?, judgement = ?, why = ?, since_ms = ?, looks = looks + 1, due_ms = ?
         WHERE ${unchanged}`,
      )
      .run(isIdle ? "void" : queue, judgement.kind, why, sinceMs, dueMs, ...identity);
  }

  /** Schedules a payment or hold to be checked first in the next round. */
  putFirst({ logHash }: Claim): void {
    this.#database.prepare("UPDATE claim SET due_ms = -1 WHERE log_hash = ?").run(logHash);
  }

  /** How many payments and holds have this judgement, and the few that have had it longest. */
  judged(kind: Judgement["kind"]): {
    readonly count: number;
    readonly first: readonly OpenClaim[];
  } {
    const first = this.#select(
      "WHERE judgement = ? ORDER BY since_ms LIMIT ?",
      kind,
      WATCH_LIMITS.suspectsMax,
    );
    if (first.length < WATCH_LIMITS.suspectsMax) return { count: first.length, first };
    const counted = this.#database
      .prepare("SELECT count(*) AS count FROM claim WHERE judgement = ?")
      .get(kind);
    return { count: Number(counted?.["count"]), first };
  }

  #select(clause: string, ...values: readonly (string | number)[]): readonly OpenClaim[] {
    const statement = this.#selects.getOrInsertComputed(clause, () =>
      this.#database.prepare(`${SELECT} ${clause}`),
    );
    const rows: unknown = statement.all(...values);
    return rows as OpenClaim[];
  }

  #pauseMs({ looks }: OpenClaim, judgement: Judgement, ageMs: number): number {
    const { lookMsMax } = WATCH_LIMITS;
    const pauseMs = backoffMs(looks, this.#pollMs, lookMsMax);
    if (judgement.kind === "void") return Math.max(pauseMs, ageMs);
    return judgement.kind === "unverified"
      ? Math.min(pauseMs, judgement.overdueInMs ?? Infinity)
      : pauseMs;
  }
}
