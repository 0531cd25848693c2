import { parseEvmAddress, unwrap } from "@quorate/core";
import { MemoryChain, SimClock, testCluster } from "@quorate/testkit";
import { beforeEach, expect, test } from "vitest";
import { type ChainWorld, lookAtChain } from "./chain-look.ts";
import type { DoctorCheck } from "./check.ts";

const ADDRESS = unwrap(parseEvmAddress(`0x${"a1".repeat(20)}`));
const GWEI = 10n ** 9n;
const MAINNET = 1;

type ChainOptions = Partial<ConstructorParameters<typeof MemoryChain>[0]> & {
  readonly chainId?: number;
};

let clock: SimClock;
beforeEach(() => {
  clock = new SimClock();
});

/** A chain with a block every so often until now, and an account with money. */
async function chainWith(
  { chainId = 31_337, ...options }: ChainOptions = {},
  blocks = { count: 100, everyMs: 12_000 },
): Promise<MemoryChain> {
  const chain = new MemoryChain(
    { cluster: testCluster({ trustees: 1, threshold: 1, chainId }), ...options },
    { clock },
  );
  chain.fund(ADDRESS, 10n ** 20n);
  for (let i = 0; i < blocks.count; i++) {
    await clock.advance(blocks.everyMs);
    chain.mine();
  }
  return chain;
}

async function checksOf(
  chain: MemoryChain,
  settings: Partial<ChainWorld> = {},
): Promise<(name: string) => DoctorCheck> {
  const { checks } = await lookAtChain(
    {
      finality: { kind: "finalized" },
      pollMs: 1_000,
      batchMax: 200,
      feeCapWei: 500n * GWEI,
      chain,
      endpoints: [chain],
      clock,
      ...settings,
    },
    { ok: true, value: ADDRESS },
  );
  return (name) => {
    const found = checks.find((check) => check.name === name);
    if (found === undefined) throw new Error(`there is no check ${name}`);
    return found;
  };
}

const confirmations = (blocks: number) => ({ kind: "confirmations", blocks }) as const;

test("a main network with its own finality is well, and shows fees and finality", async () => {
  const look = await checksOf(await chainWith({ chainId: MAINNET }));
  for (const name of ["finality", "polling", "fees", "balance"])
    expect(look(name)).toMatchObject({ level: "ok", advice: null });
  expect(look("finality").detail).toBe("finalized: block 36, 64 behind the head");
  expect(look("polling").detail).toContain("a block takes 12 s");
  expect(look("fees").detail).toBe("base fee 1 gwei; offers a tip of 1 and 3 at most");
});

test("a chain that names no final block is a failure, with the setting to change", async () => {
  const look = await checksOf(await chainWith({ finalizedDepth: Infinity }));
  expect(look("finality")).toMatchObject({
    level: "fail",
    detail: expect.stringContaining("names no finalized block"),
    advice: expect.stringContaining("chain.finality"),
  });
});

test("fewer confirmations than the chain itself asks for are named, but not on a development chain", async () => {
  const settings = { finality: confirmations(2) };
  const look = await checksOf(await chainWith({ chainId: MAINNET }), settings);
  expect(look("finality")).toMatchObject({
    level: "warn",
    detail: expect.stringContaining("only what is 64 behind"),
    advice: expect.stringContaining("set chain.finality to finalized"),
  });
  expect((await checksOf(await chainWith(), settings))("finality").level).toBe("ok");
});

test("a chain that makes no blocks without transactions is told how to be final", async () => {
  const chain = await chainWith({ chainId: 2_018, finalizedDepth: Infinity });
  await clock.advance(3_600_000);
  const settings = { finality: confirmations(64) };
  expect((await checksOf(chain, settings))("finality")).toMatchObject({
    level: "warn",
    advice: expect.stringContaining("set chain.finality to 0"),
  });
  expect((await checksOf(chain, { finality: confirmations(0) }))("finality").level).toBe("ok");
});

test("a head that is asked for far more often than it changes is named", async () => {
  const look = await checksOf(await chainWith({ chainId: MAINNET }), { pollMs: 250 });
  expect(look("polling")).toMatchObject({
    level: "warn",
    advice: expect.stringContaining("set chain.pollMs to 4000"),
  });
  expect((await checksOf(await chainWith(), { pollMs: 250 }))("polling").level).toBe("ok");
});

test("where gas costs nothing an account without money is well", async () => {
  const chain = await chainWith();
  chain.setBaseFee(0n);
  chain.terms.marketTipWei = 0n;
  chain.mine();
  chain.fund(ADDRESS, -(await chain.balanceWei(ADDRESS)));
  const look = await checksOf(chain);
  expect(look("fees")).toMatchObject({ level: "ok", detail: "gas costs nothing here" });
  expect(look("balance")).toMatchObject({ level: "ok", detail: "0 ETH; gas costs nothing here" });
});

test("gas above the fee cap is a failure, and a batch above geth's cap a warning", async () => {
  const chain = await chainWith();
  chain.setBaseFee(200n * GWEI);
  chain.mine();
  expect((await checksOf(chain))("fees")).toMatchObject({
    level: "warn",
    detail: expect.stringContaining("a full batch may cost"),
    advice: expect.stringContaining("--rpc.txfeecap"),
  });
  expect((await checksOf(chain, { feeCapWei: 200n * GWEI }))("fees")).toMatchObject({
    level: "fail",
    advice: expect.stringContaining("sender.feeCapGwei"),
  });
});
