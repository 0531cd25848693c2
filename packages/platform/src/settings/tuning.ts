import { DEFAULT_RETENTION } from "@quorate/core";
import { z } from "zod";

// Tuning settings that few clusters need. Their defaults are in the code that composes each
// process.

const tuning = (min: number, max: number, help: string) =>
  z
    .number()
    .int()
    .min(min)
    .max(max)
    .exactOptional()
    .meta({ help: `tuning: ${help}` });

export const NODE_TUNING = {
  pipeline: z
    .strictObject({
      windowMs: tuning(
        0,
        1_000,
        "how long the votes on an id are collected for one commit to etcd",
      ),
      staggerMs: tuning(
        0,
        10_000,
        "how long each fallback node waits before it commits in place of the id's owner",
      ),
      batchMax: tuning(1, 1_000, "maximum ids in one commit to etcd"),
      batchesInFlightMax: tuning(1, 64, "maximum concurrent commits to etcd"),
    })
    .optional(),
  presenceTtlSeconds: tuning(2, 3_600, "how long etcd still lists a crashed node as online"),
};

export const PUBLISHER_TUNING = {
  windowMs: tuning(0, 1_000, "how long an idle node's votes are collected under one signature"),
  intervalMs: tuning(
    0,
    10_000,
    "the minimum time between a busy node's gossip frames; the same on all nodes",
  ),
};

export const SUBMITTER_TUNING = {
  claims: z
    .strictObject({
      windowMs: tuning(0, 10_000, "how long decided results are collected for one claim"),
      batchMax: tuning(1, 1_000, "maximum results in one claim"),
    })
    .optional(),
};

const share = (help: string) =>
  z
    .number()
    .gt(0)
    .lt(1)
    .exactOptional()
    .meta({ help: `tuning: ${help}` });

export const RETENTION_TUNING = {
  highMark: share(
    `the share of etcd's quota at which early purging begins; the default is ${DEFAULT_RETENTION.highMark}`,
  ),
  lowMark: share(
    `the share at which early purging ends; the default is ${DEFAULT_RETENTION.lowMark}`,
  ),
  compactionMarginRevisions: tuning(
    0,
    10_000_000,
    "how many of the newest revisions a compaction keeps",
  ),
};

export function areMarksInOrder(given: {
  readonly highMark?: number;
  readonly lowMark?: number;
}): boolean {
  const { highMark, lowMark } = { ...DEFAULT_RETENTION, ...given };
  return lowMark < highMark;
}
