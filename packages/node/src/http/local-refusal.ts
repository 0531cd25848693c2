import { Refusal, refuse } from "@quorate/api";
import { assert, LIMITS, type NodeId, type PeerId, type TxId, utf8 } from "@quorate/core";
import type { CastOutcome, ReceiptBook } from "@quorate/engine";

type Refuser = { node: { receipts: ReceiptBook }; nodeId: NodeId; peerId: PeerId };

/** The refusal of a vote that was not recorded. @param whyNoSay explains it when this node is no trustee for it */
export function refusalOf(outcome: CastOutcome, txId: TxId, whyNoSay: string): Refusal {
  if (outcome.kind === "ALREADY_VOTED") return refuse(outcome.kind, { txId, value: outcome.value });
  assert(outcome.kind !== "RECORDED", "a recorded vote is not refused");
  return refuse(outcome.kind, { txId, why: whyNoSay, quota: LIMITS.authorLoneTransactionsMax });
}

/**
 * Adds the receipt of a request to vote: over the request's JSON, for it is not signed. A vote that was signed and
 * then refused by the rules has one more, over its own bytes. It is null when it is counted into an aggregated one.
 */
export function withReceipt(
  { node, nodeId: voter, peerId: author }: Refuser,
  { status, body, reason }: Refusal,
  request: unknown,
  txId: TxId | null,
): Refusal {
  assert(reason !== undefined, "each refusal of a vote has a reason for its receipt");
  // Of a body that is missing there is nothing to hash.
  const bytes = utf8(JSON.stringify(request) ?? "");
  const receipt = node.receipts.refuse({ reason, bytes, txId, voter, author, forwarder: null });
  return new Refusal(status, { error: { ...body.error, receipt } });
}
