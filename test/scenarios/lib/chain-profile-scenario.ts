import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeClient } from "@quorate/api";
import { privateKeyToAccount } from "viem/accounts";
import type { ChainProfile } from "./chain-profile.ts";
import { startBlocks } from "./chain-profile-blocks.ts";
import { gasUsedBy, startProxy } from "./chain-profile-proxy.ts";
import { readLogs } from "./check/find.ts";
import { checkLedger } from "./check/ledger.ts";
import type { Cluster } from "./cluster/cluster.ts";
import { type Hex, jsonRpc, quantity, readQuantity } from "./json-rpc.ts";
import type { Scenario, ScenarioContext } from "./scenario.ts";
import { within } from "./within.ts";

/** Results decided at a time: before the reorg, in the outage, while the submitter is away. */
const WAVES = [10, 40, 10] as const;
const BUMP_AFTER_MS = 1_500;
const CANCEL_AFTER_MS = 4_000;
/** Longer than the cancel time, in both ways that an endpoint can be of no use. */
const ISOLATED_MS = CANCEL_AFTER_MS + 2_500;
const AWAY_MS = 1_500;
const RECORDED_MS_MAX = 10_000;
const CONFIRMED_MS_MAX = 30_000;
const PAID_RATIO_MAX = 2;

/** As many nodes as must run to be ready. */
const NODES = ["trustee-1", "trustee-2", "trustee-3"];

/**
 * The same run on each kind of chain: 60 results, a reorg, an outage longer than the cancel time, a restart. Nodes
 * start before the last results, each behind an endpoint of its own, and must confirm both those and the earlier ones.
 */
export function profileScenario(name: string, profile: ChainProfile): Scenario {
  const { summary, short = false } = profile;
  return { name, summary, short, minutesMax: 3, play: (context) => play(name, profile, context) };
}

async function play(name: string, profile: ChainProfile, context: ScenarioContext) {
  const { directory, signal, say } = context;
  const servers = await context.servers({ etcdMembers: 1 });
  const blocks = await startBlocks(profile, { logFile: join(directory, "anvil.log"), signal });
  context.atEnd(() => blocks.stop());
  const startEndpoint = async (differences: Partial<ChainProfile> = {}) => {
    const proxy = await startProxy({ ...profile, ...differences }, blocks);
    context.atEnd(() => proxy.stop());
    return proxy;
  };
  const proxies = await Promise.all((profile.endpoints ?? [{}]).map(startEndpoint));
  const nodeProxies = await Promise.all(NODES.map(() => startEndpoint()));
  const chainAt = (some: typeof proxies) => ({
    rpcUrls: some.map(({ url }) => url),
    finality: "finalized",
    ...profile.settings,
  });
  const cluster = await context.cluster({
    servers: { ...servers, anvil: blocks.anvil },
    absent: "all",
    placeOf: (app) => {
      const proxy = nodeProxies[NODES.indexOf(app)];
      // The stand-ins go on cosigning the ledger.
      return proxy ? { settings: [{ chain: chainAt([proxy]), ledger: { sources: [] } }] } : {};
    },
    submitterSettings: {
      chain: chainAt(proxies),
      sender: { resendMs: 500, bumpAfterMs: BUMP_AFTER_MS, cancelAfterMs: CANCEL_AFTER_MS },
    },
  });
  const { submitter } = cluster;
  await blocks.settle(cluster.submitterAddress);

  const trustees = await context.trustees(cluster);
  const decide = async (count: number): Promise<void> => {
    const first = trustees.decided.length;
    const numbers = Array.from({ length: count }, (_, index) => first + index);
    await trustees.decide(numbers.map((n) => ({ txId: `${name}-${n}`, value: BigInt(n) })));
  };
  const polled = { pollMs: 100, signal };
  const recorded = async (): Promise<number> => (await readLogs(cluster.places)).length;

  await decide(WAVES[0]);
  await within(RECORDED_MS_MAX, async () => (await recorded()) > 0, polled);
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
  say(`${await recorded()} results are recorded after an outage; the submitter is restarted`);

  await submitter.stop();
  const foreignHashes = profile.keyUsedElsewhere === true ? [await useKey(cluster, profile)] : null;
  const nodes = cluster.nodes.filter((node) => NODES.includes(node.name));
  await Promise.all(nodes.map((node) => node.start({ signal })));
  await decide(WAVES[2]);
  await submitter.start({ signal });
  const values = new Map(trustees.decided.map(({ txId, value }) => [txId, String(value)]));
  const look = () => context.check(cluster, { values, foreignHashes });
  let report = await look();
  await within(
    CONFIRMED_MS_MAX,
    async () => (report = await look()).violations.length === 0,
    polled,
  );
  const { recordedOnChain: results, duplicates, missing, stuck } = report.figures;
  const { paidRatio, starved } = await reviewTransactions(cluster, profile);
  const unconfirmed = await Promise.all(nodes.map((node) => unconfirmedAt(node, values, signal)));
  const problems = [
    ...unconfirmed.flat(),
    ...(starved === 0 ? [] : [`${starved} transactions had too little gas at this chain's prices`]),
    ...(results === values.size ? [] : [`${results} of ${values.size} results are on the chain`]),
    ...(paidRatio <= PAID_RATIO_MAX ? [] : [`it paid ${paidRatio} times what is needed`]),
    ...report.violations,
    ...(await checkLedger(cluster)),
  ];
  const { refused } = proxies[0];
  return {
    problems,
    detail: { results, duplicates, missing, stuck, paidRatio, takenBack, refused },
  };
}

/** Waits until a node's API calls all values confirmed. @returns the problem, if it does not */
async function unconfirmedAt(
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

/** Sends a transaction with the submitter's key behind its back. @returns its hash */
async function useKey(
  { servers: { anvil }, directory }: Cluster,
  { baseFeeWei, leastTipWei }: ChainProfile,
): Promise<string> {
  const key = await readFile(join(directory, "submitter", "submitter.key"), "utf8");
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
 * The dearest of the submitter's transactions, in terms of the least that the profile takes, and how many would have
 * run out of gas: Anvil executes them at its own prices.
 */
async function reviewTransactions(
  { places: { rpcUrl, contract, senderAddress } }: Cluster,
  profile: ChainProfile,
) {
  const head = await readQuantity(rpcUrl, "eth_blockNumber", []);
  let highest = 0;
  let starved = 0;
  for (let number = contract.blockNumber; number <= head; number++) {
    const block = Object(await jsonRpc(rpcUrl, "eth_getBlockByNumber", [quantity(number), true]));
    const least = Number(BigInt(block.baseFeePerGas) + profile.leastTipWei);
    for (const { from, gasPrice, gas, hash } of block.transactions) {
      if (from.toLowerCase() !== senderAddress.toLowerCase()) continue;
      const receipt = await jsonRpc(rpcUrl, "eth_getTransactionReceipt", [hash]);
      if (gasUsedBy(receipt, profile) > BigInt(gas)) starved++;
      const paid = Number(gasPrice);
      highest = Math.max(highest, paid === least ? 1 : paid / least);
    }
  }
  return { paidRatio: Math.round(highest * 100) / 100, starved };
}
