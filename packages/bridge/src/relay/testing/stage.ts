import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { SILENT } from "@quorate/core/ports";
import { askRpc, startAnvil, waitUntil } from "@quorate/dev/servers";
import { relaySchema } from "@quorate/platform/settings";
import { createMetrics, systemClock } from "@quorate/platform/telemetry";
import { scratchFile } from "@quorate/testkit";
import { encodeFunctionData, toHex } from "viem";
import { generatePrivateKey, privateKeyToAddress } from "viem/accounts";
import { afterAll, expect, onTestFinished } from "vitest";
import { attemptIdOf, logHashOf, logKeyOf } from "../../chain/consumer/ids.ts";
import { mockRecorderAbi, mockRecorderBytecode } from "../../chain/guard/guard.generated.ts";
import { DEPOSIT_EVENT, deployBridge } from "../../chain/setup/deploy-bridge.ts";
import { deployGuardedBridge } from "../../chain/setup/deploy-guarded-bridge.ts";
import { composeRelay } from "../compose.ts";
import { Relay } from "../relay.ts";
import { RelayState } from "../state.ts";

export const GWEI = 10n ** 9n;
/** The code of recipients. The last burns its gas only where a tip is paid, so its simulation passes. */
export const REVERTS = "0x60006000fd";
export const BURNS = "0x5b600056";
export const BURNS_ON_CHAIN = "0x3a4810600757005b600756";
/** It demands 370,000 gas, and gives 360,000 to a precompile that fails. */
export const BURNS_AND_ACCEPTS = "0x5a6205a550116019576000600060006000600962057e40fa005b60006000fd";

const signal = new AbortController().signal;
const fresh = () => privateKeyToAddress(generatePrivateKey()).toLowerCase();

/** Two Anvils for all tests of a file. Each test deploys its own contracts, and has its own keys. */
export async function useChains() {
  const [source, destination] = await Promise.all(
    [31_338, 31_337].map(async (chainId) => {
      const anvil = await startAnvil({ chainId });
      const rpc = async (method, ...params) => {
        const answer = await askRpc(anvil.rpcUrl, method, params);
        if (answer === null || "error" in answer)
          expect.fail(`${method}: ${JSON.stringify(answer)}`);
        return answer.result;
      };
      const account = (index) => ({ rpcUrl: anvil.rpcUrl, ...anvil.accounts[index] });
      return { anvil, rpc, account };
    }),
  );
  afterAll(() => Promise.all([source.anvil.stop(), destination.anvil.stop()]));
  const { rpc, account } = destination;

  const transact = async (call) => {
    const hash = await rpc("eth_sendTransaction", { from: account(1).address, ...call });
    const receipt = () => rpc("eth_getTransactionReceipt", hash);
    await waitUntil(async () => (await receipt()) !== null, { what: hash, timeoutMs: 20_000 });
    return await receipt();
  };
  const deployRecorder = async () =>
    (await transact({ data: mockRecorderBytecode })).contractAddress;

  /** @param guard the options of a guard. Without them the consumer is the released Payout */
  async function setStage(guard = null) {
    await rpc("anvil_dropAllTransactions");
    await rpc("anvil_setNextBlockBaseFeePerGas", toHex(GWEI));
    await rpc("evm_setAutomine", true);
    const recorder = await deployRecorder();
    const startBlock = Number(await source.rpc("eth_blockNumber"));
    const both = { source: source.account(2), destination: account(2), recorder };
    const options = { ...both, clusterId: "dev", fundsWei: 10n ** 6n };
    const people = { owner: account(2).address, guardians: [account(3).address] };
    const limits = { delaySeconds: 3_600, allowanceWei: 100n, refillSeconds: 86_400_000 };
    const bridge = await (guard === null
      ? deployBridge(options)
      : deployGuardedBridge({ ...options, ...people, ...limits, ...guard }));
    const { route } = bridge;

    const record = async (log, { attempt = 1, to = recorder } = {}) => {
      const id = attemptIdOf(logKeyOf(route, log), attempt);
      const args = ["dev", id, BigInt(logHashOf(route, log))];
      const data = encodeFunctionData({ abi: mockRecorderAbi, functionName: "setResult", args });
      await transact({ to, data });
    };

    /** To a new recipient, who may have code. With the attempt null it is not recorded. */
    const deposit = async (amount, { code = null, attempt = 1 } = {}) => {
      const to = fresh();
      if (code !== null) await rpc("anvil_setCode", to, code);
      const { transactionHash, ordinal, topics, data } = await bridge.deposit(to, amount);
      const log = { transactionHash, ordinal, topics, data };
      if (attempt !== null) await record(log, { attempt });
      return { log, to, balance: () => bridge.balanceWei(to) };
    };

    /** A configuration file's content, with a new funded key. */
    const configure = async (changes = {}) => {
      const privateKey = generatePrivateKey();
      const payer = privateKeyToAddress(privateKey).toLowerCase();
      const payerKeyFile = scratchFile("relay.key");
      writeFileSync(payerKeyFile, privateKey, { mode: 0o600 });
      await rpc("anvil_setBalance", payer, toHex(10n ** 20n));
      const config = {
        source: {
          rpcUrls: [source.anvil.rpcUrl],
          chainId: route.sourceChainId,
          address: route.source,
          event: DEPOSIT_EVENT,
          startBlock,
          finality: 0,
          idlePollMs: 50,
          ...changes.source,
        },
        destination: {
          rpcUrls: [destination.anvil.rpcUrl],
          chainId: route.destinationChainId,
          consumer: route.consumer,
          finality: 0,
          pollMs: 50,
          ...(guard === null && { function: "pay" }),
          ...changes.destination,
        },
        sender: changes.sender ?? {},
        payerKeyFile,
        stateFile: scratchFile("relay.db"),
      };
      const count = async (at) => Number(await rpc("eth_getTransactionCount", payer, at));
      return { config, settings: relaySchema.parse(config), payer, count };
    };

    const startRelay = async (changes) => openRelay(await configure(changes));
    return { bridge, route, startBlock, record, deposit, configure, startRelay };
  }

  return { source, destination, deployRecorder, setStage };
}

/**
 * A provider in front of a chain, as the setting `rpcUrls`.
 * @param answerOf gives its own `{ result }` or `{ error }`, or null for the chain's answer
 */
export async function provider({ anvil }, answerOf) {
  const server = createServer(async (request, response) => {
    const { id, method, params } = await json(request);
    const answer = (await answerOf(method, params)) ?? (await askRpc(anvil.rpcUrl, method, params));
    response.end(JSON.stringify({ ...answer, jsonrpc: "2.0", id }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return { rpcUrls: [`http://127.0.0.1:${server.address().port}`] };
}

/** A relay that runs only while a test steps it. Its clock jumps by a second with each step. */
export function openRelay(configured, liftEnd) {
  const { settings } = configured;
  const real = systemClock();
  let aheadMs = 0;
  let wallErrorMs = 0;
  const clock = {
    ...real,
    nowMs: () => real.nowMs() + aheadMs + wallErrorMs,
    monotonicMs: () => real.monotonicMs() + aheadMs,
  };
  const metrics = createMetrics();
  const logged = [];
  const logger = { ...SILENT, info: (message, fields) => logged.push({ message, ...fields }) };
  const connections = composeRelay(settings, { clock, logger, metrics });
  const state = new RelayState(settings.stateFile, settings.source.startBlock, "a route");
  const relay = new Relay(settings, state, connections, liftEnd);
  let isOpen = true;
  const kill = () => {
    if (isOpen) state.close();
    isOpen = false;
  };
  onTestFinished(kill);
  const step = async () => {
    aheadMs += 1_000;
    await relay.read(signal);
    await relay.pay(signal);
  };
  return {
    ...configured,
    state,
    step,
    logged,
    readUnit: () => relay.readUnit(signal),
    kill,
    skip: (ms) => void (aheadMs += ms),
    /** Makes the wall clock wrong by this much, while no time passes. */
    setWallError: (ms) => void (wallErrorMs = ms),
    /** Unlike `until`, this bounds the time that passes on the relay's clock. */
    steps: async (count) => {
      for (let left = count; left > 0; left--) await step();
    },
    inStage: (stage) => state.census(stage).count,
    problem: (name) => connections.problems.checks().find((check) => check.name === name)?.detail,
    metrics: () => {
      relay.measure();
      return metrics.text();
    },
    until: (holds) =>
      waitUntil(() => step().then(holds), { what: String(holds), timeoutMs: 30_000, pollMs: 5 }),
  };
}
