import { parseTxId, unwrap } from "@quorate/core";
import { describe, expect, it } from "vitest";
import { traceShareOf } from "./trace-ids.ts";

describe("the share of transactions that is traced", () => {
  const share = (text: string): number => traceShareOf(unwrap(parseTxId(text)));

  it("is spread evenly, also over ids that are counted up", () => {
    for (const prefix of ["tx-", "2026-01-15:", ""]) {
      const below = (bound: number): number =>
        Array.from({ length: 10_000 }, (_, i) => share(`${prefix}${i}`)).filter((s) => s < bound)
          .length;
      expect(below(1)).toBe(10_000);
      expect(Math.abs(below(0.5) - 5_000)).toBeLessThan(250);
      expect(Math.abs(below(0.01) - 100)).toBeLessThan(50);
      expect(below(0)).toBe(0);
    }
  });

  it("is the same in every version: nodes must choose the same transactions", () => {
    const shares = ["tx-1", "tx-2", "a"].map((id) => share(id).toFixed(6));
    expect(shares).toEqual(["0.570133", "0.194581", "0.103526"]);
  });
});
