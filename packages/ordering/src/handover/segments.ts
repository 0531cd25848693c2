import type { Charter, LogRestart, SignedCharter } from "@quorate/core";
import type { Head } from "../replicated/state.ts";

/**
 * The blocks between two restarts of the log. Each segment has its own signing domain, so a trustee
 * that has forgotten its statements can contradict none of them in the next segment.
 */
export interface Segment {
  /** The charter that began it. Its epoch numbers the segment, and its fingerprint is the domain. */
  readonly charter: Charter;
  /** The log has yet to adopt that charter. The next block must do so, signed by its trustees. */
  readonly isOpening: boolean;
  /** Its last block, once a charter in the contract has named one. */
  readonly end: LogRestart | null;
  /** That restart has dropped blocks that this node has executed. */
  readonly isDropped: boolean;
}

/**
 * The segment of the block after `head`.
 * @param verified the charters that this node has found in the contract
 */
export function segmentAfter(
  head: Pick<Head, "height" | "hash" | "charters">,
  verified: readonly SignedCharter[],
): Segment {
  // A restart that fails is corrected by another one, so the newest counts. One that
  // names an earlier segment drops this one whole.
  const successorOf = ({ epoch }: Charter): Charter | undefined =>
    verified.findLast(
      ({ charter }) => charter.epoch > epoch && (charter.restart?.segment ?? Infinity) <= epoch,
    )?.charter;
  const current = lastRestartIn(head.charters);
  const next = successorOf(current);
  const isOpening = next !== undefined && next.restart?.hash === head.hash;
  const charter = isOpening ? next : current;
  const end = successorOf(charter)?.restart ?? null;
  const isDropped = end !== null && (end.segment < charter.epoch || end.height <= head.height);
  return { charter, isOpening, end, isDropped };
}

/** The newest charter that restarts the log, or else the first one. */
export function lastRestartIn(charters: readonly SignedCharter[]): Charter {
  return charters.reduce((last, one) => (one.charter.restart ? one : last)).charter;
}
