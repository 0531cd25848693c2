import { guardAbi, guardCalls, logHashOf } from "@quorate/bridge/chain";
import { askRpc, startAnvil } from "@quorate/dev/servers";
import { encodeFunctionData, numberToHex as quantity, toEventSelector } from "viem";
import { privateKeyToAccount } from "viem/accounts";
import { expect, onTestFinished, test } from "vitest";
import { refusalIn } from "../profiles/refusal.ts";
import * as bridge from "./bridge.ts";
import { wordOf } from "./evm.ts";
import { MemoryNode } from "./memory-node.ts";

const { OWNER, PAYER, PAUPER, DESTINATION_CHAIN_ID: chainId } = bridge;
const FUNDS_WEI = 10n ** 21n;
const GWEI = 10n ** 9n;
const RECIPIENT = `0x${"ab".repeat(20)}`;
/** Each node has its own. Gas is compared apart. */
const OWN_FIELDS = ["blockHash", "hash", "parentHash", "timestamp", "baseFeePerGas", "gasLimit"];
const GAS_FIELDS = ["gasUsed", "effectiveGasPrice"];

/** A bridge's life in signed transactions. @returns every answer, and the gas of each transaction */
async function play(ask, mine) {
  const answers: unknown[] = [];
  const gas: number[] = [];
  const note = async (method: string, ...params: unknown[]) => {
    const { result = null, error } = await ask(method, params);
    const said = error && { code: error.code, data: error.data, start: error.message.slice(0, 13) };
    answers.push({ method, result, said });
    return result;
  };
  const offer = async ({ privateKey }, nonce: number, call) => {
    const terms = { chainId, nonce, gas: 9_000_000n, maxFeePerGas: 9n * GWEI };
    const raw = await privateKeyToAccount(privateKey).signTransaction({ ...terms, ...call });
    return await note("eth_sendRawTransaction", raw);
  };
  const send = async (call, account = OWNER) => {
    const nonce = Number(await note("eth_getTransactionCount", account.address, "pending"));
    const hash = await offer(account, nonce, call);
    await note("eth_getTransactionReceipt", hash);
    await mine();
    const receipt = await note("eth_getTransactionReceipt", hash);
    await note("eth_getTransactionByHash", hash);
    await note("eth_getBlockByNumber", receipt.blockNumber, false);
    await note("eth_getBlockReceipts", receipt.blockNumber);
    gas.push(Number(receipt.gasUsed));
    return receipt;
  };

  const source = (await send(bridge.deployVault())).contractAddress;
  const recorder = (await send(bridge.deployRecorder())).contractAddress;
  const to = (await send(bridge.deployGuard(recorder, source))).contractAddress;
  const route = {
    source,
    consumer: to,
    sourceChainId: bridge.SOURCE_CHAIN_ID,
    destinationChainId: chainId,
  };
  const view = (functionName: string, args: unknown[], block = "latest") =>
    note(
      "eth_call",
      { to, data: encodeFunctionData({ abi: guardAbi, functionName, args }) },
      block,
    );
  for (const wei of [5n, 2n * bridge.ALLOWANCE_WEI]) {
    const { logs } = await send(bridge.deposit(source, RECIPIENT, wei));
    const log = { ...logs[0], ordinal: 0 };
    const present = { to, data: guardCalls.present(log, 1) };
    await note("eth_estimateGas", present, "latest");
    await send(bridge.record(recorder, [bridge.resultOf(route, log)]));
    await send(present);
    await send(present);
    await view("holdOf", [logHashOf(route, { ...log, ordinal: 1 })]);
    await note("eth_getBalance", RECIPIENT, "latest");
  }
  const pause = { to, data: guardCalls.pause() };
  await offer(PAUPER, 0, pause);
  await offer(OWNER, 0, pause);
  const { blockNumber } = await send(pause, PAYER);
  await note("eth_call", { ...pause, from: PAYER.address }, "latest");
  await view("paused", []);
  await view("paused", [], quantity(blockNumber - 1));
  await view("guardians", []);
  await offer(PAYER, 2, { to: RECIPIENT });
  await mine();
  await note("eth_getTransactionCount", PAYER.address, "latest");
  await note("eth_getBlockByNumber", "0x999", false);
  await note("eth_getCode", source, "latest");
  await note("eth_getStorageAt", to, wordOf(1), "latest");
  const topics = [[toEventSelector("Paused(address)"), toEventSelector("DelaySet(uint32)")]];
  await note("eth_getLogs", { fromBlock: "0x0", toBlock: "latest" });
  await note("eth_getLogs", { fromBlock: "0x1", toBlock: blockNumber, address: to, topics });
  await note("eth_getLogs", { fromBlock: "0x5", toBlock: "0x5", address: recorder });
  return { answers, gas };
}

test("the node in memory answers as Anvil does, and counts about the same gas", async () => {
  const anvil = await startAnvil({ chainId });
  onTestFinished(() => anvil.stop());
  const askAnvil = (method: string, params: unknown[]) => askRpc(anvil.rpcUrl, method, params);
  await askAnvil("evm_setAutomine", [false]);
  for (const { address } of [OWNER, PAYER])
    await askAnvil("anvil_setBalance", [address, quantity(FUNDS_WEI)]);
  const real = await play(askAnvil, () => askAnvil("evm_mine", []));

  const funds = { [OWNER.address]: FUNDS_WEI, [PAYER.address]: FUNDS_WEI };
  const node = new MemoryNode({ chainId, baseFeeWei: GWEI }, funds);
  const askNode = (method: string, params: unknown[]) => {
    try {
      return { result: node.answer(method, params) };
    } catch (error) {
      return { error: refusalIn(error) ?? expect.fail(String(error)) };
    }
  };
  const own = await play(askNode, () => node.mine());

  const isCompared = (field: string) => ![...OWN_FIELDS, ...GAS_FIELDS].includes(field);
  const json = JSON.stringify(own.answers, (field, value) =>
    isCompared(field) ? value : undefined,
  );
  // Anvil's answers have more fields.
  expect(real.answers).toMatchObject(JSON.parse(json));
  const ratios = own.gas.map((gas, index) => gas / real.gas[index]!);
  expect(ratios.filter((ratio) => Math.abs(ratio - 1) > 0.15)).toEqual([]);
});
