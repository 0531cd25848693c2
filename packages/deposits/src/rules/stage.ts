// The payment status of a final source event at its consumer, for the relay and for `quorate
// deposit`.

import type { ObservedLog } from "@quorate/chain-evm";
import type { ConsumerAt, Spending } from "@quorate/chain-evm/internal/bridge";

/**
 * - `open`: it is unpaid, and can be submitted once it is recorded.
 * - `matured`: its timelock has ended, and submitting it again pays it.
 * - `displaced`: a guard has paid a different deposit with the same key.
 * - `excluded`: it is never paid by this consumer.
 */
export type LogStage =
  | { readonly kind: "open" | "paused" | "excluded" | "displaced" | "paid" }
  | { readonly kind: "held" | "matured"; readonly untilMs: number };

/**
 * Whether a source event predates the guard's first source block. The previous consumer may have
 * paid such an event, and the guard can't check an event's block itself.
 */
export const isExcluded = (block: number, firstSourceBlock: number): boolean =>
  block < firstSourceBlock;

/** Whether a source event is after `source.endBlock`, where the route's successor may pay it. */
export const isAfterEnd = (block: number, endBlock: number | undefined): boolean =>
  endBlock !== undefined && block > endBlock;

/**
 * A held deposit is reported as `paused` while the guard is paused, because resuming restarts the
 * hold's delay.
 */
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

/**
 * Reads a deposit's payment status from the consumer, with only the calls that `stageOf` needs.
 * @param block the deposit's block on the source chain
 */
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
