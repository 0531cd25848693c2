import { expect, it } from "vitest";
import { bucketsOf, decisionLatencies } from "./series.ts";

it.each([0, 18_999, 19_000, 19_001, 4e7, 4e10])(
  "ids that are %i ms apart each fall into a bucket",
  (spanMs) => {
    const { buckets } = bucketsOf([
      { atMs: 999, isAborted: true },
      { atMs: 999 + spanMs, isAborted: false },
    ]);
    expect(buckets.at(-1)?.decided).toBe(1);
    expect(buckets.filter(({ aborted }) => aborted === 1)).toHaveLength(1);
  },
);

it("latency ends at the deciding vote, whatever dissenters and late voters do", () => {
  const vote = (value: string, ms: number) => ({
    nodeId: `n${ms}`,
    value,
    issuedAt: new Date(ms).toISOString(),
  });
  const votes = [vote("7", 9_000), vote("7", 100), vote("8", 150), vote("7", 400)];
  const tx = { txId: "a", status: "CONFIRMED", epoch: 2, value: "7", votes } as const;
  const all = [tx, { ...tx, value: null }, { ...tx, epoch: 1 }];
  expect(decisionLatencies(all, { epoch: 2, threshold: 2 })).toEqual([
    { txId: "a", atMs: 100, ms: 300 },
  ]);
});
