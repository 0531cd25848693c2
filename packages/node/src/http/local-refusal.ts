import { type Refusal, refuse } from "@quorate/api";
import {
  assert,
  LIMITS,
  type NodeId,
  type PeerId,
  type Receipt,
  type RefusalReason,
  type TxId,
  utf8,
} from "@quorate/core";
import type { CastOutcome, ReceiptBook } from "@quorate/engine";

/** The refusal of a vote that was not recorded. @param whyNoSay explains it when this node is no trustee for it */
export function refusalOf(outcome: CastOutcome, txId: TxId, whyNoSay: string): Refusal {
  if (outcome.kind === "ALREADY_VOTED") return refuse(outcome.kind, { txId, value: outcome.value });
  assert(outcome.kind !== "RECORDED", "a recorded vote is not refused");
  return refuse(outcome.kind, { txId, why: whyNoSay, quota: LIMITS.authorLoneTransactionsMax });
}

/**
 * The receipt of a request to vote that was refused: over the request's JSON, for it is not signed. A vote
 * that was signed and then refused by the rules has one more, over its own bytes.
 * @returns null when it is counted into an aggregated one.
 */
export function refuseRequest(
  receipts: Pick<ReceiptBook, "refuse">,
  reason: RefusalReason,
  request: unknown,
  who: { readonly txId: TxId | null; readonly nodeId: NodeId; readonly peerId: PeerId },
): Receipt | null {
  const { txId, nodeId, peerId } = who;
  // Of a body that is missing there is nothing to hash.
  const bytes = utf8(JSON.stringify(request) ?? "");
  return receipts.refuse({ reason, bytes, txId, voter: nodeId, author: peerId, forwarder: null });
}
