import { emptySnapshot, parseEpoch, type TxRecord, type TxSnapshot, unwrap } from "@quorate/core";
import type { Standing } from "@quorate/engine";
import { txIdOf, valueOf } from "@quorate/testkit";
import { expect, test } from "vitest";
import { transactionJson } from "./views.ts";

const RECORD = {
  excluded: [],
  openedAtMs: 0,
  deadlineAtMs: 0,
  value: valueOf(666),
  unanimous: true,
  thresholdAtMs: 0,
  reason: "MINORITY_VOTE",
  offenders: [],
  absent: null,
  chain: { txHash: `0x${"ab".repeat(32)}`, blockNumber: "1" },
} as const;

function told(
  status: TxSnapshot["status"],
  standing: Standing,
  claim: number | null = 666,
): object {
  const record: TxRecord = { ...RECORD, epoch: unwrap(parseEpoch(1)) };
  const snapshot = { ...emptySnapshot(txIdOf("a")), status, record };
  return transactionJson({ ...snapshot, claim: claim === null ? null : valueOf(claim) }, standing);
}

test("a confirmed value is the one that the contract holds, whatever etcd says", () => {
  const standing = { status: "CONFIRMED", final: true, value: valueOf(7) } as const;
  expect(told("CONFIRMED", standing)).toMatchObject({ value: "7", reason: null, final: true });
  expect(told("COLLECTING", standing)).toMatchObject({ status: "CONFIRMED", value: "7" });
});

test("an aborted transaction has no value and is nowhere on the chain, whatever etcd says", () => {
  const standing = { status: "ABORTED_BYZANTINE", final: true, value: null } as const;
  expect(told("CONFIRMED", standing)).toMatchObject({ value: null, chain: null });
});

test("the value of what is under way is the claimed one, else the one that reached the threshold", () => {
  const standing = { status: "SUBMITTED", final: false, value: null } as const;
  expect(told("CONFIRMED", standing, 7)).toMatchObject({ value: "7", chain: null });
  expect(told("THRESHOLD_REACHED", standing, null)).toMatchObject({ value: "666" });
});

test("violations are listed in one order, however the node learned of them", () => {
  const violations = new Map([
    ["b", new Set(["SILENT_FAILURE", "MINORITY_VOTE"])],
    ["a", new Set(["SILENT_FAILURE"])],
  ]);
  const standing = { status: "COLLECTING", final: false, value: null };
  const view = transactionJson({ ...emptySnapshot(txIdOf("a")), violations }, standing);
  expect(view.violations.map(({ nodeId, type }) => `${nodeId} ${type}`)).toEqual([
    "a SILENT_FAILURE",
    "b MINORITY_VOTE",
    "b SILENT_FAILURE",
  ]);
});
