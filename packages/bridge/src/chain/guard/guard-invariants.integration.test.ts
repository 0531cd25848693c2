// QUORATE_PROPERTY_RUNS=10 plays ten times the seeds, from QUORATE_PROPERTY_SEED on. It also plants
// mistakes in the contract, which takes a compilation each.

import { expect, test } from "vitest";
import { BASIC_PAYOUTS, compileWithKit } from "../testing/compile-kit.ts";
import { playGuard } from "../testing/guard-play.ts";
import { useGuardStage } from "../testing/guard-stage.ts";

const RUNS = Number(process.env.QUORATE_PROPERTY_RUNS || 1);
const FIRST_SEED = Number(process.env.QUORATE_PROPERTY_SEED || 1);
const SEEDS = Array.from({ length: Math.ceil(3 * RUNS) }, (_, i) => FIRST_SEED + i);
const STEPS = 200;

const stage = await useGuardStage();
const seen = new Set();

test.each(SEEDS)(
  "seed %i: the guard follows its model, bounds a theft, and recovers",
  async (seed) => {
    for (const outcome of await playGuard(stage, seed, { steps: STEPS })) seen.add(outcome);
  },
);

test.runIf(FIRST_SEED === 1 && RUNS >= 1)("the seeds have reached each outcome", () => {
  const outcomes = `paid held cancelled unspent moved paused resumed announced done AlreadySpent
    NotRecorded WrongValue StillHeld TransferFailed EnforcedPause ExpectedPause NotAGuardian NotArmed
    NotOwner NotHeld NotAnnounced NotReady`;
  expect(seen).toEqual(new Set(outcomes.split(/\s+/)));
});

test.runIf(RUNS > 1).each([
  ["a move keeps the holds", "++moves;", ""],
  ["a resumption restarts no hold", "resumedAt = uint64(block.timestamp);", ""],
  ["a guardian is never used up", "_guardianOf[msg.sender] = Guardian.Used;", ""],
  ["a payment's refill counts twice", "bucket.updatedAt = uint64(block.timestamp);", ""],
  ["a move unspends a KEY whatever was paid", " || paidHashOf[key] != forged[i].logHash", ""],
  [
    "a faster refill needs no announcement",
    "capacity || isFaster",
    "capacity || (isFaster && false)",
  ],
  ["an announcement never lapses", "readyAt + ANNOUNCEMENT_SECONDS", "readyAt + 9999 days"],
])("a planted mistake is found: %s", async (_name, text, instead) => {
  const { GuardedPayout: contract } = compileWithKit(BASIC_PAYOUTS, {
    edit: (source) => source.replace(text, instead),
  });
  const playAll = async () => {
    for (const seed of SEEDS) await playGuard(stage, seed, { steps: STEPS, contract });
  };
  await expect(playAll()).rejects.toMatchObject({ name: "AssertionError" });
});
