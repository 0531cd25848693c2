import type { CommittedEvent } from "@quorate/api";
import { expect, test } from "vitest";
import { merged, onTheWay } from "./state.ts";

test("what changed moves to the top and keeps what was known, and what was purged leaves", () => {
  const before = ["a", "b", "c"].map((txId) => ({ txId, status: "COLLECTING", epoch: 1 }) as const);
  const events = [
    { type: "transaction", transaction: { txId: "c", status: "CONFIRMED" } },
    { type: "transaction", transaction: { txId: "b", status: null } },
  ] as CommittedEvent[];
  expect(merged(before, events)).toEqual([{ txId: "c", status: "CONFIRMED", epoch: 1 }, before[0]]);
});

test("an unknown queue is never counted as 0", () => {
  expect(onTheWay(null)).toBeNull();
  const none = { ASSIGNED: 0, INCLUDED: 0, ABORTED: 0, QUARANTINED: 0 };
  expect(onTheWay({ ...none, QUEUED: 1, CERTIFIED: 2, FINALIZED: 9 })).toBe(3);
});
