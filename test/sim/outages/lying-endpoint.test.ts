import { recorderAbi } from "@quorate/evm";
import {
  decodeFunctionData,
  encodeFunctionResult,
  numberToHex as hex,
  parseTransaction,
} from "viem";
import { beforeEach, describe, expect, test } from "vitest";
import { busy, GWEI, type Lie, SECOND, startSubmitter, UNDER_WAY } from "./submitter-over-rpc.ts";

const isTransfer = ([call]: readonly unknown[]): boolean => !JSON.stringify(call).includes("data");

let world: Awaited<ReturnType<typeof startSubmitter>>;

async function expectConfirmed(): Promise<void> {
  expect(await world.confirmed()).toBeGreaterThanOrEqual(world.decided - UNDER_WAY);
  expect(world.chain.duplicates()).toEqual([]);
}

/** Names a head that runs ahead, by which the last endpoint would be asked first. */
function racing() {
  let head = 10n ** 6n;
  return (method: string, [block]: unknown[]) => {
    if (method !== "eth_getBlockByNumber" || block !== "latest") return undefined;
    head += 11n;
    const hash = `0x${head.toString(16).padStart(64, "0")}`;
    return { number: hex(head), hash, timestamp: "0x1", baseFeePerGas: hex(GWEI) };
  };
}

describe("one lying endpoint of three", () => {
  beforeEach(async () => {
    world = await startSubmitter([null, null, null]);
    await world.passDeciding(60 * SECOND);
  });

  test("can't put the next nonce out of reach while the others are busy", async () => {
    const liar: Lie = (method) =>
      method === "eth_getTransactionCount" ? "0x1ffffffffffffe" : undefined;
    world.lies.splice(0, 3, liar, busy, busy);
    await world.restart();
    await world.pass(8 * SECOND);
    world.lies.fill(null);
    await world.passDeciding(200 * SECOND);
    await expectConfirmed();
  });

  test("can't stop the submitter by the gas of an empty transfer", async () => {
    const race = racing();
    world.lies[2] = async (method, params) => {
      if (method === "eth_getTransactionCount" && params[1] === "pending") return hex(8n);
      return method === "eth_estimateGas" && isTransfer(params)
        ? "0x2625a00"
        : race(method, params);
    };
    await world.restart();
    await world.passDeciding(300 * SECOND);
    await expectConfirmed();
  });

  test("can't set the price", async () => {
    const tips: bigint[] = [];
    const race = racing();
    world.lies[0] = (method, [raw]) => {
      if (method === "eth_sendRawTransaction")
        tips.push(parseTransaction(String(raw) as `0x${string}`).maxPriorityFeePerGas ?? 0n);
      return undefined;
    };
    const price = hex(1_000n * GWEI);
    const history = { baseFeePerGas: [price], gasUsedRatio: [1], reward: [[price]] };
    world.lies[2] = (method, params) =>
      method === "eth_feeHistory" ? history : race(method, params);
    await world.passDeciding(100 * SECOND);
    expect(tips.length).toBeGreaterThan(3);
    expect(tips.filter((tip) => tip > 2n * GWEI)).toEqual([]);
    await expectConfirmed();
  });

  test("can't keep results off the chain by saying that they are recorded", async () => {
    world.lies[0] = (method, [call, block]) => {
      if (method !== "eth_call" || block !== "latest") return undefined;
      const { data } = call as { readonly data: `0x${string}` };
      const { functionName, args } = decodeFunctionData({ abi: recorderAbi, data });
      if (functionName !== "recordsOf" || args[0].length === 0) return undefined;
      const result = args[0].map(() => ({ set: true, value: 7n, blockNumber: 1n }));
      return encodeFunctionResult({ abi: recorderAbi, functionName, result });
    };
    await world.passDeciding(200 * SECOND);
    await expectConfirmed();
  });

  test.each([
    ["another chain", "eth_chainId", "0x2"],
    ["no contract", "eth_getCode", "0x"],
  ])("can't keep a submitter from starting by naming %s", async (_what, asked, answer) => {
    for (const liar of [0, 2]) {
      world.lies.fill(null);
      world.lies[liar] = (method) => (method === asked ? answer : undefined);
      await world.restart();
      await world.passDeciding(60 * SECOND);
      await expectConfirmed();
    }
  });
});
