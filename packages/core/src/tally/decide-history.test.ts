import { expect, test } from "vitest";
import { bytesToHex, hashesCompiled, sha256, utf8 } from "../bytes.ts";
import { decisionText, randomDecisions } from "../testing/random-decisions.ts";

// In BFT mode, nodes of different releases must reach the same state, so a decision may change only
// with a new rules version. This digest was computed by the `decide` of 0.6.0.
const DIGEST = "e4fbd01d2d5fe0ec3bd726040d6667b880c40b4982ad373e334fd717dc601df2";

test("outcomes, writes and evidence are those of 0.6.0, in 300 random histories", async () => {
  await hashesCompiled();
  const histories = Array.from({ length: 300 }, (_, seed) => randomDecisions(seed));
  const text = histories.map((decisions) => decisions.map(decisionText).join("\n")).join("");
  expect(bytesToHex(sha256(utf8(text)))).toBe(DIGEST);
});
