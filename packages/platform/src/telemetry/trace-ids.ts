import { createHash, randomBytes } from "node:crypto";
import type { TxId } from "@quorate/core";
import type { KnownSpan } from "@quorate/core/ports";

// The lengths of trace and span ids in hex digits, as W3C Trace Context defines them.
const TRACE_ID_DIGITS = 32;
const SPAN_ID_DIGITS = 16;

/** Joining with a slash is unambiguous, because no id contains one. */
const digestOf = (...parts: readonly string[]): string =>
  createHash("sha256").update(parts.join("/")).digest("hex");

/**
 * The id of a transaction's trace, the same in every process.
 * An operator gets it by `printf %s CLUSTER/TX | sha256sum | cut -c1-32`.
 */
export function traceIdOf(clusterId: string, txId: TxId): string {
  return digestOf(clusterId, txId).slice(0, TRACE_ID_DIGITS);
}

/**
 * A deterministic id for a span with a `knownAs` name, so that other processes can refer to it.
 * Other spans get a random id.
 */
export function spanIdOf(traceId: string, knownAs: KnownSpan | undefined): string {
  return knownAs === undefined
    ? randomBytes(SPAN_ID_DIGITS / 2).toString("hex")
    : digestOf(traceId, knownAs).slice(0, SPAN_ID_DIGITS);
}

/**
 * Hashes a transaction id to [0, 1). The transaction is traced if the result is below the sample
 * ratio, so all processes sample the same transactions without coordination.
 */
export function traceShareOf(txId: TxId): number {
  // FNV-1a, then MurmurHash3's finalizer, so that ids that differ only in their last digit are
  // spread evenly.
  let h = 0x811c9dc5;
  for (let i = 0; i < txId.length; i++) h = Math.imul(h ^ txId.charCodeAt(i), 0x01000193);
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return ((h ^ (h >>> 16)) >>> 0) / 2 ** 32;
}
