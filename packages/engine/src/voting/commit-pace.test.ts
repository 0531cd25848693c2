import { expect, test } from "vitest";
import { nodeAt } from "@quorate/testkit";
import { CLUSTER } from "../testing/fixtures.ts";
import { PIPELINE } from "../testing/node-world.ts";
import { CommitPace } from "./commit-pace.ts";

test.each([
  [0, [4, 154, 304]],
  [1_000, [4, 3_004, 4_004]],
  [60_000, [4, 5_004, 6_004]],
])("when owners take %i ms, the first three ranks wait %j", (othersMs, waitsMs) => {
  const pace = new CommitPace({ ...PIPELINE, nodeId: nodeAt(CLUSTER, 0).nodeId });
  pace.othersMs.value = othersMs;
  expect([0, 1, 2].map((rank) => pace.waitMs(rank))).toEqual(waitsMs);
});
