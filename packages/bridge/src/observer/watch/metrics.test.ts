import { memoryMetrics } from "@quorate/testkit";
import { expect, test } from "vitest";
import { watchStateGauges } from "./metrics.ts";
import { idleState } from "./watch-state.ts";

function gaugesOf(state) {
  const metrics = memoryMetrics();
  watchStateGauges(metrics, () => state);
  return (name, labels) => metrics.value(`observer_watch_${name}`, labels);
}

test("the gauges follow a watch's lapses, suspects and announcements", () => {
  const state = idleState({ reason: "stopped" }, 0, null);
  const gauge = gaugesOf(state);
  const health = () => [
    gauge("counts"),
    gauge("blind"),
    ...["stopped", "funds"].map((reason) => gauge("lapse", { reason })),
  ];
  state.lapses.push({ reason: "behind" });
  expect(health()).toEqual([0, 1, 1, 0]);
  const announcements = [{ call: "settle(0x01)" }, { call: "setDelay(60)" }];
  Object.assign(state, { lapses: [], isBlind: false, overdue: { count: 3 }, announcements });
  expect(health()).toEqual([1, 0, 0, 0]);
  const names = ["overdue", "announcements", "dangerous_announcements", "can_approve"];
  expect(names.map((name) => gauge(name))).toEqual([3, 2, 1, Number.NaN]);
  expect(gauge("holds_awaiting_approval")).toBe(0);
});

test("a guardian is named while a late hold lacks its approval, and cleared once it has left", () => {
  const guardians = ["0x01", "0x02", "0x03"];
  const longestWaiting = [
    { isLate: true, missing: ["0x01", "0x02"] },
    { isLate: true, missing: ["0x01"] },
    { isLate: false, missing: ["0x03"] },
  ];
  const state = { approvals: { guardians, longestWaiting, waiting: 3, obstacle: null } };
  const gauge = gaugesOf(state);
  const approvals = () => [
    gauge("can_approve"),
    gauge("holds_awaiting_approval"),
    guardians.map((guardian) => gauge("approval_missing", { guardian })),
  ];
  expect(approvals()).toEqual([1, 3, [1, 1, 0]]);
  state.approvals = { guardians: ["0x04"], longestWaiting: [], waiting: 0, obstacle: "no funds" };
  expect(approvals()).toEqual([0, 0, [0, 0, 0]]);
});
