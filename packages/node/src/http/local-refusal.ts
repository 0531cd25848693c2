import { Refusal, refuse } from "@quorate/api";
import {
  assert,
  attemptOf,
  formatValue,
  LIMITS,
  type NodeId,
  type PeerId,
  type TxId,
  utf8,
} from "@quorate/core";
import type { CastOutcome, ReceiptBook } from "@quorate/engine";

type Refuser = { node: { receipts: ReceiptBook }; nodeId: NodeId; peerId: PeerId };

/**
 * The refusal for a vote that was not recorded.
 * @param whyNoSay the explanation to use if this node is not a trustee for that id
 */
export function refusalOf(outcome: CastOutcome, txId: TxId, whyNoSay: string): Refusal {
  if (outcome.kind === "ALREADY_VOTED")
    return refuse(outcome.kind, { txId, value: formatValue(outcome.value) });
  if (outcome.kind === "ID_OF_QUESTION") {
    const { kind, name } = outcome;
    return refuse(attemptOf(txId)?.name === name ? kind : "NAME_OF_QUESTION", { txId, name });
  }
  assert(outcome.kind !== "RECORDED", "a recorded vote is not refused");
  return refuse(outcome.kind, { txId, why: whyNoSay, quota: LIMITS.authorLoneTransactionsMax });
}

/**
 * Adds a receipt to the refusal of a vote request. The receipt covers the request's JSON, since the
 * request is not signed. A vote that was signed and then refused by the rules gets a second
 * receipt, over its own bytes. The receipt is null if the refusal was counted in an aggregated
 * receipt.
 */
export function withReceipt(
  { node, nodeId: voter, peerId: author }: Refuser,
  { status, body, reason }: Refusal,
  request: unknown,
  txId: TxId | null,
): Refusal {
  assert(reason !== undefined, "each refusal of a vote has a reason for its receipt");
  const receipt = node.receipts.refuse({
    reason,
    txId,
    voter,
    author,
    forwarder: null,
    // Most refusals of an overload are only counted, and need no bytes. A missing body is empty text.
    get bytes() {
      return utf8(JSON.stringify(request) ?? "");
    },
  });
  return new Refusal(status, { error: { ...body.error, receipt } });
}
