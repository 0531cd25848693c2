import { expect, test } from "vitest";
import { QuotaEstimate } from "./quota-estimate.ts";

const GIB = 1024 ** 3;

test("the quota is etcd's default until the file or an alarm shows another, and a setting wins", () => {
  const estimate = new QuotaEstimate();
  const quotaAt = (gib, alarms = [], quotaBytes = null) =>
    estimate.complete({ dbSizeBytes: gib * GIB, dbSizeInUseBytes: 0, quotaBytes, alarms })
      .quotaBytes / GIB;
  expect(quotaAt(1)).toBe(2);
  expect(quotaAt(2.5)).toBe(4);
  expect(quotaAt(3, ["NOSPACE"])).toBe(3);
  // Defragmented, and not yet disarmed.
  expect(quotaAt(1, ["NOSPACE"])).toBe(3);
  expect(quotaAt(1)).toBe(3);
  expect(quotaAt(1, [], 8 * GIB)).toBe(8);
});
