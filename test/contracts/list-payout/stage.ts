// The example payout and its counterparts on Anvil, with a recorder in which a test sets any result.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { startAnvil } from "@quorate/dev/servers";
import {
  BaseError,
  ContractFunctionRevertedError,
  createTestClient,
  type Hex,
  http,
  parseEventLogs,
  publicActions,
  walletActions,
} from "viem";
import { afterAll, expect } from "vitest";
import { compileWithKit } from "../../../packages/bridge/src/chain/testing/compile-kit.ts";

export const CLUSTER_ID = "members";

const counterparts = readFileSync(join(import.meta.dirname, "Counterparts.sol"), "utf8");

const page = readFileSync(join(import.meta.dirname, "../../../docs/build/consumers.md"), "utf8");
const ballot = /```solidity\n([^`]*contract Ballot[^`]*)```/.exec(page)[1];

// Without the optimizer, as users' first builds are.
export const built = compileWithKit(
  `import "contracts/examples/ListPayout.sol";
  import "contracts/MockQuorateRecorder.sol";
  ${counterparts.slice(counterparts.indexOf("import"))}
  ${ballot.replaceAll('"quorate/', '"')}
  contract ListProbe {
    QuorateLists.Lists private lists;
    function pin(address recorder, string memory name) external { QuorateLists.pin(lists, recorder, "${CLUSTER_ID}", name); }
    function spendRow(string memory name, bytes memory row, bytes32[] memory proof) external { QuorateLists.spendRow(lists, name, row, proof); }
    function isSpent(string memory name, bytes memory key) external view returns (bool) { return QuorateLists.isSpent(lists, name, key); }
  }`,
  { optimize: false, evmVersion: "cancun" },
);

/** Starts an Anvil for all tests of a file. Calls come from `owner`, unless `as` names another account. */
export async function useStage() {
  const anvil = await startAnvil({ chainId: 31_337 });
  afterAll(() => anvil.stop());
  const transport = http(anvil.rpcUrl, { retryCount: 0 });
  const chain = createTestClient({ mode: "anvil", transport, pollingInterval: 10 })
    .extend(publicActions)
    .extend(walletActions);
  const [owner, guardian, thirdParty] = await chain.getAddresses();

  const mined = async (hash: Hex) => {
    const receipt = await chain.waitForTransactionReceipt({ hash, checkReplacement: false });
    expect(receipt.status).toBe("success");
    return receipt;
  };

  const contractAt = (name: string, address: Hex, account = owner, value = 0n) => {
    const { abi } = built[name];
    const simulate = (functionName: string, args: unknown[]) =>
      chain.simulateContract({ abi, address, functionName, args, account, value });
    return {
      address,
      as: (other: Hex) => contractAt(name, address, other, value),
      paying: (wei: bigint) => contractAt(name, address, account, wei),
      read: async (call: string, ...args: unknown[]) => (await simulate(call, args)).result,
      /** Resolves to the contract's own events. */
      write: async (call: string, ...args: unknown[]) => {
        const { request } = await simulate(call, args);
        const { logs } = await mined(await chain.writeContract({ ...request, chain: null }));
        return parseEventLogs({ abi, logs }).map((log) => ({ [log.eventName]: log.args }));
      },
      /** The name of the error with which a call reverts, or null if it passes. */
      refusal: (call: string, ...args: unknown[]) =>
        simulate(call, args).then(() => null, errorNameOf),
    };
  };

  const deploy = async (name: string, ...args: unknown[]) => {
    const hash = await chain.deployContract({ ...built[name], args, account: owner, chain: null });
    return contractAt(name, (await mined(hash)).contractAddress);
  };

  const recorder = await deploy("MockQuorateRecorder");
  return {
    chain,
    owner,
    guardian,
    thirdParty,
    deploy,
    cluster: { rpc: anvil.rpcUrl, recorder: recorder.address, clusterId: CLUSTER_ID },
    record: (name: string, value: string, attempt = 1) =>
      recorder.write("setResult", CLUSTER_ID, `${name}:${attempt}`, BigInt(value)),
  };
}

function errorNameOf(error: unknown): string {
  const isRevert = (cause: unknown) => cause instanceof ContractFunctionRevertedError;
  const revert = error instanceof BaseError ? error.walk(isRevert) : null;
  if (!isRevert(revert)) throw error;
  return revert.data?.errorName ?? revert.message;
}
