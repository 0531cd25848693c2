import { parseEpoch, type TxRecord, unwrap } from "@quorate/core";
import { txIdOf, valueOf } from "@quorate/testkit";
import { expect, test } from "vitest";
import { rowsOf } from "./history-rows.ts";

test("history holds a record's value as decimal text", () => {
  const record: TxRecord = {
    epoch: unwrap(parseEpoch(1)),
    excluded: [],
    openedAtMs: 0,
    deadlineAtMs: 1,
    value: valueOf(7),
    unanimous: true,
    thresholdAtMs: 0,
    reason: null,
    offenders: [],
    absent: null,
    chain: null,
  };
  const changes = [{ kind: "record", txId: txIdOf("tx"), record }] as const;
  expect(rowsOf({ revision: 5n, changes }, new Set())).toMatchObject([
    { recordJson: expect.stringContaining('"value":"7"') },
  ]);
});
