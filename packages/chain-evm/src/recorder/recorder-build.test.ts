// recorder.generated.ts is committed, so that nobody needs a Solidity compiler to build or run
// Quorate. `npm run build:contracts` runs this test with -u, which writes the file anew.
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import solc from "solc";
import { expect, test } from "vitest";

const SOURCE_NAME = "contracts/QuorateRecorder.sol";
// Stated, not left to the compiler's default: a newer default would emit opcodes that some chains lack.
const EVM_VERSION = "cancun";
// It is deployed once and called for ever.
const OPTIMIZER_RUNS = 10_000;

test("the committed contract build is what the source compiles to", async () => {
  const content = await readFile(new URL(`../../${SOURCE_NAME}`, import.meta.url), "utf8");
  const wanted = ["abi", "evm.bytecode.object", "evm.deployedBytecode.object"];
  const settings = {
    optimizer: { enabled: true, runs: OPTIMIZER_RUNS },
    evmVersion: EVM_VERSION,
    outputSelection: { [SOURCE_NAME]: { QuorateRecorder: wanted } },
  };
  const input = { language: "Solidity", sources: { [SOURCE_NAME]: { content } }, settings };
  const { errors = [], contracts } = JSON.parse(String(solc.compile(JSON.stringify(input))));
  // Warnings too: a contract that nobody can replace should compile without one.
  expect(errors).toEqual([]);
  const { abi, evm } = contracts[SOURCE_NAME].QuorateRecorder;
  await expect(`// Generated from ${SOURCE_NAME}. Do not edit: run "npm run build:contracts".

/** Which compiler, with which settings, made what is below. */
export const recorderBuild = {
  solcVersion: "${String(solc.version())}",
  evmVersion: "${EVM_VERSION}",
  optimizerRuns: ${OPTIMIZER_RUNS},
  /** SHA-256 of the source file. */
  sourceHash: "${createHash("sha256").update(content).digest("hex")}",
} as const;

export const recorderAbi = ${JSON.stringify(abi, null, 2)} as const;

/** What a deployment sends, before the encoded constructor arguments. */
export const recorderBytecode =
  "0x${evm.bytecode.object}" as const;

/** What stands at the contract's address afterwards. */
export const recorderRuntimeBytecode =
  "0x${evm.deployedBytecode.object}" as const;
`).toMatchFileSnapshot("recorder.generated.ts");
});
