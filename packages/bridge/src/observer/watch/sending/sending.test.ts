import { writeFileSync } from "node:fs";
import { memoryLogger, SimClock, scratchFile } from "@quorate/testkit";
import { keccak256, parseTransaction, toHex } from "viem";
import { describe, expect, test } from "vitest";
import { guardCalls } from "../../../chain/guard/guard-calls.ts";
import { openGuardian } from "../guardian.ts";

const GWEI = 10n ** 9n;
const { signal } = new AbortController();
const word = (number) => toHex(number, { size: 32 });
const hashes = (count) => Array.from({ length: count }, (_, i) => word(i + 1));
const isPause = ({ data }) => data === guardCalls.pause();
const refusal = (message) => ({ error: { code: -32_000, message } });

/** One guardian's account on a chain with geth's rules for its pool. A block takes the pooled transaction each second. */
function world(changes = {}) {
  const clock = new SimClock();
  const chain = {
    balance: 10n ** 17n,
    baseFee: GWEI,
    intrinsicGas: 21_000n,
    executionGas: 25_000n,
    blockGas: 30e6,
    lowGasWords: "intrinsic gas too low",
    takes: () => true,
    lies: {},
    pooled: null,
    ...changes,
  };
  const sent = [];
  const mined = [];
  const mine = (transaction) => {
    mined.push(transaction);
    chain.balance -= transaction.gas * transaction.maxFeePerGas;
    chain.pooled = null;
  };
  const tick = () => {
    if (chain.pooled !== null && chain.takes(chain.pooled)) mine(chain.pooled);
    clock.schedule(1_000, tick);
  };
  tick();
  const honest = {
    eth_chainId: () => "0x1",
    eth_syncing: () => false,
    eth_getBlockByNumber: () => ({
      number: "0x5",
      hash: word(5),
      timestamp: "0x1",
      baseFeePerGas: toHex(chain.baseFee),
      gasLimit: toHex(chain.blockGas),
    }),
    eth_feeHistory: () => ({
      baseFeePerGas: [toHex(chain.baseFee)],
      gasUsedRatio: [1],
      reward: [[toHex(chain.baseFee / 10n)]],
    }),
    eth_estimateGas: () => toHex(chain.intrinsicGas + chain.executionGas),
    eth_getBalance: () => toHex(chain.balance),
    eth_call: (call) => {
      if (call.gas && BigInt(call.gas) < chain.executionGas) return refusal("out of gas");
      return isPause(call) && mined.some(isPause) ? refusal("execution reverted") : "0x";
    },
    eth_getTransactionCount: (_, at) =>
      toHex(mined.length + Number(at === "pending" && chain.pooled !== null)),
    eth_getTransactionReceipt: (transactionHash) =>
      mined.some(({ hash }) => hash === transactionHash)
        ? {
            transactionHash,
            status: "0x1",
            blockNumber: "0x5",
            blockHash: word(5),
            gasUsed: "0x1",
            logs: [],
          }
        : null,
    eth_sendRawTransaction: (raw) => {
      const one = { nonce: 0, ...parseTransaction(raw), hash: keccak256(raw) };
      const outbids = (field) =>
        chain.pooled === null || 10n * one[field] >= 11n * chain.pooled[field];
      sent.push(one);
      if (one.hash === chain.pooled?.hash) return refusal("already known");
      if (one.nonce < mined.length) return refusal("nonce too low");
      if (one.gas < chain.intrinsicGas) return refusal(chain.lowGasWords);
      if (one.gas * one.maxFeePerGas > chain.balance) return refusal("insufficient funds");
      if (one.nonce > mined.length) return one.hash;
      if (!outbids("maxFeePerGas") || !outbids("maxPriorityFeePerGas"))
        return refusal("replacement transaction underpriced");
      chain.pooled = one;
      return one.hash;
    },
  };
  const post = async (_url, { body }) => {
    const { id, method, params } = JSON.parse(body);
    const result = method in chain.lies ? chain.lies[method] : honest[method](...params);
    const text = JSON.stringify({ id, result, error: result?.error });
    return { status: 200, location: null, body: [Buffer.from(text)] };
  };
  const keyFile = scratchFile("guardian.key");
  writeFileSync(keyFile, word(7), { mode: 0o600 });
  const settings = {
    rpcUrls: ["http://127.0.0.1:1"],
    signer: { kind: "keyFile" },
    keyFile,
    timeoutMs: 1_000,
    feeCapGwei: 2_000,
  };
  const open = (guard, own) =>
    openGuardian(
      settings,
      { chainId: 1, consumer: toHex(guard, { size: 20 }) },
      { clock: own, logger: memoryLogger(), post },
    );
  const guardian = open(1, clock);
  const within = async (ms, work) => {
    await clock.advance(ms);
    return await Promise.race([work, Promise.resolve({ kind: "still waiting" })]);
  };
  const otherClock = Object.fromEntries(
    ["nowMs", "monotonicMs", "sleep", "schedule"].map((name) => [name, clock[name].bind(clock)]),
  );
  return {
    chain,
    clock,
    sent,
    mined,
    mine,
    guardian,
    within,
    approve: (count) => within(20_000, guardian.approve(hashes(count), signal)),
    otherRoute: () => open(2, clock),
    otherProcess: () => open(1, otherClock),
  };
}

describe("a pause", () => {
  test.each([
    ["more than a block holds", 1e9, [100_000n]],
    ["more than the guardian can pay", 2e7, [1_000_000n, 100_000n]],
  ])("is mined although its endpoint always estimates %s", async (_, gas, limits) => {
    const { guardian, within, sent } = world({
      balance: 500_000n * GWEI,
      lies: { eth_estimateGas: toHex(gas) },
    });
    expect(await within(3_000, guardian.pause(signal))).toMatchObject({ kind: "paused" });
    expect(sent.map((one) => one.gas)).toEqual(limits);
  });

  test("gets the gas that a rollup demands", async () => {
    const { guardian, within } = world({ intrinsicGas: 3_000_000n });
    expect(await within(3_000, guardian.pause(signal))).toMatchObject({ kind: "paused" });
  });

  test.each([1e9 + 1, 5_000])(
    "is not signed with nonce %i, and the guardian says why",
    async (nonce) => {
      const { guardian, within, chain, sent } = world();
      expect(await guardian.probe(signal)).toBeNull();
      chain.lies = { eth_getTransactionCount: toHex(nonce) };
      const { problem } = await within(1_000, guardian.pause(signal));
      expect(problem).toMatch(/127.0.0.1:1.*eth_getTransactionCount/);
      chain.lies = {};
      expect(await within(2_000, guardian.pause(signal))).toMatchObject({ kind: "paused" });
      expect(sent).toHaveLength(1);
    },
  );

  test("is reported as impossible once the nonce has been implausible for two minutes", async () => {
    const { guardian, clock } = world({ lies: { eth_getTransactionCount: toHex(1e9) } });
    expect(await guardian.probe(signal)).toBeNull();
    await clock.advance(120_000);
    expect(await guardian.probe(signal)).toContain("implausible nonce");
  });

  test("leaves a false nonce as soon as the count is right, without empty transfers", async () => {
    const { guardian, within, chain, clock, sent } = world({
      lies: { eth_getTransactionCount: "0x5" },
    });
    clock.schedule(500, () => (chain.lies = {}));
    expect(await within(2_000, guardian.pause(signal))).toMatchObject({ kind: "paused" });
    expect(sent.map(({ nonce }) => nonce)).toEqual([5, 0]);
  });

  test.each([
    ["its own route", (here) => here.guardian, 1n, 1],
    ["another route", (here) => here.otherRoute(), 1n, 1],
    ["another process", (here) => here.otherProcess(), 20n, 1],
    ["another process, after the price fell to a twentieth", (here) => here.otherProcess(), 1n, 5],
  ])("replaces a pending approval of %s", async (_, pauserOf, gwei, offers) => {
    const here = world({ takes: isPause, baseFee: 20n * GWEI });
    const approving = here.guardian.approve(hashes(3), signal);
    await here.clock.advance(1_000);
    here.chain.baseFee = gwei * GWEI;
    expect(await here.within(2_500, pauserOf(here).pause(signal))).toMatchObject({
      kind: "paused",
    });
    expect(here.sent.filter(isPause).map(({ nonce }) => nonce)).toEqual(Array(offers).fill(0));
    expect(await here.within(20_000, approving)).toEqual({ kind: "pending" });
    here.chain.takes = () => true;
    expect(await here.approve(3)).toMatchObject({ kind: "approved", logHashes: hashes(3) });
  });

  test("takes the next nonce at once if the replaced approval is mined after all", async () => {
    const { guardian, approve, within, clock, mine, sent } = world({ takes: isPause });
    await approve(1);
    clock.schedule(100, () => mine(sent[0]));
    expect(await within(2_000, guardian.pause(signal))).toMatchObject({ kind: "paused" });
  });

  test("is not sent twice while its receipt is late", async () => {
    const { guardian, within, chain, clock, sent } = world({
      lies: { eth_getTransactionReceipt: null },
    });
    clock.schedule(5_000, () => (chain.lies = {}));
    expect(await within(6_000, guardian.pause(signal))).toMatchObject({ kind: "paused" });
    expect(sent).toHaveLength(1);
  });
});

describe.each([
  ["execution costs millions of gas", { executionGas: 5_000_000n }],
  ["headers name a gas limit of zero", { executionGas: 5_000_000n, blockGas: 0 }],
  ["low gas is refused in unknown words", { intrinsicGas: 5_000_000n, lowGasWords: "no good" }],
])("with one endpoint of a chain where %s", (_, scale) => {
  test("a pause gets enough gas", async () => {
    const { guardian, within, mined } = world(scale);
    await within(20_000, guardian.pause(signal));
    expect(mined[0]?.gas).toBeGreaterThan(5_025_000n);
  });

  test("an approval gets enough gas", async () => {
    const { approve, mined } = world({ ...scale, balance: 10n ** 18n });
    for (let round = 0; round < 5 && mined.length === 0; round++) await approve(1);
    expect(mined[0]?.gas).toBeGreaterThan(5_025_000n);
  });
});

test("a guardian's funds are judged by its chain's scale of gas", async () => {
  const { guardian } = world({ executionGas: 10_000_000n, balance: 9_000_000n * GWEI });
  expect(await guardian.probe(signal)).toMatch(/fund/i);
});

describe("approvals", () => {
  test("go in batches, from the start of the list", async () => {
    const { approve, mined } = world();
    expect(await approve(50)).toMatchObject({ kind: "approved", logHashes: hashes(32) });
    expect(mined.map(({ data }) => data)).toEqual([guardCalls.approveHolds(hashes(32))]);
  });

  test("stop at a reserve that covers each guard of the key", async () => {
    const { guardian, approve, otherRoute, chain, mined } = world({ balance: 4_000_000n * GWEI });
    otherRoute();
    let outcome = await approve(32);
    while (outcome.kind === "approved") outcome = await approve(32);
    expect(outcome).toEqual({ kind: "unfunded", problem: await guardian.probeApproval(signal) });
    expect(mined.length).toBeGreaterThan(1);
    chain.balance /= 4n;
    expect(await guardian.probe(signal)).toBeNull();
  });

  test("do not spend the reserve on higher offers", async () => {
    const { guardian, approve, chain, mine, sent } = world({
      balance: 1_000_000n * GWEI,
      takes: isPause,
    });
    for (let round = 0; round < 15; round++) await approve(1);
    expect(await approve(1)).toMatchObject({
      problem: expect.stringContaining("room for a pause"),
    });
    expect(chain.pooled.maxFeePerGas).toBeGreaterThan(sent[0].maxFeePerGas);
    mine(chain.pooled);
    chain.balance /= 2n;
    expect(await guardian.probe(signal)).toBeNull();
  });

  test.each(["otherRoute", "otherProcess"])("wait for the unmined pause of %s", async (other) => {
    const here = world({ takes: () => false });
    expect(await here.within(20_000, here[other]().pause(signal))).toMatchObject({
      kind: "failed",
    });
    expect(await here.approve(1)).toEqual({ kind: "pending" });
    expect(here.sent.every(isPause)).toBe(true);
  });
});
