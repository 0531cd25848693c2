// How `deposit` describes a message that an adapter attests and another bridge delivers.

import type { Delivery, DeliveryState } from "@quorate/bridge/chain";

const MEANINGS: Readonly<Record<DeliveryState, string>> = {
  pending: "the bridge has not delivered it yet",
  delivered: "the bridge has handed it to the application",
  unknown: "these endpoints do not show whether the bridge has delivered it",
  blocked: "it waits for an earlier packet",
  suspended: "the application's owner has nilified it",
  discarded: "the application's owner has skipped or burnt it",
  replaced: "the bridge has accepted other content under its nonce",
};

/** The next step for a message that is attested. */
export const NEXT_DELIVERY_STEP: Readonly<Record<DeliveryState, string | null>> = {
  pending:
    "the other verifiers attest it, and the bridge's executor delivers it. To deliver it by hand, see docs/bridge/adapters.md",
  delivered: null,
  unknown: "look it up in the bridge's explorer",
  blocked: "if this persists, see deploy/runbooks/ChannelBlocked.md",
  suspended:
    "each verifier must verify it again. For a QuorateRepeatableDvn, run `quorate relay --again` with the same hash",
  discarded: "it will never be delivered: ask the application's owner for a refund",
  replaced: "tell the application's owner at once, because its verifiers have accepted a forgery",
};

export function describeDelivery({ state, nonce, blockedBy }: Delivery): string {
  const gap = blockedBy === null ? "" : `, and nonce ${blockedBy} is not verified`;
  return `${state}: ${MEANINGS[state]}${nonce === null ? "" : `. Its nonce is ${nonce}${gap}`}`;
}
