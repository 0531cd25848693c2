import { expect, test } from "vitest";
import { openPaymentBook } from "./payment-book.ts";

const [OWN, FORGED] = ["0x01", "0x02"];

/** A guard whose events lie before the search, so that only its views tell a deposit's state. */
const guardWith = ({ paid = null, settled = null, hold = null }) => ({
  block: 9,
  isApprovalGuard: true,
  history: {
    listingProblems: ["an endpoint omits logs"],
    // The search ends early, so it is not checked for completeness.
    events: () => [{ from: 5, found: [] }],
    guard: { paidHashOf: () => paid, settledHashOf: () => settled, holdOf: () => hold },
  },
});

test.each([
  [{}, "unpaid", false],
  [{ hold: { until: 1 } }, "held", false],
  [{ paid: OWN }, "paid", false],
  [{ paid: FORGED }, "displaced", false],
  [{ settled: OWN }, "paid", true],
  [{ settled: FORGED }, "displaced", false],
  [{ paid: FORGED, settled: OWN }, "paid", true],
  [{ paid: OWN, settled: FORGED }, "paid", false],
])("a deposit at a guard with %j is %s", async (views, state, isSettled) => {
  const warnings = [];
  const reporter = { onProgress: () => {}, onWarning: (text) => warnings.push(text) };
  const book = await openPaymentBook(guardWith(views), 0, reporter);
  expect(await book.take({ key: "0x0a", hash: OWN })).toEqual({ state, isSettled });
  expect(warnings).toContain("an endpoint omits logs");
});
