import { expect, test } from "vitest";
import { charter, signed, storedVotes, THREE_OF_FOUR, TX, verify } from "../testing/votes.ts";
import { isProvenSplit } from "./split.ts";

const guilty = (type: string, ...names: string[]) =>
  new Map(names.map((name) => [name, new Set([type])]));
const isSplit = (votes: string, violations = new Map(), set = THREE_OF_FOUR): boolean =>
  isProvenSplit({ txId: TX, votes: storedVotes(votes, set), violations }, set, verify);

test.for([
  ["two against two", "1=7 2=7 3=8 4=8", true],
  ["three values and one missing vote", "1=7 2=8 3=9", true],
  ["a missing vote that would be the third", "1=7 2=7 3=8", false],
  ["two missing votes that would make three", "1=7 2=8", false],
  ["a value with three votes", "1=7 2=7 3=7 4=8", false],
  ["no vote", "", false],
  ["a forged vote, whose trustee may still vote", "1=7 2=7 3=8 4=8!", false],
] as const)("with 3 of 4, %s", ([, votes, expected]) => {
  expect(isSplit(votes)).toBe(expected);
});

test.for([
  ["another id", signed("4=8", THREE_OF_FOUR, { txId: "tx-2" })],
  ["another charter", signed("4=8", charter(3, 4, { epoch: 2 }))],
  ["another trustee", signed("3=8")],
] as const)("a vote of %s proves no split", ([, vote]) => {
  const votes = storedVotes("1=7 2=7 3=8").set("t-4", vote);
  expect(isProvenSplit({ txId: TX, votes, violations: new Map() }, THREE_OF_FOUR, verify)).toBe(
    false,
  );
});

test("a double voter supports no value, whether or not its vote is stored", () => {
  expect(isSplit("1=7 2=7 3=8", guilty("DOUBLE_VOTING", "t-1"))).toBe(true);
  expect(isSplit("1=7 2=7 3=8", guilty("DOUBLE_VOTING", "t-4"))).toBe(true);
  expect(isSplit("1=7 2=7 3=8", guilty("DOUBLE_VOTING", "t-3"))).toBe(false);
  expect(isSplit("1=7 2=7 3=8", guilty("DOUBLE_VOTING", "outsider"))).toBe(false);
});

test.for(["MINORITY_VOTE", "INVALID_SIGNATURE", "SILENT_FAILURE"])(
  "a trustee with the violation %s may still vote",
  (type) => {
    expect(isSplit("1=7 2=7 3=8", guilty(type, "t-4"))).toBe(false);
  },
);

test("a split is proven exactly if no way of casting the missing votes gives a result", () => {
  const ballots = (choices: string, length: number): string[] =>
    length === 0
      ? [""]
      : ballots(choices, length - 1).flatMap((b) => choices.split("").map((c) => b + c));
  for (const threshold of [1, 2, 3, 4]) {
    const set = charter(threshold, 4);
    // A dot is a missing vote, and an x is a double voter.
    for (const ballot of ballots("789.x", 4)) {
      const signs = ballot.split("");
      const votes = signs.flatMap((sign, i) => (/\d/.test(sign) ? `${i + 1}=${sign}` : []));
      const doubles = signs.flatMap((sign, i) => (sign === "x" ? `t-${i + 1}` : []));
      const canWin = "789"
        .split("")
        .some((value) => ballot.replaceAll(".", value).split(value).length > threshold);
      const proven = isSplit(votes.join(" "), guilty("DOUBLE_VOTING", ...doubles), set);
      expect(proven, `${ballot} with t = ${threshold}`).toBe(!canWin);
    }
  }
});
