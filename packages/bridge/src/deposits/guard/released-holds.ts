// Finds the holds that fewer required approvals would release, for `quorate guard set-approvals`.

import type { Hex } from "@quorate/core/ports";
import type { SearchedGuard } from "./completeness.ts";
import { inTurns, openHoldsAmong, type Searched } from "./search-events.ts";

export type ReleasedHolds =
  /** The endpoints omit events, so the change may release a hold that they do not list. */
  { readonly kind: "incomplete" } | { readonly kind: "listed"; readonly logHashes: readonly Hex[] };

/**
 * Lists the open holds that lack the approvals required `before`, but have the newly `required`
 * number. A hold that only some guardians have approved may be a forgery that the others reject.
 * @param searched must include the kinds `held` and `moved`
 * @throws ChainError
 */
export async function findReleasedHolds(
  guard: SearchedGuard,
  { events, omission }: Searched,
  { required, before }: { readonly required: number; readonly before: number },
): Promise<ReleasedHolds> {
  if (omission !== null) return { kind: "incomplete" };
  const judged = await inTurns(await openHoldsAmong(events, guard), async ({ logHash }) => {
    const { length } = await guard.history.guard.approversOf(logHash, guard.block);
    return length >= required && length < before ? [logHash] : [];
  });
  return { kind: "listed", logHashes: judged.flat() };
}
