import { describe, expect, test } from "vitest";
import { Modes } from "./modes.ts";

describe("modes", () => {
  test("failures must be many and last, and the way back has a quiet time", () => {
    const modes = new Modes();
    for (const ms of [0, 1, 2, 9_999]) modes.fail(ms, "slow");
    expect(modes.at(9_999)).toBe("SYNC_WS");
    modes.fail(10_000, "slow");
    expect(modes.at(10_000)).toBe("DEGRADED");
    modes.succeed(11_000);
    modes.fail(20_000, "slow");
    expect([49_999, 50_000].map((ms) => modes.at(ms))).toEqual(["SYNC_FV", "SYNC_WS"]);
  });

  test("a broken invariant counts at once, and ends only after a replay", () => {
    const modes = new Modes();
    modes.break("fork");
    modes.succeed(1);
    expect(modes.at(1)).toBe("DEGRADED");
    modes.replayed();
    modes.succeed(2);
    expect(modes.at(2)).toBe("SYNC_FV");
  });
});
