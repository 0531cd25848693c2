import { createHash } from "node:crypto";
import type { Block } from "@quorate/consensus";
import { isRecord, ok, parseJson } from "@quorate/core";
import type { Head } from "./state.ts";
import { toCanonical } from "./canonical.ts";
import { encodeRow } from "./state-codec.ts";
import type { Executed } from "./block-execution.ts";

/**
 * SHA-256 over all that a block has written. The head still holds the hash before the block, so
 * the result covers every write since version 2 of the rules began.
 * @param entries what the block has added to the ledger. They hold the votes' proofs and the evidence
 */
export function nextStateHash(
  head: Head,
  { written, rows, changes }: Executed,
  entries: readonly Uint8Array[],
): string {
  const summary = {
    ...head,
    charters: head.charters.at(-1)?.charter.fingerprint,
    bans: Array.from(head.bans, ([peerId, { reason, grade }]) => [peerId, reason, grade]),
  };
  const violations = changes.flatMap((one) => (one.kind === "violation" ? one.violation : []));
  const hash = createHash("sha256");
  hash.update(JSON.stringify(["quorate/state/v1", toCanonical(summary), toCanonical(violations)]));
  hash.update(written.map((tx) => rows.get(tx.snapshot.txId) ?? encodeRow(tx)).join("\n"));
  for (const entry of entries) hash.update("\n").update(entry);
  return hash.digest("hex");
}

/** The hash that a block names. It needs no state, for a wrong state may refuse the rest of the block. */
export function stateHashIn({ payload }: Block): string | undefined {
  const json = parseJson(payload, "the payload", ok);
  const state = json.ok && isRecord(json.value) ? json.value["state"] : undefined;
  return typeof state === "string" ? state : undefined;
}
