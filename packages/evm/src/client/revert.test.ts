import { readFileSync } from "node:fs";
import { approvalGuardAbi, guardAbi, guardedPayoutAbi } from "@quorate/bridge/chain";
import { encodeErrorResult, parseAbiItem } from "viem";
import { expect, test } from "vitest";
import { describeRevert } from "./revert.ts";

const ADDRESS = `0x${"11".repeat(20)}`;
const SAMPLES = { address: ADDRESS, string: "id", bytes32: `0x${"22".repeat(32)}` };
const told = (data) => describeRevert({ message: "execution reverted", data });
const bytesOf = (error, args) =>
  encodeErrorResult({ abi: [typeof error === "string" ? parseAbiItem(error) : error], args });

test("each error of the guard and of ERC-6093 is told by its name and in words", () => {
  const standard = new URL(
    "../../../../node_modules/@openzeppelin/contracts/interfaces/draft-IERC6093.sol",
    import.meta.url,
  );
  const declared = readFileSync(standard, "utf8").match(/(?<=^ {4})error .*\)/gm);
  const errors = [
    ...[...guardAbi, ...approvalGuardAbi, ...guardedPayoutAbi].filter(
      ({ type }) => type === "error",
    ),
    ...declared.map((one) => parseAbiItem(one)),
  ];
  expect(errors.length).toBeGreaterThan(35);
  for (const error of errors) {
    const args = error.inputs.map(({ type }) => SAMPLES[type] ?? 7n);
    expect(told(bytesOf(error, args))).toMatch(new RegExp(`^${error.name}\\(.*\\): [^$]+$`));
  }
});

test.each([
  [
    bytesOf("error ERC20InsufficientBalance(address, uint256, uint256)", [ADDRESS, 3n, 1_000n]),
    `ERC20InsufficientBalance(${ADDRESS}, 3, 1000): that account has 3 units, and needs 1000 units`,
  ],
  [
    bytesOf("error SafeERC20FailedOperation(address)", [ADDRESS]),
    `SafeERC20FailedOperation(${ADDRESS}): that token returns false, or has no code`,
  ],
  [bytesOf("error Error(string)", ["barred\n\u001b[2J"]), "Error(barred [2J)"],
  ["0xdeadbeef01", "execution reverted (with the bytes 0xdeadbeef01)"],
  ["0xe450d38c", "execution reverted (with the bytes 0xe450d38c)"],
  [null, "execution reverted"],
])("revert %# is told", (data, words) => {
  expect(told(data)).toBe(words);
});

test("a contract can't fill a log with its revert", () => {
  for (const data of [
    `0x${"ab".repeat(9_000)}`,
    bytesOf("error Error(string)", ["x".repeat(9_000)]),
  ])
    expect(told(data).length).toBeLessThan(400);
});
