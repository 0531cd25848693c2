// @module-tag sweeps

import { scratchFile } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { fixturesOf, readGzipped } from "./lib/fixtures.ts";
import { recordBlocks } from "./lib/record-blocks.ts";
import { openStateMachine } from "./lib/recorded-log.ts";
import { CURRENT, has, RELEASED, releaseOf, type Tag } from "./lib/releases.ts";

const recordingOf = (tag: Tag) => readGzipped(fixturesOf(tag).blocks);

async function expectSameVerdicts(recorded) {
  const { state, tally, judge } = await openStateMachine(CURRENT, scratchFile("blocks"));
  onTestFinished(() => state.db.close());
  for (const { block, verdict } of recorded)
    expect(await judge(block), `block ${block.height}`).toBe(verdict);
  return { recorded, state, tally };
}

test("under rules version 1 each block has the validity and the effect that it had in 0.1.0", async () => {
  const { recorded, state, tally } = await expectSameVerdicts(recordingOf(releaseOf("0.1.0")));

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

test.each(RELEASED.filter((tag) => has(tag, "rules-2") && !has(tag, "rules-3")))(
  "under rules version 2 each block has the validity, state hash and snapshot that it had in $version",
  async (tag) => {
    const { recorded, state, tally } = await expectSameVerdicts(recordingOf(tag));

    // What the recording covers.
    expect(tally.head.charters.map(({ charter }) => charter.rules.version)).toEqual([
      1, 2, 2, 2, 2,
    ]);
    const valid = recorded.filter(({ verdict }) => verdict !== "invalid");
    expect(recorded.length - valid.length).toBeGreaterThan(10);
    expect(valid.filter(({ verdict }) => verdict.includes(" top/")).length).toBeGreaterThan(5);
    for (const field of ['"expired":["', '"deliveries":[{', '"anchor":{'])
      expect(
        valid.some(({ block }) => block.payload.includes(field)),
        field,
      ).toBe(true);
    expect(tally.tx("stuck-60").snapshot.record.reason).toBe("QUORUM_UNREACHABLE");
    expect(new Set(state.violationsAfter("", 1_000).map(({ type }) => type)).size).toBe(3);
  },
);

test.each(RELEASED.filter((tag) => has(tag, "rules-3")))(
  "under rules version 3 each block has the validity, state hash and snapshot that it had in $version",
  async (tag) => void (await expectSameVerdicts(recordingOf(tag))),
);

test("the blocks that a release freezes cover rules version 3", async () => {
  const { recorded, tally } = await expectSameVerdicts(await recordBlocks(CURRENT));
  const versions = tally.head.charters.map(({ charter }) => charter.rules.version);
  expect(versions).toEqual([1, 2, 3, 3, 3, 3, 3]);
  const signed = recorded.filter(({ block }) => block.payload.includes('"timers":'));
  const valid = signed.filter(({ verdict }) => verdict !== "invalid");
  expect(signed.length - valid.length).toBeGreaterThan(10);
  expect(valid.filter(({ verdict }) => verdict.includes(" top/")).length).toBeGreaterThan(5);
  expect(tally.tx("whole-95").snapshot.status).toBe("CONFIRMED");
  expect(tally.tx("stuck-100").snapshot.record.reason).toBe("QUORUM_UNREACHABLE");
});
