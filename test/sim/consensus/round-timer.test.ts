import { faultsOf, quorumSizeOf } from "@quorate/bft-mode/consensus";
import { describe, expect, test } from "vitest";
import { World } from "./world.ts";

// All times are simulated, so they are the same on every machine.

const FAST = { delayMs: 20 };
/** A round then takes about 2.5 s, and a fixed timer allows 1 s, 1.5 s and then 2.25 s. */
const SLOW = { delayMs: 1_000 };
const firstOf = (count: number) => Array.from({ length: count }, (_, i) => i);

describe.for([4, 7])("among %i trustees", (trustees) => {
  const f = faultsOf(trustees);
  const spare = trustees - quorumSizeOf(trustees);

  /** Measures two rotations of slow blocks, after the timers have had one rotation to adapt. */
  function slowBlocks(fixedTimers: number, offline: number[] = []) {
    const world = new World(1, { trustees, fixedTimers });
    world.measure({ ...SLOW, offline, blocks: trustees });
    return world.measure({ ...SLOW, offline, blocks: 2 * trustees });
  }

  test("a slow block takes one proposal, and about three with fixed timers", () => {
    const [adaptive, fixed] = [slowBlocks(0), slowBlocks(trustees)];
    expect(adaptive.proposalsPerBlock).toBeLessThan(1.1);
    expect(fixed.proposalsPerBlock).toBeGreaterThan(2.5);
    expect(adaptive.msPerBlock).toBeLessThan(fixed.msPerBlock / 2);
  });

  test("the timeout rises to at most 8 s, and is back at 1 s after 2f + 1 fast blocks", () => {
    const world = new World(1, { trustees });
    expect(world.measure({ ...FAST, blocks: trustees }).longestTimeoutMs).toBe(1_000);
    expect(world.measure({ delayMs: 2_000, blocks: 2 * trustees }).longestTimeoutMs).toBe(8_000);
    // The packets of the next block are already under way.
    world.measure({ ...FAST, blocks: 1 });
    expect(world.measure({ ...FAST, blocks: 2 * f + 1 }).timeoutMs).toBe(1_000);
  });

  describe.for([
    ["in a row", firstOf(f)],
    ["spread out", firstOf(f).map((i) => 3 * i)],
  ] as const)("f faulty trustees %s", ([, faulty]) => {
    const victim = trustees - 1;

    /** The victim gets each proposal at once, and the others just before their timeout. */
    const stall = (from, to, { kind }) =>
      faulty.includes(from) && kind === "proposal" && to !== victim ? 0.85 : 0;

    test("cannot lengthen the timeout by stalling as leaders", () => {
      const world = new World(1, { trustees });
      const run = world.measure({ ...FAST, hold: stall, blocks: 5 * trustees });
      // The stalled blocks become final in their first round, so they are timed.
      expect(run.proposalsPerBlock).toBeLessThan(1.1);
      expect(run.msPerBlock).toBeGreaterThan((800 * f) / trustees);
      expect(run.longestTimeoutMs).toBe(1_000);
    });

    test("cannot keep a long timeout long by stalling as leaders", () => {
      const world = new World(1, { trustees });
      expect(world.measure({ ...SLOW, blocks: 2 * trustees }).timeoutMs).toBeGreaterThan(4_000);
      expect(world.measure({ ...FAST, hold: stall, blocks: trustees + 1 }).timeoutMs).toBe(1_000);
    });

    test("cannot lengthen the timeout by starting one trustee's timer early", () => {
      // If the victim left the round alone, the others would have to wait for these late votes.
      const hold = (from, _to, { kind }) =>
        faulty.includes(from) && kind === "statement" ? 0.7 : 0;
      const asking = { from: faulty[0], to: victim };
      const world = new World(1, { trustees });
      const run = world.measure({ ...FAST, asking, hold, blocks: 5 * trustees });
      expect(run.longestTimeoutMs).toBe(1_000);
    });
  });

  test.for([...new Set([1, spare, spare + 1, trustees - 1])])(
    "%i fixed timers beside adaptive ones are about as fast as fixed timers alone, or faster",
    (fixedTimers) => {
      // With f trustees offline, every round needs the trustees that have the shorter timeout.
      for (const offline of [[], firstOf(f).map((i) => trustees - 1 - 2 * i)]) {
        const [mixed, fixed] = [slowBlocks(fixedTimers, offline), slowBlocks(trustees, offline)];
        expect(mixed.msPerBlock).toBeLessThan(1.25 * fixed.msPerBlock);
      }
    },
  );
});
