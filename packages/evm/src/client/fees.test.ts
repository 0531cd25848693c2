import type { Chain } from "@quorate/core/ports";
import { realClock, SimClock } from "@quorate/testkit";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { type RpcCall, RpcFailure } from "../rpc/json-rpc.ts";
import { createLocalSigner } from "../signer/local-signer.ts";
import * as on from "../testing/scripted-chain.ts";
import { type Answer, http, refusal, type Script } from "../testing/scripted-rpc.ts";
import { hex, KEY, transaction } from "../testing/test-world.ts";
import { feesFor, readMarket } from "./fees.ts";
import { TipMemory } from "./tip-memory.ts";

const { BUSY, block, chainOf, failure } = on;
const GWEI = 1_000_000_000n;
const market = (baseFeeWei: bigint, tipWei: bigint, lowestTipWei = tipWei) => ({
  baseFeeWei,
  tipWei,
  lowestTipWei,
});
const fees = (maxFeePerGasWei: bigint, maxPriorityFeePerGasWei: bigint) => ({
  maxFeePerGasWei,
  maxPriorityFeePerGasWei,
});
const history = (tips: readonly bigint[], nextBase = 7n * GWEI, used = tips.map(() => 0.5)) => ({
  oldestBlock: "0x1",
  baseFeePerGas: [...tips.map(() => hex(GWEI)), hex(nextBase)],
  gasUsedRatio: used,
  reward: tips.map((tip) => [hex(tip)]),
});
const withBase = (wei: bigint) => ({ eth_getBlockByNumber: block({ baseFeePerGas: hex(wei) }) });
const suggesting = (tip: bigint) => ({ eth_maxPriorityFeePerGas: hex(tip) });
const feesBy = async (...scripts: Script[]) => (await chainOf(scripts)).suggestFees();
const tipOf = async (chain: Chain) => (await chain.suggestFees()).maxPriorityFeePerGasWei;

test.each([
  ["what others pay", market(10n * GWEI, 3n * GWEI), 0n, 3n * GWEI],
  [
    "at most the base fee while blocks take less",
    market(2n * GWEI, 90n * GWEI, GWEI),
    0n,
    2n * GWEI,
  ],
  ["the least that blocks take", market(2n * GWEI, 90n * GWEI, 30n * GWEI), 0n, 30n * GWEI],
  ["what endpoints ask for, where that is more", market(GWEI, 1n), 25n * GWEI, 25n * GWEI],
  ["what they ask for up to 50 gwei", market(GWEI, GWEI), 900n * GWEI, 50n * GWEI],
  ["what they ask for up to ten prices", market(50n * GWEI, GWEI), 900n * GWEI, 510n * GWEI],
  ["zero where gas is free", market(0n, 0n), 0n, 0n],
])("fees are twice the base fee and a tip, which is %s", (_law, seen, asked, tip) => {
  expect(feesFor(seen, asked)).toEqual(fees(2n * seen.baseFeeWei + tip, tip));
});

test("the tip is what the operator set, where that is more or the endpoint suggests none", async () => {
  expect(feesFor(market(GWEI, 1n), 0n, { minPriorityFeeWei: 5n }).maxPriorityFeePerGasWei).toBe(5n);
  const chain = await chainOf([{}], { feePolicy: { minPriorityFeeWei: 9n } });
  expect(await chain.suggestFees()).toEqual(fees(23n, 9n));
});

describe("a refused tip", async () => {
  const signer = createLocalSigner({ privateKey: KEY });
  const { raw, hash } = await signer.sign({ ...transaction, fees: fees(2n * GWEI, GWEI) });
  const says = (answer: Answer) => ({ ...suggesting(GWEI), eth_sendRawTransaction: answer });
  const wants = (gwei: bigint) =>
    says(refusal(`transaction underpriced: gas tip cap 1, minimum needed ${gwei * GWEI}`));
  const busy = says(http(429));

  test("is answered with what the refusal names, and else with twice as much", () => {
    const tips = new TipMemory({ clock: realClock });
    const after = (offered: bigint, named: bigint | null): bigint => {
      tips.refused(offered, named);
      return tips.leastWei;
    };
    expect(tips.leastWei).toBe(0n);
    // To name no more than was offered is of no use.
    expect(after(GWEI / 2n, 5n)).toBe(GWEI);
    expect(after(GWEI, 25n * GWEI)).toBe(25n * GWEI);
    expect(after(25n * GWEI, null)).toBe(50n * GWEI);
    // An older one: it was refused before this was known.
    expect(after(GWEI, null)).toBe(50n * GWEI);
  });

  test("is forgotten after an hour, and once less is taken", async () => {
    const clock = new SimClock();
    const tips = new TipMemory({ clock });
    tips.refused(GWEI, null);
    await clock.advance(3_599_999);
    expect(tips.leastWei).toBe(2n * GWEI);
    await clock.advance(1);
    expect(tips.leastWei).toBe(0n);
    tips.refused(GWEI, 900n * GWEI);
    tips.accepted(900n * GWEI);
    expect(tips.leastWei).toBe(900n * GWEI);
    tips.accepted(2n * GWEI);
    expect(tips.leastWei).toBe(0n);
  });

  test.each([
    ["raises what is suggested from then on", [wants(25n)], "tip-too-low", 25n],
    ["raises it to the least that one of two takes", [wants(30n), wants(25n)], "tip-too-low", 25n],
    ["teaches nothing when another took it", [wants(30n), says(hash)], "accepted", 1n],
    ["teaches nothing when two took it", [says(hash), wants(900n), says(hash)], "accepted", 1n],
    ["teaches nothing while the others are busy", [busy, wants(900n), busy], "tip-too-low", 1n],
  ])("%s", async (_law, scripts, kind, gwei) => {
    const chain = await chainOf(scripts);
    expect((await chain.send(raw)).kind).toBe(kind);
    expect(await tipOf(chain)).toBe(gwei * GWEI);
  });
});

describe("one endpoint of three", () => {
  const priced = (price: bigint) => ({ eth_feeHistory: history([price], price) });

  test.each([0, 1, 2])("does not set the price from place %i, whatever it says", async (liar) => {
    for (const lie of [priced(1n), priced(1_000n * GWEI)]) {
      const scripts = [priced(GWEI), priced(GWEI)].toSpliced(liar, 0, lie);
      expect(await feesBy(...scripts)).toEqual(fees(3n * GWEI, GWEI));
    }
  });

  test("that answers alone sets it to no more than twice what two said last, and to nothing before", async () => {
    const liar = priced(1_000n * GWEI);
    await failure(feesBy(BUSY, liar, BUSY), on.DISAGREE);
    const honest = priced(GWEI);
    const chain = await chainOf([honest, liar, honest]);
    await chain.suggestFees();
    Object.assign(honest, BUSY);
    expect((await chain.suggestFees()).maxFeePerGasWei).toBe(6n * GWEI);
  });
});

/** One endpoint's answers about fees; a method that is not there is refused. */
const answering =
  (script: Readonly<Record<string, unknown>>): RpcCall =>
  async (method) => {
    if (method in script) return script[method];
    throw new RpcFailure("error", "method not found");
  };

describe("a fee history", () => {
  const marketBy = (eth_feeHistory: unknown, more = {}) =>
    readMarket(answering({ eth_feeHistory, ...suggesting(2n * GWEI), ...more }));

  test.each([
    ["null", null],
    ["a text", "soon"],
    ["without anything", {}],
    ["without base fees", { reward: [[hex(2n * GWEI)]], gasUsedRatio: [0.5] }],
    ["with base fees null", { baseFeePerGas: null, reward: null, gasUsedRatio: null }],
    ["with a text for a base fee", { baseFeePerGas: ["7000000000"] }],
    ["with no base fee at all", { baseFeePerGas: [] }],
  ])("that is %s is passed over for the newest block and the endpoint's tip", async (_, answer) => {
    expect(await marketBy(answer, withBase(7n * GWEI))).toEqual(market(7n * GWEI, 2n * GWEI));
  });

  test.each([
    ["null", null],
    ["of rows without entries", [[], []]],
    ["of rows that are null", [null, null]],
    ["of texts without 0x", [["12"], ["12"]]],
    ["of empty blocks", [["0x0"], ["0x0"]], [0, 0]],
    ["of zeros only", [["0x0"], ["0x0"]]],
  ])("with rewards %s has its base fee only", async (_, reward, gasUsedRatio = [0.5, 0.5]) => {
    const read = await marketBy({ baseFeePerGas: ["0x1", hex(7n * GWEI)], reward, gasUsedRatio });
    expect(read).toMatchObject({ baseFeeWei: 7n * GWEI, tipWei: 2n * GWEI });
  });

  test("with plain numbers is read", async () => {
    const answer = { baseFeePerGas: [1, 7_000], reward: [[30]], gasUsedRatio: ["0.5"] };
    expect(await marketBy(answer)).toEqual(market(7_000n, 30n));
  });

  test("that fails is passed over, and so is every other source but the newest block", async () => {
    const base = withBase(7n * GWEI);
    expect((await readMarket(answering(base))).tipWei).toBe((7n * GWEI) / 10n);
    const priced = answering({ ...base, eth_gasPrice: hex(8n * GWEI) });
    expect((await readMarket(priced)).tipWei).toBe(GWEI);
    await expect(readMarket(answering({}))).rejects.toBeInstanceOf(RpcFailure);
  });

  test.each([
    ["the middle tip of what was paid", history([2n * GWEI, 90n * GWEI, 3n * GWEI]), 17n, 3n],
    ["no tip of an empty block", history([0n, 0n, 5n * GWEI], 7n * GWEI, [0, 0, 0.1]), 19n, 5n],
    ["the endpoint's own tip when all were empty", history([0n, 0n], 7n * GWEI, [0, 0]), 18n, 4n],
    ["the tip alone where the base fee is zero", history([GWEI], 0n), 1n, 1n],
    ["nothing where gas is free", history([0n], 0n), 0n, 0n],
  ])("gives the next base fee twice, and %s", async (_law, eth_feeHistory, most, tip) => {
    const script = { eth_feeHistory, ...withBase(0n), ...suggesting(4n * GWEI) };
    expect(await feesBy(script)).toEqual(fees(most * GWEI, tip * GWEI));
  });

  test("of a chain without EIP-1559 is refused though it answers", async () => {
    const old = { eth_getBlockByNumber: block({ baseFeePerGas: null }) };
    const read = feesBy({ ...old, eth_feeHistory: history([0n], 0n) });
    await failure(read, { code: "WRONG_CHAIN", retryable: false });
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
      fc.property(chain, async ({ baseFeeWei, leastTipWei, names, above, understates }) => {
        const tips = [0n, ...above].map((more) =>
          understates ? leastTipWei / 7n : leastTipWei + more,
        );
        const call = answering({
          ...withBase(baseFeeWei),
          eth_feeHistory: history(tips, baseFeeWei),
          eth_maxPriorityFeePerGas: hex(leastTipWei),
        });
        const memory = new TipMemory({ clock: realClock });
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
