import fc from "fast-check";
import { describe, expect, test } from "vitest";

import { feesFor, readMarket } from "./fees.ts";
import { TipMemory } from "./tip-memory.ts";
import { type RpcCall, RpcFailure } from "../rpc/json-rpc.ts";
import { block, chainOf, failure, type Script, serve } from "../testing/scripted-chain.ts";
import { rawTransaction, systemClock } from "../testing/test-world.ts";

const GWEI = 1_000_000_000n;
const hex = (wei: bigint): string => `0x${wei.toString(16)}`;
const market = (baseFeeWei: bigint, tipWei: bigint, lowestTipWei = tipWei) => ({
  baseFeeWei,
  tipWei,
  lowestTipWei,
});

describe("fees", () => {
  test("offer twice the base fee plus the tip that others pay", () => {
    expect(feesFor(market(10n * GWEI, 3n * GWEI), 0n)).toEqual({
      maxFeePerGasWei: 23n * GWEI,
      maxPriorityFeePerGasWei: 3n * GWEI,
    });
  });

  test("offer no higher tip than the base fee while blocks take less", () => {
    const tipOf = (lowest: bigint) =>
      feesFor(market(2n * GWEI, 90n * GWEI, lowest), 0n).maxPriorityFeePerGasWei;
    expect(tipOf(GWEI)).toBe(2n * GWEI);
    expect(tipOf(30n * GWEI)).toBe(30n * GWEI);
  });

  test("offer what endpoints ask for, and what the operator set, where that is more", () => {
    const low = market(GWEI, 1n);
    expect(feesFor(low, 25n * GWEI).maxPriorityFeePerGasWei).toBe(25n * GWEI);
    expect(feesFor(low, 0n, { minPriorityFeeWei: 5n }).maxPriorityFeePerGasWei).toBe(5n);
  });

  test("are zero where gas is free", () => {
    expect(feesFor(market(0n, 0n), 0n)).toEqual({
      maxFeePerGasWei: 0n,
      maxPriorityFeePerGasWei: 0n,
    });
  });
});

describe("a refused tip", () => {
  test("is answered with what the refusal names, and else with twice as much", () => {
    const tips = new TipMemory({ clock: systemClock });
    expect(tips.leastWei).toBe(0n);
    tips.refused(GWEI, 25n * GWEI);
    expect(tips.leastWei).toBe(25n * GWEI);
    tips.refused(25n * GWEI, null);
    expect(tips.leastWei).toBe(50n * GWEI);
    // An older one: it was refused before this was known.
    tips.refused(GWEI, null);
    expect(tips.leastWei).toBe(50n * GWEI);
  });

  test("names nothing of use when it names no more than was offered", () => {
    const tips = new TipMemory({ clock: systemClock });
    tips.refused(GWEI, 5n);
    expect(tips.leastWei).toBe(2n * GWEI);
  });

  test("is forgotten after an hour", () => {
    let now = 0;
    const tips = new TipMemory({ clock: { ...systemClock, monotonicMs: () => now } });
    tips.refused(GWEI, null);
    now = 3_599_999;
    expect(tips.leastWei).toBe(2n * GWEI);
    now = 3_600_000;
    expect(tips.leastWei).toBe(0n);
  });

  const refusing = (least: bigint | null) =>
    serve({ eth_maxPriorityFeePerGas: hex(GWEI) }, (method) => {
      if (method !== "eth_sendRawTransaction") return null;
      const named = least === null ? "" : `: gas tip cap 1, minimum needed ${least}`;
      return { error: { code: -32_000, message: `transaction underpriced${named}` } };
    });

  test("raises what is suggested from then on", async () => {
    const chain = chainOf([await refusing(25n * GWEI)]);
    const { raw } = await rawTransaction(GWEI);
    expect((await chain.send(raw)).kind).toBe("tip-too-low");
    expect((await chain.suggestFees()).maxPriorityFeePerGasWei).toBe(25n * GWEI);
  });

  test("of several endpoints raises it to the least that one of them takes, and not when one took it", async () => {
    const { raw, hash } = await rawTransaction(GWEI);
    const both = chainOf([await refusing(30n * GWEI), await refusing(25n * GWEI)]);
    await both.send(raw);
    expect((await both.suggestFees()).maxPriorityFeePerGasWei).toBe(25n * GWEI);
    const taking = await serve({
      eth_sendRawTransaction: hash,
      eth_maxPriorityFeePerGas: hex(GWEI),
    });
    const one = chainOf([await refusing(30n * GWEI), taking]);
    expect((await one.send(raw)).kind).toBe("accepted");
    expect((await one.suggestFees()).maxPriorityFeePerGasWei).toBe(GWEI);
  });
});

describe("one endpoint of three", () => {
  const priced = (price: bigint) =>
    serve({
      eth_feeHistory: { baseFeePerGas: [hex(price)], reward: [[hex(price)]], gasUsedRatio: [1] },
    });
  const busy = () => serve({}, () => ({ status: 429, text: "" }));

  test("does not set the price, wherever it stands and whatever it says", async () => {
    for (const liar of [0, 1, 2])
      for (const lie of [1n, 1_000n * GWEI]) {
        const servers = [await priced(GWEI), await priced(GWEI)];
        servers.splice(liar, 0, await priced(lie));
        expect((await chainOf(servers).suggestFees()).maxFeePerGasWei).toBe(3n * GWEI);
      }
  });

  test("that answers alone sets it to no more than twice what two said last, and to nothing before", async () => {
    const start = chainOf([await busy(), await priced(1_000n * GWEI), await busy()]);
    expect(await failure(start.suggestFees())).toMatchObject({
      code: "RPC_DISAGREE",
      retryable: true,
    });
    let isBusy = false;
    let price = GWEI;
    const serving = (isLiar: boolean) =>
      serve({}, (method) => {
        if (!isLiar && isBusy) return { status: 429, text: "" };
        const said = hex(isLiar ? price : GWEI);
        return method === "eth_feeHistory"
          ? { result: { baseFeePerGas: [said], reward: [[said]], gasUsedRatio: [1] } }
          : null;
      });
    const chain = chainOf([await serving(false), await serving(true), await serving(false)]);
    await chain.suggestFees();
    isBusy = true;
    price = 1_000n * GWEI;
    expect((await chain.suggestFees()).maxFeePerGasWei).toBe(6n * GWEI);
  });

  test("that refuses a tip teaches nothing while the others are busy", async () => {
    const { raw, hash } = await rawTransaction(GWEI);
    let isBusy = true;
    const honest = () =>
      serve({ eth_maxPriorityFeePerGas: hex(GWEI), eth_sendRawTransaction: hash }, (method) =>
        isBusy && method === "eth_sendRawTransaction" ? { status: 429, text: "" } : null,
      );
    const message = `transaction underpriced: minimum needed ${900n * GWEI}`;
    const liar = serve({ eth_maxPriorityFeePerGas: hex(GWEI) }, (method) =>
      method === "eth_sendRawTransaction" ? { error: { code: -32_000, message } } : null,
    );
    const chain = chainOf([await honest(), await liar, await honest()]);
    expect((await chain.send(raw)).kind).toBe("tip-too-low");
    expect((await chain.suggestFees()).maxPriorityFeePerGasWei).toBe(GWEI);
    isBusy = false;
    expect((await chain.send(raw)).kind).toBe("accepted");
  });
});

test("a learnt tip is believed within the market's reach, and forgotten once less is taken", () => {
  expect(feesFor(market(GWEI, GWEI), 900n * GWEI).maxPriorityFeePerGasWei).toBe(50n * GWEI);
  expect(feesFor(market(50n * GWEI, GWEI), 900n * GWEI).maxPriorityFeePerGasWei).toBe(510n * GWEI);
  const tips = new TipMemory({ clock: systemClock });
  tips.refused(GWEI, 900n * GWEI);
  tips.accepted(900n * GWEI);
  expect(tips.leastWei).toBe(900n * GWEI);
  tips.accepted(2n * GWEI);
  expect(tips.leastWei).toBe(0n);
});

/** One endpoint's answers about fees; a method that is not there is refused. */
const answering =
  (script: Readonly<Record<string, unknown>>): RpcCall =>
  async (method) => {
    if (method in script) return script[method];
    throw new RpcFailure("error", "method not found");
  };
const withBase = (baseFeeWei: bigint): Readonly<Record<string, unknown>> => ({
  eth_getBlockByNumber: {
    number: "0x1",
    hash: `0x${"11".repeat(32)}`,
    timestamp: "0x1",
    baseFeePerGas: hex(baseFeeWei),
  },
});

describe("a fee history", () => {
  test.each([
    ["null", null],
    ["a text", "soon"],
    ["without anything", {}],
    ["without base fees", { reward: [[hex(2n * GWEI)]], gasUsedRatio: [0.5] }],
    ["with base fees null", { baseFeePerGas: null, reward: null, gasUsedRatio: null }],
    ["with a text for a base fee", { baseFeePerGas: ["7000000000"] }],
    ["with no base fee at all", { baseFeePerGas: [] }],
  ])("that is %s is passed over for the newest block and the endpoint's tip", async (_, answer) => {
    const call = answering({
      ...withBase(7n * GWEI),
      eth_feeHistory: answer,
      eth_maxPriorityFeePerGas: hex(2n * GWEI),
    });
    expect(await readMarket(call)).toEqual(market(7n * GWEI, 2n * GWEI));
  });

  test.each([
    ["null", null],
    ["of rows without entries", [[], []]],
    ["of rows that are null", [null, null]],
    ["of texts without 0x", [["12"], ["12"]]],
    ["of empty blocks", [["0x0"], ["0x0"]], [0, 0]],
    ["of zeros only", [["0x0"], ["0x0"]]],
  ])("with rewards %s has its base fee only", async (_, reward, gasUsedRatio = [0.5, 0.5]) => {
    const call = answering({
      eth_feeHistory: { baseFeePerGas: ["0x1", hex(7n * GWEI)], reward, gasUsedRatio },
      eth_maxPriorityFeePerGas: hex(2n * GWEI),
    });
    expect(await readMarket(call)).toMatchObject({ baseFeeWei: 7n * GWEI, tipWei: 2n * GWEI });
  });

  test("with plain numbers is read", async () => {
    const call = answering({
      eth_feeHistory: { baseFeePerGas: [1, 7_000], reward: [[30]], gasUsedRatio: ["0.5"] },
    });
    expect(await readMarket(call)).toEqual(market(7_000n, 30n));
  });

  test("that fails is passed over, and so is every other source but the newest block", async () => {
    const base = withBase(7n * GWEI);
    expect((await readMarket(answering(base))).tipWei).toBe((7n * GWEI) / 10n);
    const priced = answering({ ...base, eth_gasPrice: hex(8n * GWEI) });
    expect((await readMarket(priced)).tipWei).toBe(GWEI);
    await expect(readMarket(answering({}))).rejects.toBeInstanceOf(RpcFailure);
  });
});

describe("fees by history", () => {
  const history = (tips: readonly bigint[], nextBase = 7n * GWEI, used = tips.map(() => 0.5)) => ({
    oldestBlock: "0x1",
    baseFeePerGas: [...tips.map(() => hex(GWEI)), hex(nextBase)],
    gasUsedRatio: used,
    reward: tips.map((tip) => [hex(tip)]),
  });
  const feesOf = async (script: Script) => await chainOf([await serve(script)]).suggestFees();

  test("are the next base fee twice and the middle tip of what was paid", async () => {
    const tips = [2n * GWEI, 90n * GWEI, 3n * GWEI];
    expect(await feesOf({ eth_feeHistory: history(tips) })).toEqual({
      maxFeePerGasWei: 17n * GWEI,
      maxPriorityFeePerGasWei: 3n * GWEI,
    });
  });

  test("heed no empty block, and fall back to the endpoint's own tip when all were empty", async () => {
    const tips = [0n, 0n, 5n * GWEI];
    const some = history(tips, 7n * GWEI, [0, 0, 0.1]);
    expect((await feesOf({ eth_feeHistory: some })).maxPriorityFeePerGasWei).toBe(5n * GWEI);
    const none = history([0n, 0n], 7n * GWEI, [0, 0]);
    expect(
      await feesOf({ eth_feeHistory: none, eth_maxPriorityFeePerGas: hex(4n * GWEI) }),
    ).toEqual({ maxFeePerGasWei: 18n * GWEI, maxPriorityFeePerGasWei: 4n * GWEI });
  });

  test("of a chain without EIP-1559 are refused though its history answers", async () => {
    const zeros = history([0n], 0n);
    const error = await failure(
      feesOf({ eth_feeHistory: zeros, eth_getBlockByNumber: block({ baseFeePerGas: null }) }),
    );
    expect(error).toMatchObject({ code: "WRONG_CHAIN", retryable: false });
  });

  test("of a chain whose base fee is zero are the tip alone, and nothing where gas is free", async () => {
    const script = {
      eth_feeHistory: history([0n], 0n),
      eth_getBlockByNumber: block({ baseFeePerGas: "0x0" }),
      eth_maxPriorityFeePerGas: hex(GWEI),
    };
    expect(await feesOf(script)).toEqual({ maxFeePerGasWei: 0n, maxPriorityFeePerGasWei: 0n });
    expect(await feesOf({ ...script, eth_feeHistory: history([GWEI], 0n) })).toEqual({
      maxFeePerGasWei: GWEI,
      maxPriorityFeePerGasWei: GWEI,
    });
  });
});

describe("the price that is paid", () => {
  const wei = (most: bigint) => fc.bigInt({ min: 0n, max: most });
  // Base fees and least tips from L2s to the main network in its dearest hour. The least known tip is 0.0005 gwei.
  const chain = fc.record({
    baseFeeWei: wei(1_000n * GWEI),
    leastTipWei: fc.oneof(fc.constant(0n), fc.bigInt({ min: 500_000n, max: 100n * GWEI })),
    names: fc.boolean(),
    /** What people paid above the least tip, in blocks of which one at least was cheap. */
    above: fc.array(wei(10_000n * GWEI), { maxLength: 9 }),
    /** Whether the history tells less than the chain asks for. */
    understates: fc.boolean(),
  });

  test("is at most twice the base fee and the least tip that the chain takes", async () => {
    await fc.assert(
      fc.asyncProperty(chain, async ({ baseFeeWei, leastTipWei, names, above, understates }) => {
        const tips = [0n, ...above].map((more) =>
          understates ? leastTipWei / 7n : leastTipWei + more,
        );
        const call = answering({
          ...withBase(baseFeeWei),
          eth_feeHistory: {
            baseFeePerGas: [hex(baseFeeWei)],
            reward: tips.map((tip) => [hex(tip)]),
            gasUsedRatio: tips.map(() => 0.5),
          },
          eth_maxPriorityFeePerGas: hex(leastTipWei),
        });
        const memory = new TipMemory({ clock: systemClock });
        const read = await readMarket(call);
        let fees = feesFor(read, memory.leastWei);
        let refusals = 0;
        while (fees.maxPriorityFeePerGasWei < leastTipWei) {
          memory.refused(fees.maxPriorityFeePerGasWei, names ? leastTipWei : null);
          fees = feesFor(read, memory.leastWei);
          expect(++refusals).toBeLessThan(names ? 2 : 20);
        }
        const price = baseFeeWei + fees.maxPriorityFeePerGasWei;
        expect(price).toBeLessThanOrEqual(2n * (baseFeeWei + leastTipWei));
        expect(fees.maxFeePerGasWei).toBeGreaterThanOrEqual(price);
      }),
    );
  });
});
