import { expect, test } from "vitest";
import { RecentAborts } from "./recent-aborts.ts";

const ABORTED = "ABORTED_BYZANTINE";
const DAY_MS = 86_400_000;

function stage() {
  const state = { nowMs: 10 * DAY_MS, statuses: new Map() };
  const aborts = new RecentAborts({
    clock: { nowMs: () => state.nowMs },
    view: { status: (txId) => state.statuses.get(txId) ?? null },
  });
  const stored = (txId, agoMs) => ({
    txId,
    status: ABORTED,
    record: { reason: "SPLIT_VOTE", openedAtMs: state.nowMs - agoMs },
  });
  const write = (txId, status) => {
    state.statuses.set(txId, status);
    aborts.onChanges({ changes: [{ kind: "record", ...stored(txId, 0) }] });
  };
  return { state, aborts, stored, write, ids: () => aborts.list().aborts.map(({ txId }) => txId) };
}

test("aborts are listed for two days, newest first, whatever the order of the sweep", () => {
  const { state, aborts, stored, write, ids } = stage();
  write("live", ABORTED);
  aborts.onListed([stored("hour", 3_600_000), stored("old", 3 * DAY_MS), stored("day", DAY_MS)]);
  expect(ids()).toEqual(["live", "hour", "day"]);
  state.nowMs += 1.5 * DAY_MS;
  expect(ids()).toEqual(["live", "hour"]);
});

test("an abort that has become a result is not listed, even if an older page still has it", () => {
  const { aborts, stored, write, ids } = stage();
  write("a", ABORTED);
  write("a", "SUBMITTED");
  aborts.onListed([stored("a", 0)]);
  expect(ids()).toEqual([]);
});

test("of many aborts only the newest thousand are kept", () => {
  const { aborts, stored, ids } = stage();
  // 7,919 is prime, so this visits each age once, out of order.
  const ages = Array.from({ length: 10_000 }, (_, i) => (i * 7_919) % 10_000);
  aborts.onListed(ages.map((agoMs) => stored(`${agoMs}`, agoMs)));
  expect(ids()).toEqual(Array.from({ length: 1_000 }, (_, agoMs) => `${agoMs}`));
  expect(aborts.list().isFull).toBe(true);
});
