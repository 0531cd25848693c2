import { unwrap } from "@quorate/core";
import { expect, test } from "vitest";
import { readRecord } from "./values.ts";

const HASH = `0x${"ab".repeat(32)}`;

const withChain = (chain: unknown): string =>
  JSON.stringify({
    epoch: 1,
    excluded: [],
    openedAtMs: 1,
    deadlineAtMs: 2,
    value: "7",
    unanimous: false,
    thresholdAtMs: null,
    reason: null,
    offenders: [],
    absent: null,
    chain,
  });

test.each([[HASH], [""]])(
  "a record names a chain transaction by its hash, or none: %o",
  (txHash) => {
    const chain = { txHash, blockNumber: "12" };
    expect(unwrap(readRecord(withChain(chain))).chain).toEqual(chain);
  },
);

test.each([
  { txHash: "\u001b[2K", blockNumber: "12" },
  { txHash: `${HASH}\n`, blockNumber: "12" },
  { txHash: HASH, blockNumber: "12\u001b[2K" },
  { txHash: HASH, blockNumber: "" },
  { txHash: HASH },
])("a record with other text there is unreadable: %o", (chain) => {
  expect(readRecord(withChain(chain)).ok).toBe(false);
});
