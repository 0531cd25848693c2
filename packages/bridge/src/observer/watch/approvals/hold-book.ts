import type { DatabaseSync } from "node:sqlite";
import { backoffMs } from "@quorate/core";
import type { Clock, Hex } from "@quorate/core/ports";
import type { PaymentEvent } from "../../../chain/guard/guard-events.ts";
import { APPROVAL_LIMITS } from "./limits.ts";
import type { Hold } from "./receipt-verifier.ts";

/**
 * A block of the guard's chain at which a hold (a timelocked payment) had ended, for example
 * because it was paid or cancelled.
 */
export interface Closure {
  readonly block: number;
  readonly hash: Hex;
}

export interface OpenStanding {
  readonly approvers: readonly Hex[];
  /** The time from which missing approvals raise an alert, in ms since the Unix epoch. */
  readonly lateAtMs: number;
}

/** The result of checking a hold. Any stage can follow any other, because of reorgs. */
export type HoldCheck =
  /** The chain lacks this guardian's approval, and the source does not confirm the deposit. */
  | (OpenStanding & { readonly stage: "unverified"; readonly why: string })
  /** `verified`: the approval is to be sent. `approved`: the chain has it. */
  | (OpenStanding & { readonly stage: "verified" | "approved" })
  | { readonly stage: "closed"; readonly closure: Closure };

export interface KeptHold extends Hold {
  readonly stage: "new" | HoldCheck["stage"];
  /** How many checks have repeated this stage or were postponed since the hold entered it. */
  readonly checks: number;
  /**
   * Incremented when an event or an approval arrives, so that the result of a check in progress is
   * discarded.
   */
  readonly revision: number;
  readonly closedBlock: number | null;
  readonly closedHash: Hex | null;
}

export interface WaitingHold extends OpenStanding {
  readonly transactionHash: Hex;
  readonly ordinal: number;
}

const SELECT = `SELECT key, log_hash AS logHash, transaction_hash AS transactionHash, ordinal, block,
  stage, checks, revision, closed_block AS closedBlock, closed_hash AS closedHash FROM hold`;
const LACKS_APPROVALS =
  "stage IN ('unverified', 'verified', 'approved') AND json_array_length(approvers) < ?";

/**
 * Stores the guard's holds (timelocked payments), and schedules their checks. A hold is kept until
 * the block in which it was seen to have ended is final.
 */
export class HoldBook {
  readonly #database: DatabaseSync;
  readonly #clock: Clock;
  readonly #pollMs: number;

  /** @param database the watch's file for the guard's chain, from `openWatchFile` */
  constructor(database: DatabaseSync, clock: Clock, pollMs: number) {
    this.#database = database;
    this.#clock = clock;
    this.#pollMs = pollMs;
    // After a restart all holds are due and must be verified again: the monotonic clock has reset,
    // and the settings may have changed.
    database
      .prepare("UPDATE hold SET due_ms = ?, stage = iif(stage = 'verified', 'new', stage)")
      .run(clock.monotonicMs());
  }

  get isEmpty(): boolean {
    return this.#database.prepare("SELECT 1 FROM hold").get() === undefined;
  }

  /** Schedules a check of the hold that a guard's event names. Events may arrive in any order. */
  add(event: Omit<PaymentEvent, "at" | "to">, block: number): void {
    const { logHash, key, transactionHash, ordinal, asset } = event;
    const nowMs = this.#clock.monotonicMs();
    if (event.kind === "paid") {
      this.#moveTo("closed", logHash, nowMs);
      return;
    }
    // With a fixed width, the text sorts like the number.
    const amount = event.amount.toString(16).padStart(64, "0");
    this.#database
      .prepare(
        `INSERT INTO hold (log_hash, key, transaction_hash, ordinal, block, asset, amount)
         VALUES (?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO UPDATE SET block = max(block, excluded.block)`,
      )
      .run(logHash, key, transactionHash, ordinal, block, asset, amount);
    this.#moveTo("new", logHash, nowMs);
  }

  /**
   * The holds to check in one round: the largest new ones, and the most overdue of each other
   * stage.
   */
  due(): readonly KeptHold[] {
    const rows: unknown = Object.entries(APPROVAL_LIMITS.checksPerRound).flatMap(
      ([stage, limit]) => {
        const order = stage === "new" ? "amount DESC" : "due_ms";
        return this.#database
          .prepare(`${SELECT} WHERE stage = ? AND due_ms <= ? ORDER BY ${order} LIMIT ?`)
          .all(stage, this.#clock.monotonicMs(), limit);
      },
    );
    return rows as KeptHold[];
  }

  noteCheck(hold: KeptHold, check: HoldCheck): void {
    const { openCheckMsMax, closedCheckMsMax } = APPROVAL_LIMITS;
    const isClosed = check.stage === "closed";
    const checks = check.stage === hold.stage ? hold.checks + 1 : 0;
    const waitMs = backoffMs(checks, this.#pollMs, isClosed ? closedCheckMsMax : openCheckMsMax);
    this.#database
      .prepare(
        `UPDATE hold SET stage = :stage, checks = :checks, due_ms = :dueMs, why = :why,
           approvers = :approvers, late_ms = :lateMs, closed_block = :block, closed_hash = :hash
         WHERE log_hash = :logHash AND revision = :revision`,
      )
      .run({
        logHash: hold.logHash,
        revision: hold.revision,
        stage: check.stage,
        checks,
        dueMs: this.#clock.monotonicMs() + waitMs,
        why: check.stage === "unverified" ? check.why : null,
        approvers: isClosed ? null : JSON.stringify(check.approvers),
        lateMs: isClosed ? null : check.lateAtMs,
        block: isClosed ? check.closure.block : null,
        hash: isClosed ? check.closure.hash : null,
      });
  }

  /** Puts off a hold that could not be checked, so that the others get their turn. */
  postpone({ logHash, checks }: KeptHold): void {
    const waitMs = backoffMs(checks, this.#pollMs, APPROVAL_LIMITS.openCheckMsMax);
    this.#database
      .prepare("UPDATE hold SET checks = checks + 1, due_ms = ? WHERE log_hash = ?")
      .run(this.#clock.monotonicMs() + waitMs, logHash);
  }

  noteApproved(logHash: Hex): void {
    this.#moveTo("approved", logHash, this.#clock.monotonicMs() + APPROVAL_LIMITS.readBackMs);
  }

  forget({ logHash, revision }: KeptHold): void {
    this.#database
      .prepare("DELETE FROM hold WHERE log_hash = ? AND revision = ?")
      .run(logHash, revision);
  }

  /**
   * The verified holds, largest first. Assets alternate, because amounts of different assets are
   * not comparable.
   */
  toApprove(limit: number): readonly Hex[] {
    return this.#database
      .prepare(
        `SELECT log_hash FROM hold WHERE stage = 'verified'
         ORDER BY row_number() OVER (PARTITION BY asset ORDER BY amount DESC), rowid LIMIT ?`,
      )
      .all(limit)
      .map((row) => row["log_hash"] as Hex);
  }

  /**
   * How many pending holds lack approvals.
   * @param lateByMs counts only the holds whose alert is due by this time
   */
  countWaiting(required: number, lateByMs = Infinity): number {
    const row = this.#database
      .prepare(`SELECT count(*) AS count FROM hold WHERE ${LACKS_APPROVALS} AND late_ms <= ?`)
      .get(required, lateByMs);
    return Number(row?.["count"]);
  }

  /** The few pending holds that have lacked approvals for the longest time. */
  longestWaiting(required: number): readonly WaitingHold[] {
    return this.#database
      .prepare(`SELECT * FROM hold WHERE ${LACKS_APPROVALS} ORDER BY late_ms LIMIT ?`)
      .all(required, APPROVAL_LIMITS.listedMax)
      .map((row) => ({
        transactionHash: row["transaction_hash"] as Hex,
        ordinal: Number(row["ordinal"]),
        approvers: JSON.parse(String(row["approvers"])) as Hex[],
        lateAtMs: Number(row["late_ms"]),
      }));
  }

  /** Says why the oldest unverified hold is not approved. Null if there is none. */
  describeUnverified(): string | null {
    const row = this.#database
      .prepare("SELECT * FROM hold WHERE stage = 'unverified' ORDER BY late_ms LIMIT 1")
      .get();
    if (row === undefined) return null;
    const place = `ordinal ${Number(row["ordinal"])} of ${String(row["transaction_hash"])}`;
    return `the watch does not approve the hold for ${place}: ${String(row["why"])}`;
  }

  #moveTo(stage: KeptHold["stage"], logHash: Hex, dueMs: number): void {
    this.#database
      .prepare(
        `UPDATE hold SET stage = ?, due_ms = ?, checks = 0, revision = revision + 1,
           closed_block = NULL, closed_hash = NULL WHERE log_hash = ?`,
      )
      .run(stage, dueMs, logHash);
  }
}
