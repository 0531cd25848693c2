import { expect, test } from "vitest";
import { ok } from "../result.ts";
import { OPENED } from "../testing/votes.ts";
import { recordFromJson, recordJson } from "./record-json.ts";

const onChain = (txHash: string, blockNumber: string) => ({ chain: { txHash, blockNumber } });

test("a record's value is stored as decimal text", () => {
  expect(recordFromJson({ ...OPENED, value: "7" }, "")).toEqual(ok({ ...OPENED, value: 7n }));
});

test.for([
  ["no value", {}],
  ["a value", { value: "7" }],
  ["an abort", { reason: "DOUBLE_VOTING", offenders: ["t-1"], absent: [] }],
  ["a chain transaction", onChain(`0x${"ab".repeat(32)}`, "9".repeat(20))],
  ["a result that another account delivered", onChain("", "0")],
])("a record with %s is read whole", ([, change]) => {
  const json = { ...OPENED, ...change };
  expect(recordJson(json, "record")).toEqual(ok(json));
});

test.for([
  ["an unknown reason", { reason: "OTHER" }],
  ["a short hash", onChain("0xab", "1")],
  ["a negative block number", onChain("", "-1")],
  ["a fractional block number", onChain("", "1.5")],
  ["a block number of 21 digits", onChain("", "9".repeat(21))],
])("a record with %s is refused", ([, change]) => {
  expect(recordJson({ ...OPENED, ...change }, "record").ok).toBe(false);
});
