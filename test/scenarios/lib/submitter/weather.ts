import { setTimeout as sleep } from "node:timers/promises";
import type { SeededRandom } from "@quorate/testkit";
import { privateKeyToAccount } from "viem/accounts";
import { type Hex, jsonRpc, quantity, readQuantity } from "../json-rpc.ts";
import type { Lie, RpcProxy } from "./rpc-proxy.ts";

/** Blocks on top of one that make it final for the submitters: more than any reorg here is deep. */
export const CONFIRMATIONS = 8;
const REORG_DEPTH_MAX = 6;
const GWEI = 10n ** 9n;
const FUNDS_WEI = 10n ** 21n;
/** Far above what a submitter offers at first, below the cap up to which it raises. */
const SPIKE_WEI = 60n * GWEI;
const BROKE_WEI = 1_000n;
const NO_ROOM_GAS = quantity(30_000);
const ROOM_GAS = quantity(30_000_000);
const WAITING_MS_MAX = 6_000;

export const WEATHER = [
  "reorg",
  "drop-all",
  "drop-one",
  "foreign-nonce",
  "foreign-then-reorg",
  "phantom-nonce",
  "fee-spike",
  "full-blocks",
  "broke",
  "lag",
  "stale",
  "refusal",
] as const;
export type WeatherKind = (typeof WEATHER)[number];

interface WeatherOptions {
  /** Anvil itself. */
  readonly rpcUrl: string;
  readonly chainId: number;
  readonly senderKey: Hex;
  readonly proxies: readonly RpcProxy[];
  readonly killLeader: () => Promise<boolean>;
  readonly leaderEpoch: () => Promise<bigint>;
  readonly say: (text: string) => void;
}

/**
 * The chain's and the endpoints' bad days, one event after another until aborted, from a shuffled deck so that each kind
 * comes. What it breaks it mends again, also then.
 */
export async function runWeather(
  options: WeatherOptions,
  kinds: readonly WeatherKind[],
  random: SeededRandom,
  signal: AbortSignal,
) {
  const { rpcUrl, chainId, proxies, killLeader, leaderEpoch, say } = options;
  const account = privateKeyToAccount(options.senderKey);
  const { address } = account;
  const counts = new Map(WEATHER.map((kind) => [kind, 0]));
  /** Our own transactions under the sender's key that a node took. */
  const foreignHashes: Hex[] = [];
  let deck: WeatherKind[] = [];
  let depths: number[] = [];

  const rpc = (method: string, params: unknown) => jsonRpc(rpcUrl, method, params);
  const setBalance = (wei: bigint) => rpc("anvil_setBalance", [address, quantity(wei)]);
  const sentAt = (at: string) => readQuantity(rpcUrl, "eth_getTransactionCount", [address, at]);
  const pause = (ms: number, until = signal) =>
    sleep(ms, undefined, { signal: until }).catch(() => {});

  async function happen(kind: WeatherKind): Promise<boolean> {
    switch (kind) {
      case "reorg":
        return await reorg();
      case "drop-all":
        await rpc("anvil_dropAllTransactions", []);
        return true;
      case "drop-one":
        return (await somethingWaits()) && (await dropOne());
      case "foreign-nonce":
        return (await foreign("latest", 1)) || (await foreign("pending", 1));
      case "foreign-then-reorg":
        return await foreignThenReorg();
      case "phantom-nonce":
        return await phantom();
      case "fee-spike": {
        // What is signed under a spike offers enough; only what waits already is caught by it.
        const waits = await somethingWaits();
        await holdBaseFee(4_500);
        return waits;
      }
      case "full-blocks":
        return await fullBlocks();
      case "broke":
        await setBalance(BROKE_WEI);
        await pause(3_000);
        await setBalance(FUNDS_WEI);
        return true;
      case "lag":
        return await oneLies({ kind: "lag", blocks: BigInt(1 + random.below(5)) }, 4_000);
      case "stale":
        return await oneLies({ kind: "stale" }, 3_000);
      case "refusal":
        return await allRefuse(2_500);
    }
  }

  /** A block that Anvil mines during a reorg leaves a hole in its chain, and its effects are lost. */
  async function takeBack(depth: number): Promise<void> {
    const seconds = await rpc("anvil_getIntervalMining", []);
    await rpc("evm_setIntervalMining", [0]);
    // For a block that is being mined.
    await sleep(100);
    await rpc("anvil_reorg", [depth, []]).finally(() => rpc("evm_setIntervalMining", [seconds]));
  }

  async function reorg(): Promise<boolean> {
    if (depths.length === 0)
      depths = random.shuffled(Array.from({ length: REORG_DEPTH_MAX }, (_, index) => index + 1));
    const depth = depths.pop() ?? 1;
    await somethingIncluded(depth);
    await takeBack(depth);
    // The state went back with the blocks, and an empty purse with it.
    await setBalance(FUNDS_WEI);
    return true;
  }

  async function dropOne(): Promise<boolean> {
    const pool = await rpc("txpool_content", []);
    const pending: unknown = Reflect.get(Object(pool), "pending");
    const own = Object.entries(Object(pending)).find(
      ([sender]) => sender.toLowerCase() === address.toLowerCase(),
    )?.[1];
    const hashes = Object.values(Object(own)).map((one) =>
      String(Reflect.get(Object(one), "hash")),
    );
    const hash = hashes[random.below(Math.max(1, hashes.length))];
    if (hash === undefined) return false;
    await rpc("anvil_dropTransaction", [hash]);
    return true;
  }

  /** Uses the sender's own key behind the submitter's back. @returns whether the node took one. */
  async function foreign(at: "latest" | "pending", count: number): Promise<boolean> {
    const first = await sentAt(at);
    let taken = false;
    for (let offset = 0n; offset < BigInt(count); offset++) {
      const raw = await account.signTransaction({
        type: "eip1559",
        chainId,
        nonce: Number(first + offset),
        to: address,
        value: 0n,
        gas: 21_000n,
        maxFeePerGas: 400n * GWEI,
        maxPriorityFeePerGas: 100n * GWEI,
      });
      try {
        foreignHashes.push(String(await rpc("eth_sendRawTransaction", [raw])) as Hex);
        taken = true;
      } catch {
        // The place is taken by a better offer.
      }
    }
    return taken;
  }

  /** Somebody takes the nonce in a block, and that block then goes away. */
  async function foreignThenReorg(): Promise<boolean> {
    if (!(await foreign("latest", 1))) return false;
    await pause(2_500);
    await takeBack(4);
    await setBalance(FUNDS_WEI);
    return true;
  }

  /** A new leader sees foreign transactions waiting and counts past them; then they vanish, and leave a gap. */
  async function phantom(): Promise<boolean> {
    const before = await leaderEpoch();
    // First: a node takes nothing that offers less than the next block's base fee.
    if (!(await foreign("pending", 2))) return false;
    const holding = new AbortController();
    const held = holdBaseFee(9_000, AbortSignal.any([signal, holding.signal]), 450n * GWEI);
    try {
      if (!(await killLeader())) return false;
      for (let tries = 0; tries < 30 && !signal.aborted; tries++) {
        if ((await leaderEpoch()) > before) break;
        await pause(200);
      }
      await rpc("anvil_dropAllTransactions", []);
      return true;
    } finally {
      holding.abort();
      await held;
    }
  }

  /**
   * No batch fits a block, and no endpoint takes another transaction, so a dearer one is stored and not heard of; then there
   * is room again, and the one that waited all along is mined.
   */
  async function fullBlocks(): Promise<boolean> {
    if (!(await somethingWaits())) return false;
    await rpc("evm_setBlockGasLimit", [NO_ROOM_GAS]);
    const refused = allRefuse(7_500);
    await pause(4_500);
    await rpc("evm_setBlockGasLimit", [ROOM_GAS]);
    await refused;
    return true;
  }

  /** Waits until a transaction of the sender is in the pool. @returns whether one is. */
  async function somethingWaits(): Promise<boolean> {
    const untilMs = performance.now() + WAITING_MS_MAX;
    while (performance.now() < untilMs && !signal.aborted) {
      if ((await sentAt("pending")) > (await sentAt("latest"))) return true;
      await pause(40);
    }
    return false;
  }

  /** Waits until a transaction of the sender is in one of the newest blocks, and a moment more for a leader to note it. */
  async function somethingIncluded(depth: number): Promise<void> {
    const untilMs = performance.now() + WAITING_MS_MAX;
    while (performance.now() < untilMs && !signal.aborted) {
      const head = await readQuantity(rpcUrl, "eth_blockNumber", []);
      const [before, now] = await Promise.all([
        sentAt(quantity(head - BigInt(depth))),
        sentAt(quantity(head)),
      ]);
      if (now > before) break;
      await pause(100);
    }
    await pause(500);
  }

  async function holdBaseFee(forMs: number, until = signal, wei = SPIKE_WEI): Promise<void> {
    const untilMs = performance.now() + forMs;
    while (performance.now() < untilMs && !until.aborted) {
      await rpc("anvil_setNextBlockBaseFeePerGas", [quantity(wei)]);
      await pause(400, until);
    }
    await rpc("anvil_setNextBlockBaseFeePerGas", [quantity(GWEI)]);
  }

  /** One endpoint of them, never all: nobody can tell the truth from nothing but lies. */
  async function oneLies(lie: Lie, forMs: number): Promise<boolean> {
    const proxy = proxies[random.below(proxies.length)];
    if (proxy === undefined) return false;
    proxy.lie = lie;
    await pause(forMs);
    proxy.lie = { kind: "none" };
    return true;
  }

  async function allRefuse(forMs: number): Promise<boolean> {
    for (const proxy of proxies) proxy.lie = { kind: "refuses" };
    await pause(forMs);
    for (const proxy of proxies) proxy.lie = { kind: "none" };
    return true;
  }

  while (!signal.aborted) {
    if (deck.length === 0) deck = random.shuffled(kinds);
    const kind = deck.pop();
    if (kind === undefined) return { counts, foreignHashes };
    try {
      if (await happen(kind)) counts.set(kind, (counts.get(kind) ?? 0) + 1);
    } catch (error) {
      say(`weather ${kind}: ${error instanceof Error ? error.message : String(error)}`);
    }
    await pause(300 + random.below(1_200));
  }
  // Endpoints honest, money back, base fee down, room in the blocks.
  for (const proxy of proxies) proxy.lie = { kind: "none" };
  await setBalance(FUNDS_WEI);
  await rpc("anvil_setNextBlockBaseFeePerGas", [quantity(GWEI)]);
  await rpc("evm_setBlockGasLimit", [ROOM_GAS]);
  return { counts, foreignHashes };
}
