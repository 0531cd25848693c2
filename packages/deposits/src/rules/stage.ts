// Where a final log of the source stands at its consumer, for the relay and for `quorate deposit`.

import type { ObservedLog } from "@quorate/chain-evm";
import type { ConsumerAt, Spending } from "@quorate/chain-evm/internal";

/**
 * - `open`: it can be presented once it is recorded.
 * - `matured`: its hold has ended, and presenting it again pays it.
 * - `displaced`: a guard has paid its KEY for a log with other content.
 * - `excluded`: it is never paid by this consumer.
 */
export type LogStage =
  | { readonly kind: "open" | "paused" | "excluded" | "displaced" | "paid" }
  | { readonly kind: "held" | "matured"; readonly untilMs: number };

/** A guard can't see a log's block, and its predecessor may have paid an earlier log. */
export const isExcluded = (block: number, firstSourceBlock: number): boolean =>
  block < firstSourceBlock;

/** A route's successor may pay a log after `source.endBlock`. */
export const isAfterEnd = (block: number, endBlock: number | undefined): boolean =>
  endBlock !== undefined && block > endBlock;

/** A pause hides a hold, because resuming restarts the delay. */
export function stageOf(
  spending: Spending,
  log: { readonly isExcluded: boolean; readonly isPaused: boolean },
): LogStage {
  if (spending.kind === "paid" || spending.kind === "displaced") return spending;
  if (log.isExcluded) return { kind: "excluded" };
  if (log.isPaused) return { kind: "paused" };
  if (spending.kind !== "held") return spending;
  return { kind: spending.isMatured ? "matured" : "held", untilMs: spending.untilMs };
}

/** Reads no more than `stageOf` needs. @param block the log's, on the source */
export async function readStage(
  consumer: ConsumerAt,
  log: ObservedLog,
  block: number,
): Promise<LogStage> {
  const spending = await consumer.spendingOf(log);
  const isSpent = spending.kind === "paid" || spending.kind === "displaced";
  return stageOf(spending, {
    isExcluded: isExcluded(block, consumer.facts.firstSourceBlock),
    isPaused: !isSpent && (await consumer.terms()).isPaused,
  });
}
