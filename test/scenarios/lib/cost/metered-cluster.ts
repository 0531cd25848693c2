import { join } from "node:path";
import { DEFAULT_RULES, type ValueBits } from "@quorate/core";
import { startLocalServers } from "@quorate/dev/cluster";
import {
  buildCurrent,
  buildRelease,
  PREDECESSOR,
  type Release,
  releaseOf,
} from "../../../upgrade/lib/releases.ts";
import { type BenchOptions, thresholdOf } from "../bench/part.ts";
import { type Cluster, preloading } from "../cluster/cluster.ts";
import type { ScenarioContext } from "../scenario.ts";
import { RpcMeter } from "./rpc-meter.ts";

/** Block times in seconds. The cluster writes to the destination. */
export const BLOCK_SECONDS = { source: 12, destination: 5 };
/** Removes what the harness sets to be quick, so that the product's defaults apply. */
export const DEFAULT_READING = { pollMs: undefined, idlePollMs: undefined, finality: undefined };

export interface CostPlan {
  readonly order: "etcd" | "trustees";
  readonly release: Release;
}

export interface MeteredCluster {
  readonly cluster: Cluster;
  readonly rpc: RpcMeter;
  readonly directory: string;
  /** Where `preload-counts.mjs` writes a node's totals. */
  readonly countsFileOf: (name: string) => string;
  /** Stops cluster and servers. @returns a problem for each process that died */
  readonly stop: () => Promise<string[]>;
}

/** Both ordering modes, each with the last release and this checkout, unless the options choose. */
export async function plansOf(
  { say }: ScenarioContext,
  options: BenchOptions,
): Promise<CostPlan[]> {
  const releases: Release[] = [];
  if (options.release !== undefined)
    releases.push(await buildRelease(releaseOf(options.release), say));
  else if (options.alone) releases.push(await buildCurrent());
  else releases.push(await buildRelease(PREDECESSOR, say), await buildCurrent());
  const orders = options.order === undefined ? (["etcd", "trustees"] as const) : [options.order];
  return orders.flatMap((order) => releases.map((release) => ({ order, release })));
}

export const nameOf = ({ order, release }: CostPlan): string => `${order}, ${release.version}`;

interface MeteredOptions {
  readonly nodes: number;
  readonly valueBits: ValueBits;
  /** Added to each process's NODE_OPTIONS. */
  readonly nodeOptions?: string;
}

/** A cluster with the ledger and default poll settings, which reads its chain through the meter. */
export async function startMeteredCluster(
  context: ScenarioContext,
  { order, release }: CostPlan,
  { nodes, valueBits, nodeOptions = "" }: MeteredOptions,
): Promise<MeteredCluster> {
  const directory = join(context.directory, `${order}-${release.version}`);
  const servers = await startLocalServers({
    directory,
    etcdMembers: order === "etcd" ? 1 : 0,
    blockTimeSeconds: BLOCK_SECONDS.destination,
    signal: context.signal,
  });
  context.atEnd(() => servers.stop());
  const rpc = await RpcMeter.start(context);
  const countsFileOf = (name: string): string => join(directory, `${name}.counts.json`);
  const preload = join(import.meta.dirname, "preload-counts.mjs");
  const { startCluster } = await release.load("dev/src/cluster/index.ts");
  const cluster = await context.cluster({
    servers,
    trustees: nodes,
    threshold: thresholdOf(nodes),
    valueBits,
    ledger: true,
    protocol: { deadlineMs: DEFAULT_RULES.deadlineMs },
    stepsDirectory: null,
    placeOf: (name) => {
      const rpcUrls = rpc.endpoints(name, "destination", servers.anvil.rpcUrl);
      const env = preloading(preload, { BENCH_COUNTS_FILE: countsFileOf(name) });
      return {
        settings: [{ chain: { ...DEFAULT_READING, rpcUrls } }],
        env: { ...env, NODE_OPTIONS: `${env.NODE_OPTIONS} ${nodeOptions}` },
      };
    },
    startCluster: (parameters) =>
      startCluster({
        ...parameters,
        ledger: { anchorMs: 3_600_000 },
        programOf: (app) => release.programOf(app),
      }),
  });
  const stop = async (): Promise<string[]> => {
    const problems: string[] = [];
    for (const app of cluster.deaths) problems.push(`${app.name} died: ${await app.logTail()}`);
    await cluster.stop();
    await servers.stop();
    return problems;
  };
  return { cluster, rpc, directory, countsFileOf, stop };
}
