// The guard's owner is a multisig of cold keys, so its calls are only printed, never sent.

import { callHashOf, describeGuardCall, guardCalls } from "@quorate/bridge/chain";
import type { Hex } from "@quorate/core/ports";
import type { GuardAccess } from "../route-access.ts";
import { durationOf, timeOf } from "../words.ts";

export interface OwnerCall {
  /** A readable description of the call. */
  readonly call: string;
  /** Describes what the call changes, such as a setting's old and new value, for display. */
  readonly change: string | null;
  readonly when: string;
  /** An `announced` call can be made only after its `announcement` and the guard's delay. */
  readonly kind: "immediate" | "announcement" | "announced";
  readonly from: string;
  readonly to: string;
  readonly value: "0";
  readonly data: Hex;
}

export function atOnce(
  { destination, status }: GuardAccess,
  data: Hex,
  change: string | null = null,
): OwnerCall {
  const words = { call: describeGuardCall(data), change, when: "now" };
  const parties = { from: status.owner, to: destination.consumer };
  return { ...words, kind: "immediate", ...parties, value: "0", data };
}

/**
 * The calls for a delayed change: the announcement, unless it is already on the chain, and the call
 * itself.
 */
export async function announced(
  access: GuardAccess,
  data: Hex,
  change: string,
  from: string = access.status.owner,
): Promise<OwnerCall[]> {
  const own: OwnerCall = { ...atOnce(access, data, change), kind: "announced", from };
  const readyAt = await access.history.guard.readyAtOf(callHashOf(data), access.block);
  if (readyAt !== null && readyAt <= access.now) return [{ ...own, when: "now: it is announced" }];
  if (readyAt !== null) return [{ ...own, when: `from ${timeOf(readyAt)}: it is announced` }];
  const delay = durationOf(access.status.delaySeconds);
  const announcement = atOnce(access, guardCalls.announce(data), change);
  return [
    { ...announcement, kind: "announcement", call: `announce ${own.call}` },
    { ...own, when: `${delay} after its announcement, and then within 7 days` },
  ];
}
