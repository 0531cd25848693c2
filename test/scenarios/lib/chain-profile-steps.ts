import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeClient } from "@quorate/api";
import { privateKeyToAccount } from "viem/accounts";
import type { ChainProfile } from "../../e2e/matrix/profiles/chain-profile.ts";
import { gasUsedBy } from "../../e2e/matrix/profiles/profile-endpoint.ts";
import { startBlocks } from "./chain-profile-blocks.ts";
import { startProxy } from "./chain-profile-proxy.ts";
import { readLogs } from "./check/find.ts";
import type { Cluster } from "./cluster/cluster.ts";
import { type Hex, jsonRpc, quantity, readQuantity } from "./json-rpc.ts";
import type { ScenarioContext } from "./scenario.ts";
import { within } from "./within.ts";

// The steps of a chain profile that both orders share.

/** Results decided at a time: before the reorg, in the outage, while the payer is away. */
export const WAVES = [10, 40, 10] as const;
const BUMP_AFTER_MS = 1_500;
const CANCEL_AFTER_MS = 4_000;
/** Longer than the cancel time, in both ways that an endpoint can be of no use. */
const ISOLATED_MS = CANCEL_AFTER_MS + 2_500;
const AWAY_MS = 1_500;
const RECORDED_MS_MAX = 10_000;
/** Ends the wait for what never comes. */
export const CONFIRMED_MS_MAX = 120_000;
export const PAID_RATIO_MAX = 2;

export const SENDER = { resendMs: 500, bumpAfterMs: BUMP_AFTER_MS, cancelAfterMs: CANCEL_AFTER_MS };

export async function startProfileChain(profile: ChainProfile, context: ScenarioContext) {
  const { directory, signal } = context;
  const blocks = await startBlocks(profile, { logFile: join(directory, "anvil.log"), signal });
  context.atEnd(() => blocks.stop());
  const startEndpoint = async (differences: Partial<ChainProfile> = {}) => {
    const proxy = await startProxy({ ...profile, ...differences }, blocks);
    context.atEnd(() => proxy.stop());
    return proxy;
  };
  const chainAt = (some: readonly { url: string }[]) => ({
    rpcUrls: some.map(({ url }) => url),
    finality: "finalized",
    ...profile.settings,
  });
  return { blocks, startEndpoint, chainAt };
}

/** Decides the first two waves. @returns how many results the reorg took back */
export async function playReorgAndOutage(
  { profile, blocks, proxies, cluster, decide },
  { signal, say }: ScenarioContext,
): Promise<number> {
  const polled = { pollMs: 100, signal };
  const recorded = async (): Promise<number> => (await readLogs(cluster.places)).length;

  await decide(WAVES[0]);
  await within(CONFIRMED_MS_MAX, async () => (await recorded()) > 0, polled);
  const before = await recorded();
  await blocks.reorg(profile.reorgDepth ?? 2);
  const takenBack = before - (await recorded());
  say(`${before} results were recorded, and a reorg took ${takenBack} back`);

  for (const proxy of proxies) proxy.setOutage("isolated");
  await decide(WAVES[1]);
  await sleep(ISOLATED_MS, undefined, { signal });
  for (const proxy of proxies) proxy.setOutage("away");
  await sleep(AWAY_MS, undefined, { signal });
  for (const proxy of proxies) proxy.setOutage("none");
  await within(RECORDED_MS_MAX, async () => (await recorded()) > WAVES[0], polled);
  say(`${await recorded()} results are recorded after an outage; the payer is restarted`);
  return takenBack;
}

/** Waits until a node's API calls all values confirmed. @returns the problem, if it does not */
export async function unconfirmedAt(
  node: Cluster["nodes"][number],
  values: ReadonlyMap<string, string>,
  signal: AbortSignal,
): Promise<string[]> {
  const client = createNodeClient(node);
  const open = new Set(values.keys());
  const ask = async (txId: string): Promise<void> => {
    const found = await client.transaction(txId);
    if (found?.status === "CONFIRMED" && found.value === values.get(txId)) open.delete(txId);
  };
  const areConfirmed = async (): Promise<boolean> => {
    await Promise.all([...open].map(ask));
    return open.size === 0;
  };
  await within(CONFIRMED_MS_MAX, areConfirmed, { pollMs: 500, signal });
  return open.size === 0 ? [] : [`${node.name} does not confirm ${open.size} results`];
}

/** Sends a transaction with the payer's key behind its back. @returns its hash */
export async function useKey(
  { servers: { anvil }, directory }: Cluster,
  keyFile: string,
  { baseFeeWei, leastTipWei }: ChainProfile,
): Promise<string> {
  const key = await readFile(join(directory, keyFile), "utf8");
  const account = privateKeyToAccount(key.trim() as Hex);
  const nonce = await readQuantity(anvil.rpcUrl, "eth_getTransactionCount", [
    account.address,
    "pending",
  ]);
  const raw = await account.signTransaction({
    type: "eip1559",
    chainId: anvil.chainId,
    nonce: Number(nonce),
    to: account.address,
    gas: 21_000n,
    maxFeePerGas: 2n * baseFeeWei + leastTipWei,
    maxPriorityFeePerGas: leastTipWei,
  });
  return String(await jsonRpc(anvil.rpcUrl, "eth_sendRawTransaction", [raw]));
}

/**
 * The dearest of the payers' transactions, in terms of the least that the profile takes, and how many would have
 * run out of gas: Anvil executes them at its own prices.
 */
export async function reviewTransactions(
  { places: { rpcUrl, contract } }: Cluster,
  payers: readonly string[],
  profile: ChainProfile,
) {
  const head = await readQuantity(rpcUrl, "eth_blockNumber", []);
  let highest = 0;
  let starved = 0;
  for (let number = contract.blockNumber; number <= head; number++) {
    const block = Object(await jsonRpc(rpcUrl, "eth_getBlockByNumber", [quantity(number), true]));
    const least = Number(BigInt(block.baseFeePerGas) + profile.leastTipWei);
    for (const { from, gasPrice, gas, hash } of block.transactions) {
      if (!payers.some((payer) => payer.toLowerCase() === from.toLowerCase())) continue;
      const receipt = await jsonRpc(rpcUrl, "eth_getTransactionReceipt", [hash]);
      if (gasUsedBy(receipt, profile) > BigInt(gas)) starved++;
      const paid = Number(gasPrice);
      highest = Math.max(highest, paid === least ? 1 : paid / least);
    }
  }
  return { paidRatio: Math.round(highest * 100) / 100, starved };
}
