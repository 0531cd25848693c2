import type { CommittedEvent, NodeStatus } from "@quorate/api";
import { expect, test } from "vitest";
import { merged, onTheWay } from "./state.ts";

type Step = readonly [status: string, votes: number, newVotes: number];

test.each<[string, readonly Step[], { votes: number; decided: number }]>([
  ["an old transaction is confirmed", [["CONFIRMED", 4, 0]], { votes: 0, decided: 0 }],
  ["an old one gets a late vote", [["THRESHOLD_REACHED", 4, 1]], { votes: 1, decided: 0 }],
  ["an old one gets the vote it lacked", [["THRESHOLD_REACHED", 3, 1]], { votes: 1, decided: 1 }],
  [
    "a new one goes all the way",
    [
      ["COLLECTING", 2, 2],
      ["THRESHOLD_REACHED", 3, 1],
      ["CONFIRMED", 3, 0],
    ],
    { votes: 3, decided: 1 },
  ],
])("the chart counts only what is new when %s", (_, steps, counted) => {
  const events = steps.map(([status, length, newVotes]) => {
    const transaction = { txId: "tx", status, votes: Array.from({ length }) };
    return { type: "transaction", transaction, newVotes } as CommittedEvent;
  });
  const status = { threshold: 3 } as NodeStatus;
  const before = { transactions: [], counted: { votes: 0, decided: 0 }, status };
  expect(merged(before, events).counted).toEqual(counted);
});

test("an unknown queue is never counted as 0", () => {
  expect(onTheWay(null)).toBeNull();
  const none = { ASSIGNED: 0, INCLUDED: 0, ABORTED: 0, QUARANTINED: 0 };
  expect(onTheWay({ ...none, QUEUED: 1, CERTIFIED: 2, FINALIZED: 9 })).toBe(3);
});
