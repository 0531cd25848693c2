import { expect, test } from "vitest";
import { isLowBalance } from "./balance.ts";

test.each([
  ["a balance below the capacity is low", 99n, undefined, true],
  ["a balance that equals the capacity is enough", 100n, undefined, false],
  ["verified holds need funds on top of the capacity", 129n, 30n, true],
  ["a balance that covers the capacity and the holds is enough", 130n, 30n, false],
  ["an unknown balance is not low", null, 30n, false],
])("%s", (_, balance, verifiedHeld, isLow) => {
  expect(isLowBalance(balance, 100n, verifiedHeld)).toBe(isLow);
});
