import type { DatabaseSync } from "node:sqlite";
import { backoffMs } from "@quorate/core";
import type { Claim, Judgement, Standing } from "@quorate/deposits/internal";
import type { Clock } from "@quorate/ports";
import { WATCH_LIMITS } from "../limits.ts";

/** Each has its own share of a round, so that a backlog of payments does not delay a hold. */
const QUEUES: readonly Standing["kind"][] = ["held", "paid", "void"];

export interface OpenClaim extends Claim {
  /** The destination's block of its newest event. */
  readonly block: number;
  readonly queue: Standing["kind"];
  /** How the last look ended. Before the first it is `unverified`. */
  readonly judgement: Judgement["kind"];
  readonly why: string | null;
  /** Since when it has had that judgement, by the wall clock. */
  readonly sinceMs: number;
  readonly looks: number;
}

const COLUMNS = `key, log_hash AS logHash, transaction_hash AS transactionHash, ordinal, block,
  queue, judgement, why, since_ms AS sinceMs, looks`;

/**
 * The claims that the source has not verified, and when each is looked at next. No judgement is for
 * good but `verified`, since a reorg of the destination can undo a pause, a resumption or a move.
 */
export class ClaimBook {
  readonly #database: DatabaseSync;
  readonly #clock: Clock;
  readonly #pollMs: number;

  /** @param database one of `openWatchFile` */
  constructor(database: DatabaseSync, clock: Clock, pollMs: number) {
    this.#database = database;
    this.#clock = clock;
    this.#pollMs = pollMs;
    // The times `due_ms` are of the monotonic clock.
    this.wakeAll();
  }

  /** A claim that is there already, such as a hold that is now paid, begins anew. */
  add(claim: Claim & { readonly kind: "held" | "paid" }, block: number): void {
    const { logHash, key, transactionHash, ordinal, kind } = claim;
    const now = [Math.floor(this.#clock.nowMs()), this.#clock.monotonicMs()];
    this.#database
      .prepare(
        `INSERT INTO claim VALUES (?, ?, ?, ?, ?, ?, 'unverified', NULL, ?, 0, ?)
         ON CONFLICT DO UPDATE SET block = max(block, excluded.block), queue = excluded.queue,
           judgement = 'unverified', since_ms = excluded.since_ms, looks = 0, due_ms = excluded.due_ms`,
      )
      .run(logHash, key, transactionHash, ordinal, block, kind, ...now);
  }

  /** The longest due of each queue. `hasMore` if a queue had more than its share. */
  due(): { readonly claims: readonly OpenClaim[]; readonly hasMore: boolean } {
    const select = this.#database.prepare(
      `SELECT ${COLUMNS} FROM claim WHERE queue = ? AND due_ms <= ? ORDER BY due_ms LIMIT ?`,
    );
    const { claimsAtOnce } = WATCH_LIMITS;
    const pages: unknown[][] = QUEUES.map((queue) =>
      select.all(queue, this.#clock.monotonicMs(), claimsAtOnce),
    );
    return {
      claims: pages.flat() as OpenClaim[],
      hasMore: pages.some((page) => page.length === claimsAtOnce),
    };
  }

  wakeAll(): void {
    this.#database.prepare("UPDATE claim SET due_ms = ?").run(this.#clock.monotonicMs());
  }

  /**
   * Stores a judgement, and sets the next look. If an event has renewed the claim since it was due,
   * nothing changes. @param queue by the guard's present word
   */
  note(claim: OpenClaim, judgement: Judgement, queue: Standing["kind"]): void {
    const nowMs = Math.floor(this.#clock.nowMs());
    const sinceMs = judgement.kind === claim.judgement ? claim.sinceMs : nowMs;
    const isForgotten = judgement.kind === "void" && nowMs - sinceMs >= WATCH_LIMITS.voidKeptMs;
    const unchanged = "log_hash = ? AND block = ? AND since_ms = ?";
    const identity = [claim.logHash, claim.block, claim.sinceMs];
    if (judgement.kind === "verified" || isForgotten) {
      this.#database.prepare(`DELETE FROM claim WHERE ${unchanged}`).run(...identity);
      return;
    }
    const why = "why" in judgement ? judgement.why : null;
    const dueMs = this.#clock.monotonicMs() + this.#pauseMs(claim, judgement, nowMs - sinceMs);
    this.#database
      .prepare(
        `UPDATE claim SET queue = ?, judgement = ?, why = ?, since_ms = ?, looks = looks + 1, due_ms = ?
         WHERE ${unchanged}`,
      )
      .run(
        judgement.kind === "void" ? "void" : queue,
        judgement.kind,
        why,
        sinceMs,
        dueMs,
        ...identity,
      );
  }

  /** Makes a claim due in the next round, ahead of all others. */
  putFirst({ logHash }: Claim): void {
    this.#database.prepare("UPDATE claim SET due_ms = -1 WHERE log_hash = ?").run(logHash);
  }

  /** How many claims have this judgement, and the one that has had it longest. */
  judged(kind: Judgement["kind"]): {
    readonly count: number;
    readonly first: OpenClaim | undefined;
  } {
    const row: unknown = this.#database
      .prepare(`SELECT ${COLUMNS} FROM claim WHERE judgement = ? ORDER BY since_ms LIMIT 1`)
      .get(kind);
    const counted = this.#database
      .prepare("SELECT count(*) AS count FROM claim WHERE judgement = ?")
      .get(kind);
    return { count: Number(counted?.["count"]), first: row as OpenClaim | undefined };
  }

  #pauseMs({ looks }: OpenClaim, judgement: Judgement, ageMs: number): number {
    const { lookMsMax } = WATCH_LIMITS;
    const pauseMs = backoffMs(looks, this.#pollMs, lookMsMax);
    if (judgement.kind === "void") return Math.max(pauseMs, ageMs);
    return judgement.kind === "unverified" ? Math.min(pauseMs, judgement.overdueInMs) : pauseMs;
  }
}
