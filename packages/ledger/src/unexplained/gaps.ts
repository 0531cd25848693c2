// Estimates when each gap (a stretch of missing commits) in a ledger began and ended. The entry
// that marks a gap has no timestamp, so the times come from the surrounding entries.

import type { NodeId } from "@quorate/core";
import type { Shard } from "../shard.ts";

/** The time range of a gap, in ms since the Unix epoch. */
export interface Period {
  /** The entry that marks the gap, as YEAR/ENTRY. */
  readonly gap: string;
  readonly fromMs: number;
  readonly untilMs: number;
}

interface OpenGap {
  readonly gap: string;
  readonly fromMs: number;
  /** The time of each trustee's last vote before the gap. */
  readonly before: ReadonlyMap<NodeId, number>;
  /** The time of each trustee's first new vote after the gap. */
  readonly after: Map<NodeId, number>;
}

/**
 * The reason of a gap at which the writer has lost nothing: the trustees could only not compare the
 * entries. Stored ledgers hold this text, so it must not change.
 */
export const uncomparedReason = (revision: number): string =>
  `etcd has compacted revision ${revision} before trustees compared what follows`;

/** Whether a gap with this reason has lost nothing. */
export const isUncompared = (reason: string): boolean =>
  reason === uncomparedReason(Number(/\d+/.exec(reason)?.[0]));

/**
 * Dates each gap that may have lost commits. A gap begins at the last votes before it. It ends at
 * the first new votes of t trustees, or at a later anchor or shard, or else at the checkpoint. Vote
 * times are the median over the trustees.
 * @param shards already replayed shards, which are read once more
 */
export async function periodsOfGaps(
  shards: readonly Shard[],
  certifiedMs: number,
): Promise<readonly Period[]> {
  const periods: Period[] = [];
  /** The time of each trustee's latest vote. The trustee that voted most recently comes last. */
  const lastVotes = new Map<NodeId, number>();
  /** Gaps whose end is not known yet, keyed by the number of entries before the gap. */
  const open = new Map<number, OpenGap>();
  const close = (position: number, { gap, fromMs }: OpenGap, atMs: number): void => {
    periods.push({ gap, fromMs, untilMs: Math.max(fromMs, atMs) });
    open.delete(position);
  };
  let threshold = 1;
  let position = -1;
  for (const shard of shards)
    for await (const { entry, index } of shard.entries(0)) {
      const { claim, placed } = entry;
      position++;
      if (claim.type === "charter") threshold = claim.charter.charter.threshold;
      else if (claim.type === "gap" && !isUncompared(claim.reason)) {
        const recent = [...lastVotes.values()].slice(-threshold);
        // A gap with no earlier votes has no lower bound: a ledger that was enabled late lacks all
        // earlier history.
        const fromMs = medianOf(recent, "lower") ?? Number.NEGATIVE_INFINITY;
        const gap = `${shard.head.year}/${index}`;
        open.set(position, { gap, fromMs, before: new Map(lastVotes), after: new Map() });
      } else if (claim.type === "anchor" || claim.type === "shard") {
        for (const [at, gap] of open)
          if (claim.type === "shard" || claim.size > at) close(at, gap, claim.timeMs);
      } else if (claim.type === "votes" && !placed) {
        const [{ nodeId, issuedAtMs }] = claim.part.votes;
        for (const [at, gap] of open) {
          // Ignore old votes, which trustees send again after a restore. They would date the gap's
          // end too early.
          const isNew = issuedAtMs > (gap.before.get(nodeId) ?? Number.NEGATIVE_INFINITY);
          if (isNew && !gap.after.has(nodeId)) gap.after.set(nodeId, issuedAtMs);
          if (gap.after.size >= threshold)
            close(at, gap, medianOf([...gap.after.values()], "upper") ?? certifiedMs);
        }
        lastVotes.delete(nodeId);
        lastVotes.set(nodeId, issuedAtMs);
      }
    }
  for (const [at, gap] of open) close(at, gap, certifiedMs);
  return periods;
}

function medianOf(times: readonly number[], ofTwo: "lower" | "upper"): number | undefined {
  const middle = (times.length - (ofTwo === "lower" ? 1 : 0)) / 2;
  return times.toSorted((a, b) => a - b)[Math.floor(middle)];
}
