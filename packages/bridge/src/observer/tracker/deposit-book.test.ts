import { scratchFile } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { word } from "../../deposits/testing/entry.ts";
import { DepositBook, depositFileOf } from "./deposit-book.ts";
import { depositOfEvent } from "./transitions.ts";

function depositOf(number, fields) {
  const event = { key: word(number), hash: word(50 + number), transactionHash: word(90 + number) };
  const stored = { ...event, block: 10, attempt: 1, seenMs: number, isOpen: true };
  return { ...depositOfEvent(stored, true, 100 + number), ...fields };
}

/** The deposits are numbered from 1, and were seen in that order. */
function bookOf(...deposits) {
  const book = new DepositBook(":memory:", "a route");
  onTestFinished(() => book.close());
  deposits.forEach((fields, at) => book.put(depositOf(at + 1, fields)));
  return book;
}
const numbersOf = (deposits) => deposits.map(({ key }) => Number(key));

test("every field of a deposit outlasts a restart, but not a change of the route", () => {
  const deposit = depositOf(1, {
    log: { transactionHash: word(91), ordinal: 2, topics: [word(3)], data: "0x04" },
    to: "0x0b",
    amount: 2n ** 200n,
    asset: "0x0a",
    detail: { untilMs: 5, reason: "why", approvals: { required: 2 } },
    recordedMs: 6,
    heldMs: 7,
    paidMs: 8,
    paidIn: word(9),
  });
  const path = depositFileOf(scratchFile("observer.db"));
  const found = ["a route", "a route", "another route"].map((route) => {
    const book = new DepositBook(path, route);
    const before = book.get(deposit.key);
    book.put(deposit);
    book.close();
    return before;
  });
  expect(found).toEqual([undefined, deposit, undefined]);
  expect(path).toMatch(/observer\.deposits\.db$/);
});

test.each([
  [{}, [4, 3, 2, 1]],
  [{ limit: 1 }, [4]],
  [{ isUnpaid: true }, [4, 1]],
  [{ before: { seenMs: 3, key: word(4) } }, [3, 2, 1]],
  [{ by: "hash", value: word(2) }, [2]],
  [{ by: "hash", value: word(91) }, [2, 1]],
  [{ by: "recipient", value: "0x0b" }, [2, 1]],
  [{ by: "recipient", value: "0x0b", isUnpaid: true }, [1]],
])("the selection %j finds %j", (selection, numbers) => {
  const book = bookOf(
    { to: "0x0b" },
    { to: "0x0b", stage: "paid", transactionHash: word(91) },
    { stage: "unchecked" },
    { stage: "displaced", seenMs: 3 },
  );
  const all = { by: "all", value: null, isUnpaid: false, before: null, limit: 9 };
  expect(numbersOf(book.find({ ...all, ...selection }))).toEqual(numbers);
});

test("the figures of a stage follow its deposits", () => {
  const book = bookOf({ stage: "skipped" }, { stage: "payable" }, { stage: "payable" });
  const figures = () => [
    book.count("payable"),
    book.oldestSeenMs("payable"),
    book.payableSinceMs(),
  ];
  expect(figures()).toEqual([2, 2, 101]);
  book.remove(word(1));
  book.put(depositOf(2, { stage: "paid" }));
  expect(figures()).toEqual([1, 3, 103]);
  book.remove(word(3));
  expect(figures()).toEqual([0, null, null]);
});

const [REVERTS, PAID] = [{ stage: "reverts" }, { stage: "paid", amount: 1n }];
test.each([
  ["one revert", [REVERTS], undefined],
  ["two reverts", [REVERTS, REVERTS], 2],
  ["a payment between two reverts", [REVERTS, PAID, REVERTS], undefined],
  ["a payment of zero between them", [REVERTS, { ...PAID, amount: 0n }, REVERTS], 3],
  ["three reverts after a payment", [REVERTS, PAID, REVERTS, REVERTS, REVERTS], 4],
])("a run of reverts is judged right with %s", (_, deposits, number) => {
  expect(bookOf(...deposits).revertingRun()?.seenMs).toBe(number);
});

test("only the newest unpaid deposits are woken, and times far ahead are corrected", () => {
  const book = bookOf({}, {}, { stage: "paid" }, { stage: "paid", dueMs: 9_000 });
  book.wakeUnpaid(50, 1);
  book.clampDueTimes(40, 8_000);
  expect(numbersOf(book.due(50, 9))).toEqual([4, 2]);
});
