import { expect, test } from "vitest";
import { failure, quorate, serve } from "../../testing/fixtures.ts";

const [A, B] = ["a", "b"].map((digit) => `0x${digit.repeat(40)}`);
const identity = (digit: number) => ({
  value: `${digit}`,
  valueHex: `0x${`${digit}`.padStart(64, "0")}`,
});
const listWith = (totals: string[]) => ({
  kind: "list",
  algorithm: null,
  types: ["address", "uint256", "int64"],
  bytes: 1,
  rows: 2,
  totals: [null, ...totals],
});
const DIFF = {
  here: { name: "q", ...identity(1), ...listWith(["4000000000000000000", "0"]) },
  others: [
    {
      ...identity(2),
      trustees: ["eve"],
      isResult: false,
      document: { name: "q", ...identity(2), ...listWith(["17500000000000000001", "-5"]) },
      failure: null,
      next: null,
      difference: {
        kind: "list",
        counts: { changed: 1, onlyHere: 0, onlyThere: 1 },
        rows: [
          {
            key: A,
            here: [A, "1500000000000000000", "0"],
            there: [A, "15000000000000000000", "-5"],
          },
          { key: B, here: null, there: [B, "1", "0"] },
        ],
      },
    },
  ],
};

async function diff(...words: string[]) {
  const url = await serve((_request, response) => response.end(JSON.stringify(DIFF)));
  return await quorate("diff", "q", "--node", url, ...words);
}

test("--decimals shows totals and amounts in whole units, with every digit", async () => {
  const { stdout, stderr } = await diff("--decimals", "18,2");
  expect(stdout, stderr).toMatch(
    /^here: .*totals 4, 0\n\neve: .*totals 17.500000000000000001, -0.05\n/,
  );
  expect(stdout).toContain(`${A}  1.5,0   15,-0.05\n${B}  no row  0.000000000000000001,0`);
  expect((await diff()).stdout).toContain("1500000000000000000,0  15000000000000000000,-5");
});

test("--decimals is refused where it would not apply", async () => {
  expect(await diff("--decimals", "18")).toEqual(failure(2, "int64 has 2"));
  expect(await diff("--decimals", "18,2", "--json")).toEqual(failure(2, "base units"));
});
