// What a source's endpoints have shown at their last poll. None of these functions sends a request.

import type { Hex } from "@quorate/core/ports";
import type { AgreedSource } from "./agreed-source.ts";

/**
 * When the oldest head of the last poll was requested, by the monotonic clock. It is before that
 * poll if another reader has supplied the head.
 */
export function oldestHeadMs(source: AgreedSource): number {
  const answering = source.endpointsAt(Number.NEGATIVE_INFINITY, "prompt");
  return Math.min(...answering.map(({ head }) => head.last?.askedMs ?? Infinity));
}

/**
 * Whether the endpoints that did not answer the last poll could complete a quorum for a block that
 * another endpoint has shown. A poll does not wait for slow endpoints if the others have advanced,
 * and a lagging endpoint advances between any two idle polls. So only a quick second poll finds out.
 */
export function mayHaveMissed(source: AgreedSource, block: number): boolean {
  const { quorum } = source.panel;
  const showing = source.endpointsAt(block, "prompt").length;
  return showing > 0 && showing < quorum && source.endpointsAt(block, "all").length >= quorum;
}

/** A block's hash, if that block was the head of a quorum of endpoints. Otherwise null. */
export function polledHashOf(source: AgreedSource, block: number): Hex | null {
  const hashes = source.endpointsAt(block, "prompt").flatMap((endpoint) => {
    const head = endpoint.head.last?.block;
    return head?.number === BigInt(block) ? { endpoint, value: head.hash } : [];
  });
  return source.panel.agreeing(hashes)[0]?.value ?? null;
}
