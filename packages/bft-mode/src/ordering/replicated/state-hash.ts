import { createHash } from "node:crypto";
import { isRecord, ok, parseJson } from "@quorate/core";
import type { Block } from "../../consensus/messages.ts";
import type { Executed } from "./block-execution.ts";
import { toCanonical } from "./canonical.ts";
import type { Head } from "./state.ts";
import { encodeRow } from "./state-codec.ts";

/** A block's rows can exceed a megabyte, and V8 maps new memory for each string of over 128 kB. */
const ROWS_PER_UPDATE = 16;

/**
 * The SHA-256 of everything that a block wrote. `head` still holds the previous state hash, so the
 * result covers every write since rules version 2 began.
 * @param entries the ledger entries that the block added, which include the votes' proofs and the
 * evidence
 */
export function nextStateHash(
  head: Head,
  { written, changes }: Executed,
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
  const rows = written.map(({ now, row }) => row ?? encodeRow(now));
  for (let at = 0; at < rows.length; at += ROWS_PER_UPDATE) {
    if (at > 0) hash.update("\n");
    hash.update(rows.slice(at, at + ROWS_PER_UPDATE).join("\n"));
  }
  for (const entry of entries) hash.update("\n").update(entry);
  return hash.digest("hex");
}

/**
 * Extracts the state hash from a block without validating the block, which a diverged state might
 * wrongly reject.
 */
export function stateHashIn({ payload }: Block): string | undefined {
  const json = parseJson(payload, "the payload", ok);
  const state = json.ok && isRecord(json.value) ? json.value["state"] : undefined;
  return typeof state === "string" ? state : undefined;
}
