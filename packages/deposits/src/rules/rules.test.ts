import { expect, test } from "vitest";
import { isRaise, paymentsToUnspend } from "./owner.ts";
import { stageOf } from "./stage.ts";
import { claimsAmong, verdictOn } from "./verdict.ts";

const HOLD = { kind: "held", untilMs: 5, isMatured: false };

test.each([
  [{ kind: "open" }, {}, "open"],
  [{ kind: "open" }, { isExcluded: true, isPaused: true }, "excluded"],
  [{ kind: "paid" }, { isExcluded: true, isPaused: true }, "paid"],
  [{ kind: "displaced" }, { isPaused: true }, "displaced"],
  [HOLD, {}, "held"],
  [{ ...HOLD, isMatured: true }, {}, "matured"],
  [{ ...HOLD, isMatured: true }, { isPaused: true }, "paused"],
])("a log that is %j, with %j, has the stage %s", (spending, log, kind) => {
  expect(stageOf(spending, log).kind).toBe(kind);
});

test.each([
  [1, "0xb", 7, "true"],
  [1, "0xb", 6, "replayed"],
  [0, "0xb", 6, "displacing"],
  [2, "0xb", 7, "invented"],
])("ordinal %i with the hash %s in block %i is %s", (ordinal, logHash, block, verdict) => {
  expect(verdictOn({ ordinal, logHash }, { block, logHashes: ["0xa", "0xb"] }, 7)).toBe(verdict);
});

test("a move ends earlier holds, and only the payments that it unspends", () => {
  const event = (kind, key) => ({ kind, key, logHash: key });
  const before = [event("paid", "a"), event("paid", "b"), event("held", "c")];
  const move = [event("unspent", "a"), event("moved")];
  expect(claimsAmong([...before, ...move, event("held", "d")])).toEqual({
    paid: [event("paid", "b")],
    held: [event("held", "d")],
  });
});

test("a move unspends only the KEY of a payment that displaces a true log", () => {
  const verdicts = ["true", "displacing", "invented", "replayed", "missing", "unverified"];
  const claims = ["paid", "held"].flatMap((kind) =>
    verdicts.map((verdict) => ({ kind, verdict, key: kind, logHash: verdict })),
  );
  expect(paymentsToUnspend(claims)).toEqual([{ key: "paid", logHash: "displacing" }]);
});

test.each([
  [10n, 100, false],
  [5n, 50, false],
  [5n, 49, true],
  [11n, 1_000, true],
])("%d in %i s, after 10 in 100 s, is a raise: %s", (capacity, refillSeconds, expected) => {
  expect(isRaise({ capacity, refillSeconds }, { capacity: 10n, refillSeconds: 100 })).toBe(
    expected,
  );
});
