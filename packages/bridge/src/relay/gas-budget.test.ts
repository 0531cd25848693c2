import { relaySchema } from "@quorate/platform/settings";
import { prng, SimClock } from "@quorate/testkit";
import { describe, expect, onTestFinished, test } from "vitest";
import { GasBudget } from "./gas-budget.ts";
import { RelayState } from "./state.ts";

const FIRST_TRY = { isRetry: false };

function setUp(sender) {
  const settings = relaySchema.shape.sender.parse(sender);
  const state = new RelayState(":memory:", 0, "");
  onTestFinished(() => state.close());
  const budget = new GasBudget(settings, { state, clock: new SimClock() });
  /** @param burns whether it uses its whole limit on the chain */
  const pay = (needed, burns = false, tries = FIRST_TRY) => {
    const gasLimit = BigInt(Math.min(2 * needed, settings.paymentGasMax));
    const grant = budget.grant({ gasNeeded: BigInt(needed), gasLimit }, tries);
    if (grant.kind !== "charged") return grant.kind;
    const used = burns ? grant.gasLimit : BigInt(needed);
    budget.settle(grant, used);
    return Number(used);
  };
  return pay;
}

test.each([1, 2, 3, 4, 5])("costly payments use at most half of a day's gas, seed %i", (seed) => {
  const random = prng(seed);
  const pay = setUp({ dailyGasMax: 10_000_000 });
  let costly = 0;
  for (let payments = 0; payments < 80; payments++) {
    const isRetry = random.below(4) === 0;
    const used = pay(150_000 + random.below(350_000), random.below(2) === 0, { isRetry });
    if (typeof used === "number" && (isRetry || used > 250_000)) costly += used;
  }
  expect(costly).toBeGreaterThan(4_000_000);
  expect(costly).toBeLessThanOrEqual(5_000_000);
});

test("a recipient that simulates cheaply gets only the usual gas once that half is used", () => {
  const pay = setUp({ dailyGasMax: 2_000_000 });
  expect([1, 2, 3].map(() => pay(240_000, true))).toEqual([480_000, 480_000, 250_000]);
});

test("ordinary payments may use the whole day's gas, and leave the costly ones their turn", () => {
  const pay = setUp({ dailyGasMax: 2_000_000 });
  for (let payments = 0; payments < 10; payments++) pay(133_000);
  expect([pay(400_000), pay(133_000), pay(133_000)]).toEqual([400_000, 133_000, "exhausted"]);
});

test.each([
  [{}, "deferred"],
  [{ usualGasMax: 450_000 }, 450_000],
  [{ paymentGasMax: 900_000, dailyGasMax: 1_400_000 }, 450_000],
])("with %j, a first payment passes a small day's gas, and a second is %s", (sender, second) => {
  const pay = setUp({ dailyGasMax: 950_000, ...sender });
  expect([pay(450_000), pay(450_000)]).toEqual([450_000, second]);
});

describe("where a storage slot costs 86,000 gas more", () => {
  const AMSTERDAM = { isRetry: false, slotSurcharge: 86_000n };
  const dayOf = (sender, gas) => {
    const pay = setUp({ dailyGasMax: 20_000_000, ...sender });
    for (let paid = 0; ; paid++) {
      const outcome = pay(gas, false, AMSTERDAM);
      if (outcome !== gas) return [paid, outcome];
    }
  };

  test("payments to new accounts may use the whole day's gas", () => {
    expect(dayOf({}, 425_000)).toEqual([46, "exhausted"]);
  });

  test("dearer payments still get only half", () => {
    expect(dayOf({ paymentGasMax: 1_000_000 }, 600_000)).toEqual([16, "deferred"]);
  });

  test("an explicit sender.usualGasMax is not raised", () => {
    expect(dayOf({ usualGasMax: 250_000 }, 425_000)).toEqual([23, "deferred"]);
  });
});

test("a retry above half of a small day's gas passes on a day without other payments", () => {
  const pay = setUp({ dailyGasMax: 950_000 });
  const retry = () => pay(450_000, false, { isRetry: true });
  expect([retry(), retry()]).toEqual([450_000, "deferred"]);
});

describe("when the wall clock jumps", () => {
  const HOUR_MS = 3_600_000;
  const DAILY = 500_000n;

  /** A budget whose whole day's gas is booked, on a wall clock that is wrong by this many hours. */
  function useUp(errorHours) {
    const time = { hours: 0, errorHours };
    const clock = {
      nowMs: () => (500_000 + time.hours + time.errorHours) * HOUR_MS,
      monotonicMs: () => time.hours * HOUR_MS,
    };
    const settings = relaySchema.shape.sender.parse({ dailyGasMax: Number(DAILY) });
    const state = new RelayState(":memory:", 0, "");
    onTestFinished(() => state.close());
    const start = () => new GasBudget(settings, { state, clock });
    const budget = start();
    const charge = budget.grant({ gasNeeded: DAILY, gasLimit: DAILY }, FIRST_TRY);
    return { time, budget, charge, start };
  }

  test.each([
    [0, 1_000, 0],
    [0, -1_000, 0],
    [1_000, 0, 0],
    [-1_000, 0, 0],
    [8, 0, 0],
  ])("gas counts for one day, with errors of %i, %i and %i hours", (first, ...later) => {
    const { time, budget } = useUp(first);
    for (time.errorHours of later) expect(budget.hasRoomFor(1n)).toBe(false);
    time.hours = 24;
    expect(budget.hasRoomFor(1n)).toBe(false);
    time.hours = 25;
    expect(budget.hasRoomFor(DAILY)).toBe(true);
  });

  test("gas that an earlier process has booked in the future is clamped once", () => {
    const { time, start } = useUp(1_000);
    time.errorHours = 0;
    for (time.hours of [0, 24]) expect(start().hasRoomFor(1n)).toBe(false);
    time.hours = 25;
    expect(start().hasRoomFor(DAILY)).toBe(true);
  });

  test("a refund never adds to a later day's gas", () => {
    const { time, budget, charge } = useUp(8);
    time.errorHours = 0;
    budget.followClock();
    budget.settle(charge, 0n);
    time.hours = 25;
    expect(budget.hasRoomFor(DAILY + 1n)).toBe(false);
  });
});
