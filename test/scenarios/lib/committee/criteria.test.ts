import { expect, test } from "vitest";
import { missedCriteria, whyInvalid } from "./criteria.ts";

const LOAD = { mainThread: 0.9, otherThread: 0.2 };
const CARRIED = { chain: 0.96, confirmations: 1.02, history: null };
const GOOD = {
  carried: CARRIED,
  node: LOAD,
  submitter: LOAD,
  machineBusy: 0.7,
  consensusP99Ms: 1_999,
  unfinished: 0,
  wrongValues: 0,
  duplicates: 0,
  undetected: 0,
  abortsMs: [99],
  uptime: 1,
  measuredSeconds: 10,
  peaksMiB: { "trustee-1": 450, submitter: 200 },
};

test.each([
  [{}, []],
  [{ consensusP99Ms: Infinity }, ["consensus within 2 s"]],
  [{ undetected: 1 }, ["every Byzantine node detected"]],
  [{ duplicates: 1 }, ["no duplicate submission"]],
  [{ unfinished: 1 }, ["every vote and result arrives"]],
  [{ wrongValues: 1 }, ["every vote and result arrives"]],
  [{ abortsMs: [5, 100] }, ["aborts within 100 ms"]],
  [{ uptime: Number.NaN }, ["99.99 % uptime"]],
  [{ carried: { ...CARRIED, chain: 0.9 } }, ["the chain keeps up"]],
  [{ carried: { ...CARRIED, confirmations: 0.6 } }, ["confirmations keep up"]],
  [{ carried: { ...CARRIED, history: Number.NaN } }, ["history keeps up"]],
  [{ peaksMiB: { "trustee-1": 200, submitter: 451 } }, ["no process above 450 MiB"]],
])("a run with %o misses %o", (change, missed) => {
  expect(missedCriteria({ ...GOOD, ...change })).toEqual(missed);
});

test("a run is invalid if it was short, the machine was too busy, or a thread had more than a core", () => {
  expect(whyInvalid(GOOD)).toBeNull();
  expect(whyInvalid({ ...GOOD, measuredSeconds: 9.9 })).toContain("less than 10 seconds");
  expect(whyInvalid({ ...GOOD, machineBusy: 0.81 })).toContain("81 % busy");
  expect(whyInvalid({ ...GOOD, submitter: { ...LOAD, otherThread: 1.2 } })).toContain("thread");
});
