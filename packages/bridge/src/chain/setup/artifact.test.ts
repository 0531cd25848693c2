import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { decodeAbiParameters, parseAbi } from "viem";
import { afterAll, describe, expect, test } from "vitest";
import { loadArtifact } from "./artifact.ts";
import { creationDataOf } from "./constructor-arguments.ts";

const folder = mkdtempSync(join(tmpdir(), "quorate-artifact-"));
afterAll(() => rmSync(folder, { recursive: true }));
const save = (name, content) => {
  writeFileSync(
    join(folder, name),
    typeof content === "string" ? content : JSON.stringify(content),
  );
  return join(folder, name);
};

const abi = parseAbi([
  "constructor(address recorder_, (uint32 origin, address sender) path, uint256[] _limits, bool isOpen, string label)",
  ...["recorder", "clusterId", "sourceChainId", "source"].map((view) => `function ${view}() view`),
  "function attest((bytes32, uint32, bytes32[], bytes) log, uint256 attempt)",
]);
const evm = { bytecode: { object: "6080" } };
const standard = { contracts: { "A.sol": { Ism: { abi, evm }, Math: { abi: [], evm } } } };

describe("an artifact", () => {
  test.each([
    ["Foundry", { abi, bytecode: { object: "0x6080" }, deployedBytecode: { object: "0x00" } }],
    ["Hardhat", { contractName: "Ism", abi, bytecode: "0x6080", deployedBytecode: "0x00" }],
    ["solc --standard-json", standard],
    ["a build-info file", { input: {}, output: standard }],
    ["solc --combined-json", { contracts: { "A.sol:Ism": { abi, bin: "6080" } }, version: "0.8" }],
  ])("of %s is read", (_, json) => {
    const read = loadArtifact(save("Ism.json", json));
    expect(read.value).toMatchObject({
      bytecode: "0x6080",
      isGuard: false,
      presenters: ["attest"],
    });
  });

  test("of solcjs is read by either of its two files", () => {
    for (const file of [save("A_sol_Ism.abi", abi), save("A_sol_Ism.bin", "6080\r\n")])
      expect(loadArtifact(file).value).toMatchObject({ name: "Ism", bytecode: "0x6080" });
  });

  test("with two consumers needs a name", () => {
    const file = save("two.json", {
      contracts: { "A.sol:A": { abi, bin: "01" }, "A.sol:BA": { abi, bin: "02" } },
    });
    expect(loadArtifact(file).error).toMatch(/--contract .*: A.sol:A, A.sol:BA$/);
    expect(loadArtifact(file, "A").value.bytecode).toBe("0x01");
  });

  test.each([
    [{ abi, bytecode: "0x" }, "abstract"],
    [{ abi, bytecode: "0x60__$ab$__80" }, "libraries"],
    [{ abi, bytecode: "0x608" }, "whole hexadecimal bytes"],
    [{ abi: [], bytecode: "0x6080" }, "no contract that inherits"],
    [abi, "no compiled contract"],
    ['{"abi": [', "line 1"],
  ])("that can't be deployed is refused: %#", (json, why) => {
    expect(loadArtifact(save("bad.json", json)).error).toContain(why);
  });
});

describe("a constructor", () => {
  const [recorder, sender] = [1, 2].map((digit) => `0x${String(digit).repeat(40)}`);
  const artifact = { name: "Ism", abi, bytecode: "0x" };
  const rest = { limits: [1, String(2n ** 200n)], isOpen: false, label: "a" };
  const encode = (given) => creationDataOf(artifact, { known: { recorder }, given });

  test.each([[{ path: { sender, origin: 5 } }], [{ origin: "5", sender }]])(
    "takes a struct as %j",
    (path) => {
      expect(decodeAbiParameters(abi[0].inputs, encode({ ...path, ...rest }).value)).toEqual([
        recorder,
        { origin: 5, sender },
        [1n, 2n ** 200n],
        false,
        "a",
      ]);
    },
  );

  test.each([
    ["origin", undefined],
    ["origin", 2 ** 32],
    ["origin", ""],
    ["limits", [1e21]],
    ["limits", [1.5]],
    ["isOpen", "false"],
    ["label", 7],
    ["sender", "0x22"],
    ["recorder", sender],
    ["stranger", 1],
  ])("refuses %s as %j", (name, value) => {
    const given = JSON.parse(JSON.stringify({ origin: 5, sender, ...rest, [name]: value }));
    expect(encode(given).error.map((problem) => problem.name)).toEqual([name]);
  });
});
