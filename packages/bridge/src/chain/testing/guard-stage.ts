import { askRpc, startAnvil } from "@quorate/dev/servers";
import {
  decodeErrorResult,
  decodeFunctionResult,
  encodeDeployData,
  encodeFunctionData,
  keccak256,
  pad,
  stringToHex,
  toHex,
} from "viem";
import { afterAll, expect } from "vitest";
import { attemptIdOf, logHashOf, logKeyOf } from "../consumer/ids.ts";
import * as built from "../guard/guard.generated.ts";
import { guardCalls, NATIVE_ASSET } from "../guard/guard-calls.ts";
import { readGuardEvents } from "../guard/guard-events.ts";
import { GuardReader } from "../guard/guard-reader.ts";

export const DELAY = 1_000;
export const CAPACITY = 100n;
/** It shares no factor with the capacity, so a refill that rounds would show. */
export const REFILL = 701;
export const DAY = 86_400;
export const DEPOSIT = keccak256(stringToHex("Deposit(address,uint256)"));
export const RECIPIENT = pad("0xabc123", { size: 20 });

const GUARDED_PAYOUT = { abi: built.guardedPayoutAbi, bytecode: built.guardedPayoutBytecode };
export const APPROVAL_PAYOUT = {
  abi: built.approvalPayoutAbi,
  bytecode: built.approvalPayoutBytecode,
};
const MOCK_RECORDER = { abi: built.mockRecorderAbi, bytecode: built.mockRecorderBytecode };

/** A log of the vault. `id` stands for its transaction. */
export const depositOf = (id: number, amount: bigint, to = RECIPIENT, ordinal = 0) => ({
  transactionHash: pad(toHex(id)),
  ordinal,
  topics: [DEPOSIT, pad(to)],
  data: pad(toHex(amount)),
});

/**
 * Starts an Anvil for all tests of a file. Each transaction gets a block of its own, one second after
 * the last, whatever the real clock does. A transaction that reverts is mined too.
 * @param abi names errors beyond the guard's
 */
export async function useGuardStage(abi = []) {
  const anvil = await startAnvil({ chainId: 31_337 });
  afterAll(() => anvil.stop());
  const rpc = async (method: string, ...params) => {
    const answer = await askRpc(anvil.rpcUrl, method, params);
    if (answer === null || "error" in answer) expect.fail(`${method}: ${JSON.stringify(answer)}`);
    return answer.result;
  };
  await rpc("evm_setAutomine", false);
  const [deployer, owner, heir, stranger, ...rest] = anvil.accounts.map(({ address }) =>
    address.toLowerCase(),
  );
  const guardians = rest.slice(0, 3);
  const errors = [...built.guardAbi, ...built.approvalGuardAbi, ...built.guardedPayoutAbi, ...abi];
  let now = Number((await rpc("eth_getBlockByNumber", "latest", false)).timestamp);

  /** `error` is the name of the revert, or null. */
  const send = async (from, to, data, { value = 0n, gas = 8_000_000 } = {}) => {
    const transaction = { from, to, data, value: toHex(value), gas: toHex(gas) };
    const hash = await rpc("eth_sendTransaction", transaction);
    await rpc("evm_mine", ++now);
    const receipt = await rpc("eth_getTransactionReceipt", hash);
    if (receipt.status === "0x1") return { error: null, receipt };
    const { output } = await rpc("debug_traceTransaction", hash, { tracer: "callTracer" });
    if ((output ?? "0x") === "0x") return { error: "no reason", receipt };
    return { error: decodeErrorResult({ abi: errors, data: output }).errorName, receipt };
  };

  const deploy = async ({ abi, bytecode }, args = [], value = 0n) => {
    const data = encodeDeployData({ abi, bytecode, args });
    const { error, receipt } = await send(deployer, undefined, data, { value });
    if (error !== null) throw new Error(error);
    const to = receipt.contractAddress;
    const dataOf = (functionName, args) => encodeFunctionData({ abi, functionName, args });
    return {
      address: to,
      write: (name, ...args) => send(deployer, to, dataOf(name, args)),
      read: async (functionName, ...args) => {
        const data = await rpc("eth_call", { to, data: dataOf(functionName, args) }, "latest");
        return decodeFunctionResult({ abi, functionName, data });
      },
    };
  };

  const deployRecorder = () => deploy(MOCK_RECORDER);

  /** Deploys a recorder, and a guard that follows it. */
  const deployGuard = async (options = {}) => {
    const { contract = GUARDED_PAYOUT, args = [], funds = 10n ** 12n, ...changes } = options;
    const recorder = await deployRecorder();
    const settings = {
      recorder: recorder.address,
      clusterId: "old",
      sourceChainId: 1n,
      source: pad("0x50", { size: 20 }),
      firstSourceBlock: 17n,
      owner,
      guardians,
      delaySeconds: DELAY,
      allowances: [{ asset: NATIVE_ASSET, capacity: CAPACITY, refillSeconds: REFILL }],
      ...changes,
    };
    const { address } = await deploy(contract, [settings, ...args], funds);
    const route = {
      sourceChainId: 1,
      source: settings.source,
      destinationChainId: anvil.chainId,
      consumer: address,
    };
    const call = async (from, data, limits?) => {
      const { error, receipt } = await send(from, address, data, limits);
      const events = readGuardEvents(receipt.logs, address);
      const outcome = error ?? (events.map(({ kind }) => kind).join(" ") || "done");
      return { outcome, events, logs: receipt.logs, gasUsed: Number(receipt.gasUsed) };
    };
    const pairOf = (log) => ({ key: logKeyOf(route, log), logHash: logHashOf(route, log) });
    /** Does what a cluster does, or a thief with t of its keys. */
    const record = (log, { attempt = 1, at = recorder, clusterId = "old" } = {}) => {
      const { key, logHash } = pairOf(log);
      return at.write("setResult", clusterId, attemptIdOf(key, attempt), BigInt(logHash));
    };
    /** Resolves to the name of the revert, to the kinds of the events, or to "done". */
    const as = async (from, data) => (await call(from, data)).outcome;
    const present = (log, attempt = 1) => as(stranger, guardCalls.present(log, attempt));
    return {
      address,
      recorder,
      reader: new GuardReader(address, (method, params) => rpc(method, ...params)),
      pairOf,
      record,
      call,
      as,
      present,
      recordAndPresent: async (log, where = {}) => {
        await record(log, where);
        return await present(log, where.attempt);
      },
      /** Announces a call, waits for the delay, and makes it. */
      carryOut: async (data, from = owner) => {
        await as(owner, guardCalls.announce(data));
        now += DELAY;
        return await as(from, data);
      },
    };
  };

  return {
    deployer,
    owner,
    heir,
    stranger,
    guardians,
    rpcUrl: anvil.rpcUrl,
    rpc,
    deploy,
    deployRecorder,
    deployGuard,
    /** The time of the last block. */
    now: () => now,
    /** Makes the next block so many seconds later than it would be. */
    skip: (seconds: number) => void (now += seconds),
    /** Makes this the time of the next block. */
    skipTo: (time: number) => void (now = time - 1),
    balanceOf: async (address) => BigInt(await rpc("eth_getBalance", address, "latest")),
  };
}
