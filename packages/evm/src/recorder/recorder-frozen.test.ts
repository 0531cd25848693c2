// Each cluster's contract address follows from the recorder's bytecode, which ends in a hash of its
// source. One edited comment would lock every existing cluster out. So never update these values:
// undo the change, and put new Solidity into a new file.
import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { testCluster } from "@quorate/testkit";
import { expect, test } from "vitest";
import { recorderAddressOf } from "../deploy.ts";
import { recorderBytecode } from "./recorder.generated.ts";
import { recorder256Bytecode } from "./recorder256.generated.ts";

test("the recorder's source and bytecode are those of release 0.1.0", () => {
  const source = readFileSync(new URL("../../contracts/QuorateRecorder.sol", import.meta.url));
  expect(hash("sha256", source)).toBe(
    "787130be33c63038f04a7ca78732c27551275e8c4b74c199fe0fc5862297a88a",
  );
  expect(hash("sha256", recorderBytecode)).toBe(
    "f56d00671c77daa446065eae4fff848e18ae62585b40a19403e75ee271d4bac8",
  );
});

test("a charter leads to the address that it had in release 0.1.0", () => {
  const { set } = testCluster({ trustees: 5, threshold: 4 });
  expect(recorderAddressOf(set)).toBe("0x226e19930f174cd49252227dbb24c20ecce06022");
});

test("the 256-bit recorder's bytecode and address are those of release 0.2.0", () => {
  const { set } = testCluster({ trustees: 5, threshold: 4, valueBits: 256 });
  expect([hash("sha256", recorder256Bytecode), recorderAddressOf(set)]).toEqual([
    "f7342ccd3550ee9dba5fc2ab08ee1d4c3cb45d3a440449287797bac41e642f3b",
    "0xe0d838d01d9f6671b0d5d8433437d01a35748e70",
  ]);
});
