import { PAYLOAD_CHARS_MAX } from "@quorate/consensus";
import { charterToJson } from "@quorate/core";
import { expect, test } from "vitest";
import { clusterOf } from "../testing/bench.ts";
import { fittingOneBlock } from "./charter-change.ts";

const pendingOf = (trustees) =>
  Array(40).fill({ charter: clusterOf({ trustees, threshold: trustees }).set, signatures: [] });

test("a long row of pending charters is cut to what a block holds", () => {
  expect(fittingOneBlock(pendingOf(4))).toHaveLength(33);
  const large = fittingOneBlock(pendingOf(100));
  expect(large.length).toBeGreaterThan(0);
  expect(JSON.stringify(large.map(charterToJson)).length).toBeLessThan(PAYLOAD_CHARS_MAX / 2);
});
