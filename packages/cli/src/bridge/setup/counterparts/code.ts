// Compares the deployed consumer's code with an artifact.

import {
  type Artifact,
  compareRuntimeCode,
  type ImmutableDifference,
  readCode,
  readWord,
  runConstructor,
} from "@quorate/bridge/chain";
import { type DoctorCheck, probe, verdicts } from "../../../doctor/check.ts";
import { describeWord } from "../adapter-path.ts";
import type { BridgeAccess } from "../compare.ts";
import { encodeCreation } from "../creation-plan.ts";

/**
 * Simulates the artifact's constructor with the file's values, and compares the resulting runtime
 * code with the deployed code.
 */
export async function checkCode(
  access: BridgeAccess,
  artifact: Artifact | null,
): Promise<readonly DoctorCheck[]> {
  const { file, chains } = access;
  const { deployment } = file.bridge;
  if (deployment === undefined) return [];
  const { ok, warn, fail, skip } = verdicts("deployment.code");
  if (artifact === null) return [skip("compile the consumer yourself, and give --artifact")];
  const { name, bytecode } = artifact;
  const data = encodeCreation(access, artifact);
  if (!data.ok) {
    const problems = data.error.map(({ path, message }) => `${path} ${message}`).join("; ");
    return [
      fail(
        `${name} does not match the bridge file (${problems})`,
        "give the deployed contract's artifact",
      ),
    ];
  }
  const transaction = { from: deployment.payer, data: data.value };
  const expected = await probe(() => runConstructor(chains.destination, transaction));
  if (!expected.ok) return [skip(`the constructor of ${name} did not run: ${expected.problem}`)];

  const deployed = await readCode(chains.destination, deployment.address);
  const differences = compareRuntimeCode({
    deployed,
    expected: expected.value,
    creation: bytecode,
  });
  if (differences === null)
    return [
      fail(
        `the ${bytesOf(deployed)} bytes at ${deployment.address} are not the ${bytesOf(expected.value)} bytes of ${name}, so the contract may do anything with its funds`,
        "compile the same source with the deployer's solc version, optimizer settings and EVM version",
      ),
    ];
  const block = await readWord(chains.at(deployment.address), "deployedAtBlock");
  const blockAt = differences.findIndex(({ found }) => found === block);
  const unexplained = differences.filter((_, index) => index !== blockAt);
  if (unexplained.length === 0)
    return [ok(`it is the code of ${name}, with the file's immutable values`)];
  // Only warn: a constructor may store its own address or the time, so a difference does not prove
  // a mistake.
  return [
    warn(
      `it has the instructions of ${name}, but other immutable values: ${unexplained.map(describe).join(", ")}`,
      "confirm that each comes from the address or the time of the deployment, and not from another argument",
    ),
  ];
}

const bytesOf = (code: string): number => (code.length - "0x".length) / 2;

const describe = ({ found, expected }: ImmutableDifference): string =>
  `${describeWord(found)} in place of ${describeWord(expected)}`;
