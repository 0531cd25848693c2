import { expect, test } from "vitest";
import { capacityOf } from "./capacity.ts";

test.each([3, 40, 5_000])(
  "a machine of %i ids a second is measured, and gets no burst that takes it over 6 s",
  async (perSecond) => {
    const times: number[] = [];
    const capacity = await capacityOf(async (ids) => {
      times.push((1_000 * ids) / perSecond);
      return times.at(-1);
    });
    expect(capacity).toBeCloseTo(perSecond);
    expect(Math.max(...times)).toBeLessThan(6_000);
  },
);

test("one stalled burst does not change the measurement, wherever it falls", async () => {
  for (let stalled = 0; stalled < 10; stalled++) {
    let count = 0;
    const capacity = await capacityOf(async (ids) => 10 * ids + (count++ === stalled ? 9_000 : 0));
    expect(capacity).toBe(100);
  }
});
