import type { Receipt, ReceiptView } from "@quorate/api";
import { isAuthorVerified, isoTime, REFUSAL_REASONS } from "@quorate/core";
import type { Style } from "../../shell/terminal.ts";
import { table } from "../../shell/table.ts";

/**
 * Characters shown of a peer id or hash, enough to tell them apart. `--json` shows the full value.
 */
const SHOWN_CHARS = 12;

/** A table of refusal receipts, in the given order. */
export function renderReceipts(receipts: readonly ReceiptView[], style: Style): string {
  return table(
    ["TIME", "REFUSED BY", "REASON", "COUNT", "TX", "AUTHOR", "HASH"],
    receipts.map((receipt) => [
      isoTime(receipt.lastAtMs),
      receipt.verified ? receipt.nodeId : style.bad(`${receipt.nodeId} (not verified)`),
      receipt.reason,
      String(receipt.count),
      receipt.txId ?? "-",
      authorOf(receipt),
      `${receipt.messageHash.slice(0, SHOWN_CHARS)}…`,
    ]),
    style.dim,
  );
}

/** A one-line summary of a refused vote's receipt, for the caller's records. */
export function receiptLine({ nodeId, sequence, reason, messageHash }: Receipt): string {
  return `receipt ${sequence} of ${nodeId}: ${reason}, ${messageHash}`;
}

/**
 * The author of a refused message. An unauthenticated author could be forged, so the peer that
 * forwarded the message is shown instead, if it is known.
 */
function authorOf({ reason, author, forwarder }: ReceiptView): string {
  const known = REFUSAL_REASONS.find((r) => r === reason);
  if (author !== null && known !== undefined && isAuthorVerified(known)) return short(author);
  if (forwarder !== null) return `via ${short(forwarder)}`;
  return author === null ? "-" : `${short(author)}?`;
}

/** Abbreviates a peer id to its end, because all peer ids have the same prefix. */
function short(peerId: string): string {
  return `…${peerId.slice(-SHOWN_CHARS)}`;
}
