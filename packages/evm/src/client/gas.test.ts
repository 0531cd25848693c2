import { setTimeout as sleep } from "node:timers/promises";
import { AssertionError } from "@quorate/core";
import { testCluster } from "@quorate/testkit";
import { encodeErrorResult, hexToBytes, keccak256, serializeTransaction } from "viem";
import { describe, expect, test } from "vitest";
import { recorderAbi } from "../recorder/recorder.generated.ts";
import { HANG, http, refusal, type Script } from "../testing/scripted-rpc.ts";
import { hex, items } from "../testing/test-world.ts";
import * as on from "../testing/scripted-chain.ts";

const { CONTRACT, chainOf, delivery, failure } = on;
const BATCH = delivery(items("gas", 100));
const [HONEST, LIE, BLOCK] = [3_000_000n, 60_000_000n, 60_000_000n];
const TOO_LARGE = { code: "BATCH_TOO_LARGE", retryable: false } as const;
const REVERTED = { code: "REVERTED", retryable: false } as const;

/** An endpoint with an estimate, whose blocks have so much gas. */
const says = (gas: bigint, blockGas?: bigint): Script => ({
  eth_estimateGas: hex(gas),
  eth_getBlockByNumber: on.block({ gasLimit: blockGas && hex(blockGas) }),
});
const refuses = (...how: Parameters<typeof refusal>) => ({ eth_estimateGas: refusal(...how) });
const reverts = refuses("execution reverted", 3);
const dead = { eth_estimateGas: http(503) };
const padded = (gas: bigint): bigint => (gas * 120n) / 100n + 20_000n;

async function limitOf(scripts: readonly Script[], batch = BATCH): Promise<bigint> {
  return (await (await chainOf(scripts, on.PATIENT)).simulateDelivery(CONTRACT, batch)).gasLimit;
}

describe("a gas estimate", () => {
  test("is the median of three, whatever storage costs", async () => {
    const full = delivery(items("gas", 200));
    const amsterdam = says(22_600_000n, BLOCK);
    for (const at of [0, 1, 2])
      for (const wrong of [1n, 5_000_000n, 30_000_000n]) {
        const scripts = [amsterdam, amsterdam].toSpliced(at, 0, says(wrong, BLOCK));
        expect(await limitOf(scripts, full)).toBe(padded(22_600_000n));
      }
  });

  test.each([
    ["is the higher of two", [says(1n, BLOCK), says(HONEST, BLOCK)], HONEST],
    ["that fits no block gives way to the other", [says(LIE, BLOCK), says(HONEST, BLOCK)], HONEST],
    ["that is too high stands alone", [says(LIE)], LIE],
    ["that is too high stands while no other has one", [says(LIE), reverts, dead], LIE],
    ["stands against a refusal", [reverts, says(HONEST)], HONEST],
    ["stands against the refusal of all others", [reverts, dead, reverts, says(HONEST)], HONEST],
    ["does not wait for a silent one", [reverts, { eth_estimateGas: HANG }, says(HONEST)], HONEST],
  ])("%s", async (_law, scripts, gas) => {
    expect(await limitOf(scripts)).toBe(padded(gas));
  });

  test("gets no headroom beyond the cap of EIP-7825, unless it shows that there is none", async () => {
    expect(await limitOf([says(15_000_000n, BLOCK)])).toBe(16_777_216n);
    await failure(limitOf([says(16_500_000n, BLOCK)]), TOO_LARGE, "EIP-7825");
    expect(await limitOf([says(17_000_000n, BLOCK)])).toBe(padded(17_000_000n));
    const one = delivery(items("one", 1));
    expect(await limitOf([says(16_500_000n, BLOCK)], one)).toBe(padded(16_500_000n));
  });

  test("of one fast endpoint does not stand alone against two slow ones", async () => {
    const slow = { ...says(HONEST, BLOCK), eth_estimateGas: () => sleep(1_500, hex(HONEST)) };
    expect(await limitOf([says(1n, BLOCK), slow, slow])).toBe(padded(HONEST));
  });

  test("covers the results that the contract holds, at the price that the chain names", async () => {
    const held = { value: 7n, blockNumber: 1n };
    const script: Script = {
      eth_call: on.recordsAnswer(held, null, held),
      eth_estimateGas: ({ params: [{ to, data }] }) =>
        hex(to ? 200_000 : data === "0x00" ? 50_000 : 50_000 + 4 * 113_000),
    };
    expect(await limitOf([script], delivery(items("g", 3)))).toBe(padded(200_000n + 2n * 113_000n));
  });

  test("calls a batch new only when every endpoint says that the contract holds none of it", async () => {
    const none = { ...says(HONEST), eth_call: on.recordsAnswer(null, null) };
    const one = { ...none, eth_call: on.recordsAnswer(null, { value: 7n, blockNumber: 1n }) };
    const mute = { ...none, eth_call: refusal("no", 1) };
    const isNew = async (...scripts: Script[]) =>
      (
        await (
          await chainOf(scripts, on.PATIENT)
        ).simulateDelivery(CONTRACT, delivery(items("g", 2)))
      ).isNew;
    expect([await isNew(none), await isNew(none, none)]).toEqual([true, true]);
    for (const other of [one, mute, dead]) expect(await isNew(none, other)).toBeUndefined();
  });

  test("of one endpoint does not stand against two that call the batch too large", async () => {
    await failure(limitOf([says(HONEST), refuses("out of gas"), refuses("out of gas")]), TOO_LARGE);
  });

  test("that nobody has is a refusal if one endpoint refuses, and no endpoint is asked twice", async () => {
    for (const others of [[], [dead], [reverts, dead]]) {
      const chain = await chainOf([reverts, ...others]);
      await failure(chain.simulateDelivery(CONTRACT, BATCH), REVERTED);
      for (const server of chain.servers) expect(server.count("eth_estimateGas")).toBe(1);
    }
  });

  test("that the contract refuses names its error", async () => {
    const data = encodeErrorResult({
      abi: recorderAbi,
      errorName: "TooFewSignatures",
      args: [2n, 3n],
    });
    for (const shape of [data, { data }, `Reverted ${data}`]) {
      const script = refuses("execution reverted", -32_000, shape);
      await failure(limitOf([script]), REVERTED, "TooFewSignatures(2, 3)");
    }
  });

  test("is not asked for an impossible batch", async () => {
    const foreign = { ...BATCH, charter: testCluster({ trustees: 3, threshold: 2 }).set };
    for (const impossible of [delivery([]), delivery(items("g", 201)), foreign])
      await expect(limitOf([{}], impossible)).rejects.toThrow(AssertionError);
  });
});

describe("a receipt", () => {
  const ONE = delivery(items("one", 1));

  /** Two endpoints with estimates that a test can change. */
  async function start(estimates = [100_000n, 100_000n], blockGas = BLOCK, batch = ONE) {
    let receipt;
    const chain = await chainOf(
      [0, 1].map((i) => ({
        ...says(0n, blockGas),
        eth_estimateGas: () => hex(estimates[i]),
        eth_getTransactionReceipt: () => receipt,
      })),
    );
    const limit = async () => (await chain.simulateDelivery(CONTRACT, batch)).gasLimit;
    /** Sends the delivery, and reads a receipt that says so. */
    const mine = async (status, gasUsed, how = on.AGREED) => {
      const data = chain.encodeDelivery(batch);
      const raw = serializeTransaction({ type: "eip1559", chainId: 1, data, gas: await limit() });
      const transactionHash = keccak256(raw);
      const outcome =
        status === "reverted"
          ? { status: "0x0", logs: [] }
          : { logs: [on.log({ transactionHash })] };
      receipt = on.receipt({ transactionHash, gasUsed: hex(gasUsed), ...outcome });
      await chain.send(hexToBytes(raw));
      expect(await chain.receipt(transactionHash, how)).toMatchObject({ status });
    };
    return { limit, mine, estimates };
  }

  test("without gas left doubles the limit, and a success sets it to what was needed", async () => {
    const { limit, mine } = await start();
    await mine("reverted", 140_000);
    expect(await limit()).toBe(padded(280_000n));
    await mine("success", 150_000);
    expect(await limit()).toBe(padded(150_000n));
    await mine("success", 90_000);
    expect(await limit()).toBe(padded(100_000n));
  });

  test("of a chain that charges the whole limit does not raise the next one", async () => {
    const { limit, mine } = await start();
    for (let i = 0; i < 15; i++) await mine("success", await limit());
    expect(await limit()).toBe(padded(100_000n));
  });

  test("of a chain that charges most of the limit adds one headroom at most", async () => {
    const { limit, mine } = await start();
    for (let i = 0; i < 6; i++) await mine("success", ((await limit()) * 9n) / 10n);
    expect(await limit()).toBeLessThanOrEqual(padded(padded(100_000n)));
  });

  test("of another revert, or by one endpoint's word, changes nothing", async () => {
    const { limit, mine } = await start();
    await mine("reverted", 70_000);
    await mine("reverted", 140_000, {});
    expect(await limit()).toBe(padded(100_000n));
  });

  test("that doubles a batch beyond the cap of EIP-7825 makes it too large", async () => {
    const { limit, mine } = await start([9_600_000n, 9_600_000n], BLOCK, BATCH);
    await mine("reverted", await limit());
    await failure(limit(), TOO_LARGE, "EIP-7825");
  });

  test("that shows only the cap of EIP-7825 has run out of a higher limit", async () => {
    const { limit, mine } = await start([20_000_000n, 20_000_000n], 200_000_000n, BATCH);
    await mine("reverted", 2 ** 24);
    expect(await limit()).toBe(padded(48_000_000n));
  });

  test("never makes a single result too large", async () => {
    const { limit, mine } = await start(undefined, 400_000n);
    await mine("reverted", 140_000);
    expect(await limit()).toBe(300_000n);
  });

  test("bounds what one endpoint of two demands, but not what both do", async () => {
    const { limit, mine, estimates } = await start();
    await mine("success", 100_000);
    estimates[0] = 20_000_000n;
    expect(await limit()).toBe(padded(200_000n));
    estimates.fill(450_000n);
    expect(await limit()).toBe(padded(450_000n));
  });
});

describe("a batch with more gas than is allowed", () => {
  test.each([
    "gas required exceeds allowance (4712388)",
    "exceeds block gas limit",
    "out of gas",
    "Transaction gas limit exceeds block gas limit",
  ])("by the words %j is too large, unless another endpoint allows it", async (message) => {
    await failure(limitOf([refuses(message)]), TOO_LARGE);
    expect(await limitOf([refuses(message), says(HONEST)])).toBe(padded(HONEST));
  });

  test("is too large rather than refused by the contract: a smaller one may pass", async () => {
    await failure(limitOf([reverts, refuses("out of gas")]), TOO_LARGE);
    await failure(limitOf([refuses("out of gas"), reverts]), TOO_LARGE);
  });

  test("is too large for a block when it leaves no room for others", async () => {
    const room = (padded(HONEST) * 4n) / 3n;
    expect(await limitOf([says(HONEST, room + 1n)])).toBe(padded(HONEST));
    await failure(limitOf([says(HONEST, room - 1n)]), TOO_LARGE, "a block has");
  });

  test("has room in a block though one endpoint says that it has none", async () => {
    const [liar, honest] = [says(HONEST, 1n), says(HONEST, 30_000_000n)];
    expect(await limitOf([liar, honest])).toBe(padded(HONEST));
    expect(await limitOf([liar, honest, honest])).toBe(padded(HONEST));
  });
});

describe("the gas of an empty transfer", () => {
  const gasBy = async (...all: Script[]) => (await chainOf(all)).emptyTransferGas(CONTRACT);

  test("is what the chain estimates, with room for what data costs on another chain", async () => {
    expect(await gasBy(says(21_000n))).toBe(21_000n);
    expect(await gasBy(says(1_000n))).toBe(21_000n);
    expect(await gasBy(says(25_000n))).toBe(29_000n);
  });

  test("is what two of three estimate, and never more than a hundredth of a block", async () => {
    for (const liar of [0, 1, 2])
      for (const lie of [says(1n), says(40_000_000n)])
        expect(await gasBy(...[says(25_000n), says(25_000n)].toSpliced(liar, 0, lie))).toBe(
          29_000n,
        );
    expect(await gasBy(says(40_000_000n, 30_000_000n))).toBe(300_000n);
  });

  test("is what Ethereum asks for where estimates are refused, whatever was said before", async () => {
    const answers = [refusal("no", 1), hex(25_000), refusal("no", 1)];
    const chain = await chainOf([{ eth_estimateGas: () => answers.shift() }]);
    for (const gas of [21_000n, 29_000n, 21_000n])
      expect(await chain.emptyTransferGas(CONTRACT)).toBe(gas);
  });

  test("fails when no endpoint can be reached", async () => {
    await failure(gasBy(dead), on.UNREACHABLE);
  });
});
