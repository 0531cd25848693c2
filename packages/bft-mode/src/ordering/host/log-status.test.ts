import { expect, test } from "vitest";
import { isInStep, logStatus } from "./log-status.ts";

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

test.each([
  ["two members at its height or below", {}, true],
  ["one of them ahead", { b: { height: 11, rejoin: null } }, false],
  ["one of them without its journal", { b: { height: 1, rejoin: "nonce" } }, false],
  ["one of them silent", { silent: "c" }, false],
  ["its own journal lost", { standing: "rejoining" }, false],
])(
  "a node of four with %s is in step: %j, %s",
  (_, { silent, standing = "signing", ...changed }, is) => {
    const at = (height) => ({ height, rejoin: null });
    const all = { b: at(10), c: at(9), d: at(900), learner: at(10), ...changed };
    const replica = { self: "a", standing, height: 10, peers: new Map(Object.entries(all)) };
    expect(isInStep(replica, ["a", "b", "c", "d"], (peer) => peer !== silent)).toBe(is);
  },
);
