// Decides whether a guard's owner may settle a deposit, for `quorate guard settle`.

import { logHashOf, logKeyOf, type ObservedLog, type Route } from "../../chain/consumer/ids.ts";
import { type ArgumentFilter, isKept } from "../../chain/source/argument-filter.ts";
import { isAfterEnd, isExcluded } from "../rules/stage.ts";
import type { FoundTransaction } from "../source/find-transaction.ts";
import type { SearchedGuard } from "./completeness.ts";

export interface SettlementRequest {
  readonly route: Route;
  readonly filter: ArgumentFilter | undefined;
  readonly endBlock: number | undefined;
  /** Chooses among several deposits of the transaction. */
  readonly ordinal: number | undefined;
}

export type SettlementRefusal =
  | Exclude<FoundTransaction, { readonly kind: "final" }>
  | { readonly kind: "no deposit" }
  /** Another guard may serve this block, and would pay the deposit despite the settlement. */
  | { readonly kind: "out of range"; readonly block: number }
  /** The request does not name exactly one of these deposits. */
  | { readonly kind: "needs ordinal"; readonly ordinals: readonly number[] }
  | { readonly kind: "paid" }
  | { readonly kind: "settled" };

export type SettlementVerdict =
  { readonly kind: "allowed"; readonly log: ObservedLog } | SettlementRefusal;

/**
 * Picks the deposit to settle from a source transaction. The owner then pays it by hand, so it must
 * be final, belong to this guard, and be neither paid nor settled. A displaced deposit is allowed.
 * @param guard must be an approval guard
 * @throws ChainError
 */
export async function judgeSettlement(
  { history, block, origin }: SearchedGuard,
  found: FoundTransaction,
  { route, filter, endBlock, ordinal }: SettlementRequest,
): Promise<SettlementVerdict> {
  if (found.kind !== "final") return found;
  const logs = found.logs.filter((log) => isKept(log, filter));
  if (logs.length === 0) return { kind: "no deposit" };
  if (isExcluded(found.block, origin.firstSourceBlock) || isAfterEnd(found.block, endBlock))
    return { kind: "out of range", block: found.block };
  const [log, another] = logs.filter((one) => ordinal === undefined || one.ordinal === ordinal);
  if (log === undefined || another !== undefined)
    return { kind: "needs ordinal", ordinals: logs.map((one) => one.ordinal) };
  const key = logKeyOf(route, log);
  if ((await history.guard.paidHashOf(key, block)) === logHashOf(route, log))
    return { kind: "paid" };
  if ((await history.guard.settledHashOf(key, block)) !== null) return { kind: "settled" };
  return { kind: "allowed", log };
}
