import { describe, expect, test } from "vitest";
import { EVENT, rawLog, word } from "../../deposits/testing/entry.ts";
import {
  depositOfEvent,
  isOvertaken,
  withFinding,
  withLog,
  withOldPayment,
  withPayment,
} from "./transitions.ts";

const HOUR = 3_600_000;
const NOW = 100 * HOUR;
const PAUSE_MAX = 300_000;
const LOG = { ...rawLog(10, 1), ordinal: 0 };
const SOURCE_EVENT = { key: word(1), hash: word(2), block: 10, attempt: 1, seenMs: NOW - HOUR };
const PAYMENT = { logHash: word(2), asset: "0x0a", to: "0x0b", amount: 5n, paidIn: word(9) };

const depositWith = (fields) => ({
  ...depositOfEvent({ ...SOURCE_EVENT, isOpen: true }, true, NOW - 40_000),
  ...fields,
});

test.each([
  [{ isNew: true, isOpen: false }, "voting", NOW],
  [{ isNew: false, isOpen: true }, "voting", NOW],
  [{ isNew: false, isOpen: false }, "unchecked", null],
])("an event with %j begins as %s", ({ isNew, isOpen }, stage, dueMs) => {
  const deposit = depositOfEvent({ ...SOURCE_EVENT, isOpen }, isNew, NOW);
  expect(deposit).toMatchObject({ stage, dueMs, seenMs: NOW - HOUR, stageSinceMs: NOW });
});

test("the guard's recipient and amount outrank the log's, in either order", () => {
  const logged = withLog(depositWith({}), LOG, EVENT);
  expect(logged).toMatchObject({ log: LOG, to: `0x${word(7).slice(-40)}`, amount: 25n });
  const paid = { ...PAYMENT, log: LOG };
  expect(withPayment(logged, PAYMENT, NOW)).toMatchObject(paid);
  expect(withLog(withPayment(depositWith({}), PAYMENT, NOW), LOG, EVENT)).toMatchObject(paid);
});

test.each([
  ["makes an unpaid deposit due", { stage: "held" }, {}, { stage: "held", dueMs: NOW }],
  ["leaves a final payment closed", { stage: "paid", dueMs: null }, {}, { dueMs: null }],
  ["leaves an old deposit waiting", { stage: "unchecked", dueMs: null }, {}, { dueMs: null }],
  ["of a forgery only makes it due", {}, { logHash: word(3) }, { dueMs: NOW, amount: null }],
  ["of a hold keeps the payment", { paidIn: word(8) }, { paidIn: null }, { paidIn: word(8) }],
])("a guard's event %s", (_, before, event, after) => {
  expect(withPayment(depositWith(before), { ...PAYMENT, ...event }, NOW)).toMatchObject(after);
});

test.each([
  [24 * HOUR - 1, NOW + HOUR],
  [24 * HOUR, null],
])("an old deposit of %i ms that is found paid is due at %s", (ageMs, dueMs) => {
  const old = depositWith({ stage: "unchecked", seenMs: NOW - ageMs });
  const paid = { stage: "paid", stageSinceMs: NOW, dueMs, paidMs: null };
  expect(withOldPayment(old, PAYMENT, NOW)).toMatchObject({ ...paid, paidIn: word(9) });
  expect(withFinding(old, { stage: "paid" }, NOW, PAUSE_MAX)).toMatchObject(paid);
});

describe("a finding", () => {
  const held = (untilMs) => ({ stage: "held", untilMs });
  test.each([
    [
      "of a new stage is checked again soon, and notes the record",
      {},
      { stage: "payable", attempt: 3 },
      { stageSinceMs: NOW, dueMs: NOW + 3_000, recordedMs: NOW, attempt: 3, heldMs: null },
    ],
    [
      "of the same stage waits a quarter of the stage's age",
      { stage: "reverts" },
      { stage: "reverts", reason: "why" },
      { dueMs: NOW + 10_000, recordedMs: null, attempt: 1, detail: { reason: "why" } },
    ],
    [
      "keeps a skipped deposit's wait, up to the longest pause",
      { stage: "payable", stageSinceMs: NOW - HOUR, recordedMs: 7 },
      { stage: "skipped" },
      { stageSinceMs: NOW - HOUR, dueMs: NOW + PAUSE_MAX, recordedMs: 7 },
    ],
    [
      "forgets a record and a payment that a reorg has removed",
      { stage: "paid", recordedMs: 7, paidMs: 8, paidIn: word(9) },
      { stage: "voting" },
      { recordedMs: null, paidMs: null, paidIn: null },
    ],
    [
      "corrects times from a clock that was ahead",
      { seenMs: NOW + HOUR, stageSinceMs: NOW + HOUR },
      { stage: "voting" },
      { seenMs: NOW, stageSinceMs: NOW },
    ],
    ["of a hold is due when it ends", {}, held(NOW + 1), { dueMs: NOW + 1, heldMs: NOW }],
    ["of an ended hold is not due at once", { heldMs: 7 }, held(NOW), { dueMs: NOW + 3_000 }],
    ["does not date an old hold", { stage: "unchecked" }, held(NOW), { heldMs: null }],
    [
      "of a payment is checked once more",
      { log: LOG, seenMs: 0 },
      { stage: "paid" },
      { paidMs: NOW, dueMs: NOW + HOUR, log: LOG },
    ],
    [
      "of the same payment closes the deposit",
      { stage: "paid", paidMs: 7, log: LOG },
      { stage: "paid" },
      { paidMs: 7, dueMs: null, log: null },
    ],
    ["of a silent consumer is no payment", {}, { stage: "untracked" }, { paidMs: null }],
    [
      "of a displaced deposit is no payment either",
      { stage: "payable" },
      { stage: "displaced" },
      { stageSinceMs: NOW, paidMs: null, dueMs: NOW + 3_000 },
    ],
  ])("%s", (_, before, finding, after) => {
    const deposit = withFinding(depositWith(before), finding, NOW, PAUSE_MAX);
    expect(deposit).toMatchObject({ stage: finding.stage, ...after });
  });
});

test.each([
  ["payable", 300_000, 1, true],
  ["payable", 299_999, 1, false],
  ["payable", 300_000, 0, false],
  ["held", 300_000, 1, false],
  ["skipped", 0, 0, true],
])("%s for %i ms, before a deposit %i ms later, is overtaken: %s", (stage, ms, laterMs, is) => {
  const deposit = depositWith({ stage, stageSinceMs: NOW - ms });
  expect(isOvertaken(deposit, NOW - ms + laterMs, NOW)).toBe(is);
});
