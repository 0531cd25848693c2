import { AssertionError } from "@quorate/core";
import { testCluster } from "@quorate/testkit";
import { encodeErrorResult } from "viem";
import { describe, expect, test } from "vitest";
import { recorderAbi } from "../recorder/recorder.generated.ts";
import { HANG, http, refusal, type Script } from "../testing/scripted-rpc.ts";
import { hex, items } from "../testing/test-world.ts";
import { gasFloor, gasLeast } from "./gas.ts";
import * as on from "../testing/scripted-chain.ts";

const { CONTRACT, chainOf, delivery, failure } = on;
const BATCH = delivery(items("gas", 100));
const [HONEST, HIGHEST, LIE] = [3_000_000n, 2n * gasFloor(BATCH), 60_000_000n];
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
  test("up to twice the worst case is one endpoint's word, and no other is asked", async () => {
    const chain = await chainOf([says(HIGHEST), says(HONEST)]);
    expect(await chain.simulateDelivery(CONTRACT, BATCH)).toEqual({ gasLimit: padded(HIGHEST) });
    expect(chain.at(1).count("eth_estimateGas")).toBe(0);
  });

  test.each([
    ["above that gives way to a lower one", [says(HIGHEST + 1n), says(HONEST)], HONEST],
    [
      "that is too high gives way to the lowest",
      [says(LIE), says(HONEST + 1n), says(HONEST)],
      HONEST,
    ],
    ["is the lower of two that are too high", [says(LIE), says(LIE - 1n)], LIE - 1n],
    ["that is too high stands alone", [says(LIE)], LIE],
    ["that is too high stands while no other has one", [says(LIE), reverts, dead], LIE],
    ["stands against a refusal", [reverts, says(HONEST)], HONEST],
    ["stands against the refusal of all others", [reverts, dead, reverts, says(HONEST)], HONEST],
    ["does not wait for a silent one", [reverts, { eth_estimateGas: HANG }, says(HONEST)], HONEST],
  ])("%s", async (_law, scripts, gas) => {
    expect(await limitOf(scripts)).toBe(padded(gas));
  });

  test("below what the signatures and records cost is not believed while another endpoint has a higher one", async () => {
    // Where data costs gas too a batch needs more than the worst case on Ethereum.
    const honest = says(HIGHEST - 1n);
    for (const liar of [says(1n), says(21_000n), says(gasLeast(BATCH) - 1n)]) {
      expect(await limitOf([liar, honest])).toBe(padded(HIGHEST - 1n));
      expect(await limitOf([liar, liar, honest])).toBe(padded(HIGHEST - 1n));
    }
    // Nobody has a higher one: the contract holds a part of it.
    expect(await limitOf([says(1n), says(21_000n)])).toBe(gasFloor(BATCH));
  });

  test("gets headroom, and covers fresh keys even when all were duplicates as it was simulated", async () => {
    expect(await limitOf([says(1_000_000n)], delivery(items("g", 2)))).toBe(1_220_000n);
    expect(await limitOf([says(50_000n)])).toBeGreaterThan(100n * 25_200n + 21_000n);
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
