// The owner is a multisig of cold keys, so its calls are printed and never sent.

import { callHashOf, describeGuardCall, guardCalls } from "@quorate/chain-evm/internal";
import type { Hex } from "@quorate/ports";
import { fields } from "../../render/table.ts";
import type { Output } from "../../terminal.ts";
import type { GuardAccess } from "./route-access.ts";
import { durationOf, timeOf } from "./words.ts";

export interface OwnerCall {
  /** In words. */
  readonly call: string;
  readonly when: string;
  readonly from: string;
  readonly to: string;
  readonly value: "0";
  readonly data: Hex;
}

export function atOnce({ destination, status }: GuardAccess, data: Hex): OwnerCall {
  const call = describeGuardCall(data);
  return { call, when: "now", from: status.owner, to: destination.consumer, value: "0", data };
}

/** The announcement, unless it stands already, and the call itself. */
export async function announced(
  access: GuardAccess,
  data: Hex,
  from?: string,
): Promise<OwnerCall[]> {
  const own = { ...atOnce(access, data), from: from ?? access.status.owner };
  const readyAt = await access.history.guard.readyAtOf(callHashOf(data), access.block);
  if (readyAt !== null && readyAt <= access.now) return [{ ...own, when: "now: it is announced" }];
  if (readyAt !== null) return [{ ...own, when: `from ${timeOf(readyAt)}: it is announced` }];
  const delay = durationOf(access.status.delaySeconds);
  return [
    { ...atOnce(access, guardCalls.announce(data)), call: `announce ${own.call}` },
    { ...own, when: `${delay} after its announcement, and then within 7 days` },
  ];
}

export function printCalls(
  { destination: { chainId } }: GuardAccess,
  calls: readonly OwnerCall[],
  out: Output,
  more: object = {},
): void {
  const texts = calls.map(({ call, when, from, to, value, data }) =>
    fields(Object.entries({ call, when, from, to, value, data })),
  );
  out.answer({ chainId, calls, ...more }, texts.join("\n\n"));
  out.note(
    `\nNothing was sent. Give each call to the multisig that it names, on chain ${chainId}.`,
  );
}
