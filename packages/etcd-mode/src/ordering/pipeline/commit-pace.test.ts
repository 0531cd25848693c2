import { expect, test } from "vitest";
import { nodeAt } from "@quorate/testkit";
import { CLUSTER } from "../../../../engine/src/testing/fixtures.ts";
import { BATCHING } from "../wire-etcd.ts";
import { CommitPace } from "./commit-pace.ts";

test.each([
  [0, 0, [4, 154, 304]],
  [60_000, 0, [4, 1_004, 2_004]],
  [1_000, 1_000, [100, 3_100, 4_100]],
  [60_000, 60_000, [100, 5_100, 6_100]],
])("when owners take %i ms and own commits %i ms, ranks wait %j", (othersMs, commitMs, waitsMs) => {
  const pace = new CommitPace({ ...BATCHING, nodeId: nodeAt(CLUSTER, 0).nodeId });
  pace.othersMs.value = othersMs;
  pace.commitMs.value = commitMs;
  expect([0, 1, 2].map((rank) => pace.waitMs(rank))).toEqual(waitsMs);
});

test.each([
  [10, 600],
  [400, 1_200],
  [60_000, 1_500],
])(
  "under load, when commits take %i ms, an owner waits %i ms for more votes",
  (commitMs, waitMs) => {
    const pace = new CommitPace({ ...BATCHING, nodeId: nodeAt(CLUSTER, 0).nodeId });
    pace.commitMs.value = commitMs;
    for (const nowMs of [0, 20]) pace.opened(nowMs, 400);
    expect(pace.waitMs(0)).toBe(waitMs);
  },
);
