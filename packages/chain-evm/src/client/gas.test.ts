import { describe, expect, test } from "vitest";

import { gasFloor, gasLeast } from "./gas.ts";
import { block, CONTRACT, chainOf, delivery, failure, serve } from "../testing/scripted-chain.ts";
import { items, type Scripted, type ScriptedRpc } from "../testing/test-world.ts";

const COUNT = 100;
const LIE = 60_000_000n;
const BATCH = delivery(items("gas", COUNT));
const HIGHEST = 2n * gasFloor(BATCH);

const estimating = (gas: bigint): Promise<ScriptedRpc> =>
  serve({ eth_estimateGas: `0x${gas.toString(16)}` });
const answering = (scripted: Scripted): Promise<ScriptedRpc> =>
  serve({}, (method) => (method === "eth_estimateGas" ? scripted : null));
const refusing = (): Promise<ScriptedRpc> =>
  answering({ error: { code: 3, message: "execution reverted" } });
const dead = (): Promise<ScriptedRpc> => answering({ status: 503, text: "" });
const padded = (gas: bigint): bigint => (gas * 120n) / 100n + 20_000n;

async function limitOf(...servers: readonly Promise<ScriptedRpc>[]): Promise<bigint> {
  const chain = chainOf(await Promise.all(servers));
  return (await chain.simulateDelivery(CONTRACT, BATCH)).gasLimit;
}
const askedOf = (server: ScriptedRpc): number =>
  server.seen.filter(({ method }) => method === "eth_estimateGas").length;

describe("a gas estimate", () => {
  test("up to twice the worst case is one endpoint's word, and no other is asked", async () => {
    const second = await estimating(3_000_000n);
    expect(await limitOf(estimating(HIGHEST), Promise.resolve(second))).toBe(padded(HIGHEST));
    expect(askedOf(second)).toBe(0);
  });

  test("above that is not believed by itself: the lowest of all is taken", async () => {
    const honest = 3_000_000n;
    expect(await limitOf(estimating(HIGHEST + 1n), estimating(honest))).toBe(padded(honest));
    expect(await limitOf(estimating(LIE), estimating(honest + 1n), estimating(honest))).toBe(
      padded(honest),
    );
    expect(await limitOf(estimating(LIE), estimating(LIE - 1n))).toBe(padded(LIE - 1n));
    // Nobody else has an estimate.
    expect(await limitOf(estimating(LIE))).toBe(padded(LIE));
    expect(await limitOf(estimating(LIE), refusing(), dead())).toBe(padded(LIE));
  });

  test("below what the signatures and records cost is not believed while another endpoint has a higher one", async () => {
    // Where data costs gas too a batch needs more than the worst case on Ethereum.
    const honest = HIGHEST - 1n;
    const least = gasLeast(BATCH);
    for (const lie of [1n, 21_000n, least - 1n]) {
      expect(await limitOf(estimating(lie), estimating(honest))).toBe(padded(honest));
      expect(await limitOf(estimating(lie), estimating(lie), estimating(honest))).toBe(
        padded(honest),
      );
    }
    // Nobody has a higher one: the contract holds a part of it.
    expect(await limitOf(estimating(1n), estimating(21_000n))).toBe(gasFloor(BATCH));
  });

  test("of one endpoint stands against the refusal of others", async () => {
    const honest = 3_000_000n;
    expect(await limitOf(refusing(), estimating(honest))).toBe(padded(honest));
    expect(await limitOf(refusing(), dead(), refusing(), estimating(honest))).toBe(padded(honest));
  });

  test("does not wait for a silent one", async () => {
    const silent = answering({ hang: true });
    const servers = await Promise.all([refusing(), silent, estimating(3_000_000n)]);
    const chain = chainOf(servers, { timeoutMs: 600_000 });
    const { gasLimit } = await chain.simulateDelivery(CONTRACT, BATCH);
    expect(gasLimit).toBe(padded(3_000_000n));
    await chain.stop();
  });

  test("that nobody has is a refusal if one endpoint refuses, and no endpoint is asked twice", async () => {
    for (const others of [[], [dead()], [refusing(), dead()]]) {
      const servers = await Promise.all([refusing(), ...others]);
      const refused = chainOf(servers).simulateDelivery(CONTRACT, BATCH);
      expect(await failure(refused)).toMatchObject({ code: "REVERTED", retryable: false });
      expect(servers.map(askedOf)).toEqual(servers.map(() => 1));
    }
  });
});

describe("a batch with more gas than is allowed", () => {
  const refusal = (message: string) => answering({ error: { code: -32_000, message } });

  test.each([
    "gas required exceeds allowance (4712388)",
    "exceeds block gas limit",
    "out of gas",
    "Transaction gas limit exceeds block gas limit",
  ])("by the words %j is too large, unless another endpoint allows it", async (message) => {
    const refused = chainOf([await refusal(message)]).simulateDelivery(CONTRACT, BATCH);
    expect(await failure(refused)).toMatchObject({ code: "BATCH_TOO_LARGE", retryable: false });
    expect(await limitOf(refusal(message), estimating(3_000_000n))).toBe(padded(3_000_000n));
  });

  test("is too large rather than refused by the contract: a smaller one may pass", async () => {
    for (const servers of [
      [refusing(), refusal("out of gas")],
      [refusal("out of gas"), refusing()],
    ])
      expect(await failure(limitOf(...servers))).toMatchObject({ code: "BATCH_TOO_LARGE" });
  });

  test("is too large for a block when it leaves no room for others", async () => {
    const blocksOf = async (gasLimit: number) =>
      chainOf([
        await serve({
          eth_estimateGas: "0x2dc6c0",
          eth_getBlockByNumber: block({ gasLimit: `0x${gasLimit.toString(16)}` }),
        }),
      ]).simulateDelivery(CONTRACT, BATCH);
    const needed = Number(padded(3_000_000n));
    expect((await blocksOf(Math.ceil((needed * 4) / 3))).gasLimit).toBe(BigInt(needed));
    expect(await failure(blocksOf(Math.floor((needed * 4) / 3) - 1))).toMatchObject({
      code: "BATCH_TOO_LARGE",
      message: expect.stringContaining("a block has"),
    });
  });
});

test("a block has room for a batch though one endpoint says that it has none", async () => {
  const gasOf = (gasLimit: number) =>
    serve({
      eth_estimateGas: "0x2dc6c0",
      eth_getBlockByNumber: block({ gasLimit: `0x${gasLimit.toString(16)}` }),
    });
  for (const others of [1, 2]) {
    const honest = await Promise.all(Array.from({ length: others }, () => gasOf(30_000_000)));
    const chain = chainOf([await gasOf(1), ...honest]);
    expect((await chain.simulateDelivery(CONTRACT, BATCH)).gasLimit).toBe(padded(3_000_000n));
  }
});

describe("the gas of an empty transfer", () => {
  const transferGas = async (server: Promise<ScriptedRpc>): Promise<bigint> =>
    await chainOf([await server]).emptyTransferGas(CONTRACT);

  test("is what the chain estimates, with room for what data costs on another chain", async () => {
    expect(await transferGas(estimating(21_000n))).toBe(21_000n);
    expect(await transferGas(estimating(1_000n))).toBe(21_000n);
    expect(await transferGas(estimating(25_000n))).toBe(29_000n);
  });

  test("is what two of three estimate, and never more than a hundredth of a block", async () => {
    for (const liar of [0, 1, 2])
      for (const lie of [1n, 40_000_000n]) {
        const servers = [await estimating(25_000n), await estimating(25_000n)];
        servers.splice(liar, 0, await estimating(lie));
        expect(await chainOf(servers).emptyTransferGas(CONTRACT)).toBe(29_000n);
      }
    const gasLimit = `0x${(30_000_000).toString(16)}`;
    const alone = serve({
      eth_estimateGas: "0x2625a00",
      eth_getBlockByNumber: block({ gasLimit }),
    });
    expect(await transferGas(alone)).toBe(300_000n);
  });

  test("is what Ethereum asks for where estimates are refused, whatever was said before", async () => {
    expect(await transferGas(answering({ error: { code: 1, message: "no" } }))).toBe(21_000n);
    let refuses = false;
    const server = await serve({}, (method) =>
      method !== "eth_estimateGas"
        ? null
        : refuses
          ? { error: { code: 1, message: "no" } }
          : { result: "0x61a8" },
    );
    const chain = chainOf([server]);
    expect(await chain.emptyTransferGas(CONTRACT)).toBe(29_000n);
    refuses = true;
    expect(await chain.emptyTransferGas(CONTRACT)).toBe(21_000n);
  });

  test("fails when no endpoint can be reached", async () => {
    expect((await failure(transferGas(dead()))).code).toBe("RPC_UNREACHABLE");
  });
});
