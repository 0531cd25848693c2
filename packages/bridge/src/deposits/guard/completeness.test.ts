import { expect, test } from "vitest";
import { checkCompleteness } from "./completeness.ts";

/** A guard with three payments. Its endpoints show no contract at old blocks, as some pruned nodes do. */
function guardOf(deployedAtBlock, changes) {
  const history = {
    guard: { origin: async () => null, paidAndHeldCount: async () => 3, resumedAt: async () => 0 },
    firstBlockOf: async () => deployedAtBlock,
    newestEvents: async () => [{ kind: "paused", at: { block: 20 } }],
  };
  return { history, block: 900, origin: {}, status: { isPaused: false }, ...changes };
}

// Zero stands for a deployment that the logs do not show.
test.each([
  [10, "unconfirmed", "consistent"],
  [50, "incomplete", "incomplete"],
  [0, "incomplete", "incomplete"],
])(
  "empty state before block 50 is pruned only if the guard is known to be older: block %i",
  async (deployedAtBlock, byCount, byPause) => {
    const counting = guardOf(deployedAtBlock, { isApprovalGuard: true });
    const paused = guardOf(deployedAtBlock, { status: { isPaused: true } });
    expect((await checkCompleteness(counting, [{ kind: "paid" }], 50)).kind).toBe(byCount);
    expect((await checkCompleteness(paused, [], 50)).kind).toBe(byPause);
  },
);
