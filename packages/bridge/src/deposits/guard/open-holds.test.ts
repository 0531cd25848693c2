import { expect, test } from "vitest";
import { OpenHolds } from "./open-holds.ts";

const event = (kind, block, logHash) => ({ kind, logHash, at: { block } });

test("a move ends earlier holds, and a log that is held again has its newest event", () => {
  const holds = new OpenHolds();
  for (const logHash of ["a", "b"]) {
    holds.note(event("held", 1, logHash));
    holds.resolve(logHash, 100);
  }
  holds.note(event("moved", 2));
  expect(holds.confirmed).toEqual([]);
  holds.note(event("held", 3, "b"));
  holds.note(event("held", 1, "b"));
  holds.resolve("a", null);
  holds.resolve("b", 200);
  expect(holds.confirmed).toEqual([{ ...event("held", 3, "b"), until: 200 }]);
  expect(holds.candidates).toEqual(["b"]);
});
