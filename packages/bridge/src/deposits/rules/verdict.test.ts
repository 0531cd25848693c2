import { expect, test } from "vitest";
import { paymentsAmong, verdictOn } from "./verdict.ts";

// The guard's first source block is 7.
test.each([
  ["true", "if the receipt has its hash at its position", { block: 7 }],
  ["displacing", "if another log is at its position", { ordinal: 0, block: 6 }],
  ["invented", "if no log is at its position", { ordinal: 2, block: 7 }],
  ["replayed", "before the first source block", { block: 6 }],
  ["true", "in the end block", { block: 9, endBlock: 9 }],
  ["late", "after the end block", { block: 10, endBlock: 9 }],
  ["late", "after a route of one block", { block: 8, endBlock: 7 }],
  ["true", "after an end that is left over from the previous guard", { block: 8, endBlock: 6 }],
])("a payment is %s %s", (verdict, _, { ordinal = 1, block, endBlock }) => {
  const transaction = { block, logHashes: ["0xa", "0xb"] };
  expect(verdictOn({ ordinal, logHash: "0xb" }, transaction, 7, endBlock)).toBe(verdict);
});

const event = (kind, key, logHash = key) => ({ kind, key, logHash });
const [a, b] = [event("paid", "a"), event("paid", "b")];
const genuine = event("paid", "a", "genuine");

test.each([
  ["a hold is not a payment", [a, event("held", "c")], [a]],
  [
    "a move ends only the payments that it unspends",
    [a, b, event("unspent", "a"), event("moved")],
    [b],
  ],
  ["an unspent key can be paid again", [a, event("unspent", "a"), genuine], [genuine]],
])("%s", (_, events, payments) => expect(paymentsAmong(events)).toEqual(payments));
