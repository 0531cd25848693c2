import { expect, test } from "vitest";
import { logStatus } from "./log-status.ts";

test("only the heights of f + 1 members say that a node is behind", () => {
  const tally = { committee: ["a", "b", "c", "d"], witnesses: 2, head: {}, nameOf: String };
  const behindWith = (heights) => {
    const peers = new Map(Object.entries(heights).map(([peer, height]) => [peer, { height }]));
    const replica = { self: "a", peers, height: 10, round: 0, activeMs: null };
    return logStatus(replica, tally, { isConnected: () => true }, 0).behind;
  };
  expect(behindWith({ b: 900, c: 110, d: 10 })).toBe(100);
  expect(behindWith({ b: 900, c: 10, learner: 900, leaver: 900 })).toBe(0);
});
