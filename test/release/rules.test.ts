import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { scratchFile } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { openStateMachine, RECORDED_LOG } from "./lib/recorded-log.ts";
import { CURRENT } from "./lib/releases.ts";

test("under rules version 1 each block has the validity and the effect that it had in 0.1.0", async () => {
  const recorded = JSON.parse(gunzipSync(readFileSync(RECORDED_LOG)).toString());
  const { state, tally, judge } = await openStateMachine(CURRENT, scratchFile("blocks"));
  onTestFinished(() => state.db.close());
  for (const { block, verdict } of recorded)
    expect(await judge(block), `block ${block.height}`).toBe(verdict);

  // What the recording covers.
  const violations = state.violationsAfter("", 1_000).map(({ type }) => type);
  expect(new Set(violations)).toEqual(
    new Set(["DOUBLE_VOTING", "MINORITY_VOTE", "SILENT_FAILURE"]),
  );
  const archived = state.db.column("SELECT status FROM tx WHERE day IS NULL");
  expect(new Set(archived)).toEqual(new Set([null, "CONFIRMED", "ABORTED_BYZANTINE"]));
  expect(recorded.filter(({ verdict }) => verdict === "invalid").length).toBeGreaterThan(10);
  expect(tally.charter.epoch).toBe(4);
});
