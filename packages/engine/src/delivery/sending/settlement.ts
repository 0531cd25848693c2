import { formatValue, LIMITS, type TxId, WAITING_STATES } from "@quorate/core";
import type { SenderLease, SenderStore, Submission } from "@quorate/core/ports";
import { throwIfFenced } from "@quorate/core/runtime";
import type { Options } from "../../shared/uses.ts";
import type { SubmitterUses } from "../uses.ts";
import type { Finality } from "./finality.ts";
import type { StageClock } from "./stage-clock.ts";

export interface SettlementDependencies extends SubmitterUses<"clock" | "logger" | "metrics"> {
  readonly submissions: Pick<SenderStore, "list" | "markAlreadyRecorded" | "quarantine">;
  readonly finality: Finality;
  readonly stages: StageClock;
  /** Called when a result has been finalized or quarantined. */
  readonly onProgress?: () => void;
  /** Called with waiting results that the contract does not hold at this final block. */
  readonly onUnrecorded?: (waiting: readonly Submission[], final: bigint) => void;
}

/**
 * After waiting this long, in ms, a result is looked up in the contract in case a third party
 * delivered it. The sender's own transactions are tracked by receipt.
 */
const LATE_MS = 30_000;
/** Maximum pages checked in one run. The next run continues from there. */
const PAGES_AT_ONCE = 5;

/**
 * Finishes submissions that the contract holds at a final block, regardless of who delivered them
 * or what happened to their nonces. Anyone may deliver a certificate.
 */
export class Settlement {
  readonly #deps: SettlementDependencies;
  readonly #lease: SenderLease;
  /** Results seen in the contract at a block that was not final yet. */
  readonly #recorded = new Set<TxId>();
  #after: string | null = null;

  constructor(lease: SenderLease, dependencies: SettlementDependencies) {
    this.#lease = lease;
    this.#deps = dependencies;
  }

  /** Notes that the contract holds these results at its newest block. */
  noteRecorded(txIds: readonly TxId[]): void {
    for (const txId of txIds) this.#recorded.add(txId);
  }

  async settle(options: Options): Promise<void> {
    const { submissions, clock } = this.#deps;
    for (let pages = 0; pages < PAGES_AT_ONCE; pages++) {
      const page = { states: WAITING_STATES, after: this.#after, limit: LIMITS.chainBatchMax };
      const { submissions: waiting, next } = await submissions.list(page, options);
      const lateMs = clock.nowMs() - LATE_MS;
      const due = waiting.filter((s) => s.queuedAtMs <= lateMs || this.#recorded.has(s.txId));
      await this.#settleAmong(due, options);
      this.#after = next;
      if (next === null) return;
    }
  }

  async #settleAmong(waiting: readonly Submission[], options: Options): Promise<void> {
    const { submissions, finality, stages, metrics, logger, onProgress, onUnrecorded } = this.#deps;
    if (waiting.length === 0) return;
    const final = await finality.refresh(options);
    if (final === null) return;
    const txIds = waiting.map(({ txId }) => txId);
    const records = await finality.records.recordsOf(txIds, final, options);
    const unrecorded = waiting.filter((_, i) => (records[i] ?? null) === null);
    onUnrecorded?.(unrecorded, final.number);
    for (const [i, { txId, value }] of waiting.entries()) {
      const record = records[i] ?? null;
      if (record === null || record.blockNumber > final.number) continue;
      const { blockNumber } = record;
      const same = record.value === value;
      const reason = `the contract holds ${formatValue(record.value)} since block ${blockNumber}`;
      throwIfFenced(
        same
          ? await submissions.markAlreadyRecorded(this.#lease, txId, blockNumber, options)
          : await submissions.quarantine(this.#lease, txId, reason, options),
      );
      this.#recorded.delete(txId);
      metrics.submissions.inc({ outcome: same ? "finalized" : "quarantined" });
      if (same) stages.reached(txId, "finalized");
      else {
        stages.forget(txId);
        logger.error("the contract holds a different value for a queued result", { txId, reason });
      }
      onProgress?.();
    }
  }
}
