import { freemem } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { watchPeakMemory } from "../cluster/peak-memory.ts";
import { quantile } from "../load/quantile.ts";
import { Records } from "../whole/records.ts";
import { Backlogs, type Carried } from "./backlogs.ts";
import { readBans, voteTwice } from "./byzantine.ts";
import { Clients, type Offered } from "./clients.ts";
import { type DilatedCluster, isReady } from "./dilated-cluster.ts";
import type { CommitteeLoad } from "./loads.ts";
import { startMachineMeter, startMeter, type Usage } from "./meter.ts";

/** What one load has shown, in dilated time. A time is Infinity if the event never came. */
export interface LoadResult extends Usage {
  readonly warmSeconds: number;
  /** Less than the load asks for if the machine's memory ran low. */
  readonly measuredSeconds: number;
  readonly carried: Carried;
  readonly consensusP99Ms: number;
  readonly blockP99Ms: number;
  readonly refusals: number;
  /** Ids without a record, or without a recorded vote of each running node, when the run ended. */
  readonly unfinished: number;
  readonly wrongValues: number;
  readonly duplicates: number;
  readonly undetected: number;
  readonly honestBanned: number;
  readonly abortsMs: readonly number[];
  /** The share of checks, one a second, at which t nodes and the submitter were ready. */
  readonly uptime: number;
  /** The most resident memory of each node and the submitter, by its name. */
  readonly peaksMiB: Readonly<Record<string, number>>;
}

const WARM_SECONDS_MAX = 15;
const CHAIN_POLL_MS = 100;
const HISTORY_POLL_MS = 500;
const UPTIME_POLL_MS = 1_000;
/** With less available memory a measurement ends early, so that it still shows what was carried. */
const FREE_BYTES_LOW = 1.5 * 2 ** 30;

const isMemoryLow = (): boolean => freemem() < FREE_BYTES_LOW;

/** Warms a cluster up, measures a load, and waits for its last ids. */
export async function runLoad(
  dilated: DilatedCluster,
  load: CommitteeLoad,
  say: (text: string) => void,
): Promise<LoadResult> {
  const { cluster, nodes, slowdown } = dilated;
  const clients = new Clients(dilated, load);
  const endWatch = watchPeakMemory(cluster);
  const records = new Records(cluster.places.rpcUrl, cluster.recorder.address);
  const evil = cluster.nodes.slice(nodes.length + load.absent).map(({ name }) => name);
  const blockMsOf = (id: Offered): number => (records.seenMs.get(id.key) ?? Infinity) / slowdown;
  const isOpen = (id: Offered): boolean => id.recorded < nodes.length || blockMsOf(id) === Infinity;
  const backlogs = new Backlogs(dilated, clients, records);
  const endReading = repeat(dilated, CHAIN_POLL_MS, () => backlogs.sampleResults());
  const endHistory = repeat(dilated, HISTORY_POLL_MS, () => backlogs.sampleHistory());
  try {
    const machineBusy = startMachineMeter();
    const isWarm = (): boolean => load.warm === null && backlogs.hasConfirmed;
    const warming = await clients.offer(load.rate, load.warm ?? WARM_SECONDS_MAX, isWarm);
    const warmSeconds = warming.length / load.rate;
    const percent = Math.round(100 * machineBusy());
    say(
      `measuring, after a warm-up of ${warmSeconds} s in which the machine was ${percent} % busy`,
    );
    const checks: boolean[] = [];
    const endChecks = repeat(dilated, UPTIME_POLL_MS, async () => checks.push(await isUp(dilated)));
    const refusalsBefore = clients.refusals;
    dilated.toggleProfiles();
    backlogs.take();
    const endMeter = await startMeter(dilated);
    const aborts = Promise.all(evil.map((name) => voteTwice(dilated, clients, name)));
    aborts.catch(() => {});
    const measured = await clients.offer(load.rate, load.seconds, isMemoryLow);
    const measuredSeconds = measured.length / load.rate;
    const endMs = dilated.nowMs();
    const refusals = clients.refusals - refusalsBefore;
    const carried = backlogs.take();
    const usage = await endMeter();
    dilated.toggleProfiles();
    await endChecks();

    const drainEndMs = endMs + 1_000 * load.drain;
    while (clients.offered.some(isOpen) && dilated.nowMs() < drainEndMs && !isMemoryLow())
      await dilated.sleep(CHAIN_POLL_MS);
    const abortsMs = await aborts;
    const unfinished = clients.offered.filter(isOpen).length;
    clients.stop();
    const bans = await readBans(dilated);
    const p99Of = (timeOf: (id: Offered) => number): number =>
      quantile(
        measured.map((id) => timeOf(id) - id.dueMs),
        0.99,
      );
    const isWrong = (id: Offered): boolean =>
      BigInt(records.values.get(id.key) ?? id.value) !== BigInt(id.value);
    return {
      ...usage,
      warmSeconds,
      measuredSeconds,
      carried,
      consensusP99Ms: p99Of(({ consensusMs }) => consensusMs),
      blockP99Ms: p99Of(blockMsOf),
      refusals,
      unfinished,
      wrongValues: clients.offered.filter(isWrong).length,
      duplicates: records.duplicates,
      undetected: evil.filter((name) => !bans.byAll.has(name)).length,
      honestBanned: bans.byAny.difference(new Set(evil)).size,
      abortsMs,
      uptime: checks.filter(Boolean).length / checks.length,
      peaksMiB: Object.fromEntries(endWatch().map(({ name, peakMiB }) => [name, peakMiB])),
    };
  } finally {
    endWatch();
    clients.stop();
    await Promise.all([endReading(), endHistory()]);
  }
}

async function isUp({ nodes, cluster }: DilatedCluster): Promise<boolean> {
  const [ready, sending] = await Promise.all([
    Promise.all(nodes.map(isReady)),
    Promise.all(cluster.submitters.map(isReady)),
  ]);
  return ready.filter(Boolean).length >= cluster.threshold && sending.every(Boolean);
}

/** Repeats a task with a pause. @returns ends it, and throws if the task has failed */
function repeat(
  dilated: DilatedCluster,
  pauseMs: number,
  task: () => Promise<unknown>,
): () => Promise<void> {
  const over = new AbortController();
  const { signal } = over;
  const loop = (async () => {
    while (!signal.aborted) {
      await task();
      await sleep(pauseMs * dilated.slowdown, undefined, { signal }).catch(() => {});
    }
  })();
  loop.catch(() => {});
  return () => {
    over.abort();
    return loop;
  };
}
