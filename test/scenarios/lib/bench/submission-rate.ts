import { setTimeout as sleep } from "node:timers/promises";
import { DUPLICATE, type LogFound, RECORDED, readLogs } from "../check/find.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { metricOf, samplesOf } from "../cluster/metrics.ts";
import type { Trustees } from "../cluster/trustees.ts";
import { jsonRpc, quantity, readQuantity } from "../json-rpc.ts";
import type { ScenarioContext } from "../scenario.ts";
import { within } from "../within.ts";
import { latencyOf } from "./histogram.ts";

export interface RateRequest {
  /** Results in one chain transaction. */
  readonly batchMax: number;
  /** Unconfirmed nonces at once. */
  readonly windowMax: number;
  /** Decided before the submitter starts: it has more to send than it can for as long as is measured, or until it is through. */
  readonly backlog: number;
  /** Before that, results at a rate that it can keep up with, for the latencies; null leaves that out. */
  readonly offered: { readonly perSecond: number; readonly seconds: number } | null;
}

/** Long enough for a rate over blocks of a second, and three rounds of both paths stay below three minutes. */
const SATURATED_MS = 15_000;
const OFFERED_MS = 15_000;
const STAGES = ["broadcast", "included", "finalized"] as const;

/** One submitter process with real etcd, PostgreSQL and Anvil; votes are signed and committed here, in the trustees' names. */
export async function measureSubmissions(context: ScenarioContext, request: RateRequest) {
  const { batchMax, windowMax, backlog, offered } = request;
  const cluster = await context.cluster({
    threshold: 4,
    absent: "all",
    submitters: 0,
    submitterSettings: { log: { level: "error" }, sender: { batchMax, windowMax } },
    stepsDirectory: null,
  });
  const trustees = await context.trustees(cluster);
  const { submitter, places } = cluster;
  let latency: Awaited<ReturnType<typeof latencies>> | null = null;
  let finalized = 0;
  if (offered !== null) {
    await submitter.start();
    latency = await latencies(cluster, trustees, offered);
    finalized = await finalizedBy(cluster);
    await submitter.stop();
  }
  await trustees.decide(namesOf("backlog", 0, backlog));
  const firstBlock = await readQuantity(places.rpcUrl, "eth_blockNumber", []);
  await submitter.start();
  finalized += await finalizedWithin(cluster, backlog, SATURATED_MS);
  // Read after the submitter's word, so that what it called final must be there.
  const logs = await readLogs(places);
  const recorded = logs.filter(({ topic }) => topic === RECORDED);
  const rates = await ratesOf(cluster, recorded, firstBlock);
  await trustees.stop();
  await cluster.stop();
  const duplicates = logs.filter(({ topic }) => topic === DUPLICATE).length;
  const lost = Math.max(0, finalized - new Set(recorded.map(({ key }) => key)).size);
  return { batchMax, windowMax, ...rates, finalized, duplicates, lost, latency };
}

const namesOf = (prefix: string, first: number, count: number) =>
  Array.from({ length: count }, (_, i) => ({ txId: `${prefix}-${first + i}`, value: 7n }));

async function latencies(
  cluster: Cluster,
  trustees: Trustees,
  { perSecond, seconds }: NonNullable<RateRequest["offered"]>,
) {
  const startedMs = performance.now();
  const total = perSecond * seconds;
  for (let sent = 0; sent < total;) {
    const dueNow = Math.floor(((performance.now() - startedMs) / 1_000) * perSecond);
    const due = Math.min(total, dueNow) - sent;
    if (due > 0) await trustees.decide(namesOf("offered", sent, due));
    else await sleep(20);
    sent += due;
  }
  const unfinished = total - (await finalizedWithin(cluster, total, OFFERED_MS));
  const samples = await samplesOf(cluster.submitter);
  const stages = STAGES.map((stage) => [stage, latencyOf(samples, stage)] as const);
  return { perSecond, unfinished, ...Object.fromEntries(stages) };
}

const finalizedBy = ({ submitter }: Cluster): Promise<number> =>
  metricOf(submitter, "blockchain_submissions_total", { outcome: "finalized" });

/** Waits until so many are final, or the time is over. @returns how many are */
async function finalizedWithin(cluster: Cluster, wanted: number, timeoutMs: number) {
  await within(timeoutMs, async () => (await finalizedBy(cluster)) >= wanted);
  if (cluster.submitter.running) return await finalizedBy(cluster);
  throw new Error(`the submitter ended:\n${await cluster.submitter.logTail()}`);
}

/** Read with nothing of the system under test: blocks and receipts as Anvil tells them. */
async function ratesOf({ places }: Cluster, recorded: readonly LogFound[], firstBlock: bigint) {
  const { rpcUrl } = places;
  const ask = async (method: string, ...params: unknown[]) =>
    Object(await jsonRpc(rpcUrl, method, params));
  let gas = 0;
  for (const hash of new Set(recorded.map(({ tx }) => tx)))
    gas += Number((await ask("eth_getTransactionReceipt", hash)).gasUsed);
  const newest = await readQuantity(rpcUrl, "eth_blockNumber", []);
  const blocks = [];
  for (let number = firstBlock + 1n; number <= newest; number++) {
    const block = await ask("eth_getBlockByNumber", quantity(number), false);
    const results = recorded.filter(({ tx }) => block.transactions.includes(tx)).length;
    if (results > 0) blocks.push({ ...block, results });
  }
  const [first, last] = [blocks[0], blocks.at(-1)];
  if (first === undefined || last === undefined || first === last)
    throw new Error("no rate can be told: the results are in fewer than two blocks");
  const results = blocks.reduce((sum, block) => sum + block.results, 0);
  // First and last may be filled in part only.
  const middle = blocks.length > 2 ? blocks.slice(1, -1) : blocks;
  const used = middle.reduce((sum, { gasUsed }) => sum + Number(gasUsed), 0) / middle.length;
  const blockGasLimit = Number(last.gasLimit);
  const gasPerResult = gas / recorded.length;
  return {
    results,
    blocks: blocks.length,
    // The first block's results were there when the clock began.
    resultsPerSecond:
      (results - first.results) / (Number(last.timestamp) - Number(first.timestamp)),
    gasPerResult,
    blockGasLimit,
    blockGasShare: used / blockGasLimit,
    /** Results a second that would fill each block with nothing else. */
    ceilingPerSecond: blockGasLimit / gasPerResult,
  };
}
