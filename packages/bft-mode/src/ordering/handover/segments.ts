import type { Charter, LogRestart, SignedCharter } from "@quorate/core";
import { lastRestartIn } from "../replicated/charter-change.ts";
import type { Head } from "../replicated/state.ts";

/**
 * The blocks between two restarts of the consensus log. Each segment has its own signing domain, so
 * a trustee that has forgotten its statements can contradict none of them in the next segment.
 */
export interface Segment {
  /**
   * The charter that began the segment. Its epoch numbers the segment, and its fingerprint is the
   * signing domain.
   */
  readonly charter: Charter;
  /**
   * True if the consensus log has not yet adopted the segment's charter. The next block must adopt
   * it, and is signed by that charter's trustees.
   */
  readonly isOpening: boolean;
  /** The segment's last block, once a restart charter in the contract has named it. */
  readonly end: LogRestart | null;
  /** True if the restart that ends this segment has dropped blocks that this node has executed. */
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
  // A failed restart is corrected by a later one, so the newest restart wins. A restart that names
  // an earlier segment drops this whole segment.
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
