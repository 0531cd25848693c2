import { SimClock } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { word } from "../../../deposits/testing/entry.ts";
import { openWatchFile } from "../watch-file.ts";
import { HoldBook } from "./hold-book.ts";
import { APPROVAL_LIMITS } from "./limits.ts";

const POLL_MS = 2_000;
const OPEN = { approvers: [], lateAtMs: 100 };
const CLOSED = { stage: "closed", closure: { block: 5, hash: word(5) } };

/** The holds are numbered from 0, and the first is the largest. */
function setUp(count) {
  const clock = new SimClock();
  const database = openWatchFile(":memory:", {});
  onTestFinished(() => database.close());
  const book = new HoldBook(database, clock, POLL_MS);
  const add = (ordinal, kind = "held") => {
    const [key, amount] = [word(ordinal), BigInt(17 - ordinal)];
    book.add({ key, logHash: key, transactionHash: key, ordinal, kind, asset: "0x", amount }, 1);
  };
  for (let ordinal = 0; ordinal < count; ordinal++) add(ordinal);
  return { clock, book, add, holds: book.due() };
}

test.each([
  ["verified", { stage: "verified", ...OPEN }, APPROVAL_LIMITS.openCheckMsMax],
  ["closed", CLOSED, APPROVAL_LIMITS.closedCheckMsMax],
  ["unreadable", null, APPROVAL_LIMITS.openCheckMsMax],
])("the checks of a hold that stays %s back off, up to a limit", async (_, check, limitMs) => {
  const { clock, book } = setUp(1);
  for (let checks = 0; checks < 12; checks++) {
    const [hold] = book.due();
    if (check === null) book.postpone(hold);
    else book.noteCheck(hold, check);
    await clock.advance(Math.min(POLL_MS * 2 ** checks, limitMs) - 1);
    expect(book.due()).toEqual([]);
    await clock.advance(1);
  }
});

test("an event or an approval outranks a check that began before it", async () => {
  const { clock, book, add, holds } = setUp(3);
  add(0, "paid");
  add(1);
  book.noteApproved(word(2));
  for (const hold of holds) {
    book.noteCheck(hold, { stage: "verified", ...OPEN });
    book.forget(hold);
  }
  const stages = () =>
    book
      .due()
      .map(({ stage }) => stage)
      .toSorted();
  expect(stages()).toEqual(["closed", "new"]);
  await clock.advance(APPROVAL_LIMITS.readBackMs);
  expect(stages()).toEqual(["approved", "closed", "new"]);
});

test("only open holds that lack approvals wait, the longest first", () => {
  const { book, holds } = setUp(4);
  expect(book.describeUnverified()).toBeNull();
  const checks = [
    { stage: "unverified", why: "it is not final", approvers: [], lateAtMs: 200 },
    { stage: "approved", approvers: ["0x01"], lateAtMs: 100 },
    { stage: "approved", approvers: ["0x01", "0x02"], lateAtMs: 50 },
    CLOSED,
  ];
  checks.forEach((check, at) => book.noteCheck(holds[at], check));
  expect([book.countWaiting(2), book.countWaiting(2, 100)]).toEqual([2, 1]);
  expect(book.longestWaiting(2)).toEqual([
    { transactionHash: word(1), ordinal: 1, approvers: ["0x01"], lateAtMs: 100 },
    { transactionHash: word(0), ordinal: 0, approvers: [], lateAtMs: 200 },
  ]);
  expect(book.describeUnverified()).toContain(checks[0].why);
});
