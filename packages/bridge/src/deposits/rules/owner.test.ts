import { expect, test } from "vitest";
import { isRaise, paymentsToUnspend, slipOfAllowance, slipOfDelay } from "./owner.ts";

const DAY = 86_400;
const of = (capacity, refillSeconds = DAY) => ({ capacity, refillSeconds });

test("a move unspends only the key of a payment that displaces a genuine log", () => {
  const verdicts = ["true", "displacing", "invented", "replayed", "late", "missing", "unverified"];
  const claims = ["paid", "held"].flatMap((kind) =>
    verdicts.map((verdict) => ({ kind, verdict, key: kind, logHash: verdict })),
  );
  expect(paymentsToUnspend(claims)).toEqual([{ key: "paid", logHash: "displacing" }]);
});

test.each([
  ["the same allowance is not a raise", of(10n, 100), of(10n, 100), false],
  ["a lower capacity at the same rate is not a raise", of(5n, 50), of(10n, 100), false],
  ["a faster refill is a raise, even with a lower capacity", of(5n, 49), of(10n, 100), true],
  ["a higher capacity is a raise, even with a slower refill", of(11n, 1_000), of(10n, 100), true],
  ["a first allowance is a raise", of(1n), undefined, true],
  ["a first allowance of zero is not a raise", of(0n), undefined, false],
])("%s", (_, next, before, expected) => expect(isRaise(next, before)).toBe(expected));

const TOKEN = of(1_000_000n);

// The token has six decimals. The last column is what the warning must be about.
test.each([
  ["a cut to a thousandth is suspect", of(1_000n), TOKEN, /cuts the capacity/],
  ["a smaller cut is plausible", of(1_001n), TOKEN, null],
  ["a cut to zero is plausible", of(0n), TOKEN, null],
  ["a thousandfold capacity is suspect", of(1_000_000_000n), TOKEN, /raises the capacity/],
  ["a smaller raise is plausible", of(999_999_999n), TOKEN, null],
  ["a refill in hours for seconds is suspect", of(1_000_000n, 24), TOKEN, /raises the refill/],
  ["a refill in milliseconds is suspect", of(1_000_000n, DAY * 1_000), TOKEN, /cuts the refill/],
  ["a first capacity of a tenth of a token is suspect", of(100_000n), undefined, /tenth/],
  ["a larger first capacity is plausible", of(100_001n), undefined, null],
  ["a first capacity of zero is plausible", of(0n), undefined, null],
  ["a capacity after zero counts as a first one", of(1n), of(0n), /tenth/],
])("%s", (_, next, before, warning) => {
  expect(slipOfAllowance(next, before, 6)).toEqual(warning && expect.stringMatching(warning));
});

test("no first capacity is suspect if the decimals are unknown", () => {
  expect(slipOfAllowance(of(1n), undefined, null)).toBeNull();
});

test.each([
  ["a delay in hours for seconds is suspect", 24, DAY, true],
  ["a delay of an hour after a day is plausible", 3_600, DAY, false],
  ["any delay after none is plausible", DAY, 0, false],
])("%s", (_, seconds, before, isSuspect) => {
  expect(slipOfDelay(seconds, before)).toEqual(isSuspect ? expect.any(String) : null);
});
