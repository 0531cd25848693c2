import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type AnvilServer, startAnvil, waitUntil } from "@quorate/dev/servers";
import { type BenchOptions, type Part, rounded, table } from "../bench/part.ts";
import { cpuMsOf, residentMiBOf, sum } from "../bench/usage.ts";
import { startObserver } from "../bridge/observer-process.ts";
import { startRelay } from "../bridge/relay-process.ts";
import type { ScenarioContext } from "../scenario.ts";
import {
  BLOCK_SECONDS,
  type CostPlan,
  DEFAULT_READING,
  type MeteredCluster,
  nameOf,
  plansOf,
  startMeteredCluster,
} from "./metered-cluster.ts";
import type { RpcCall } from "./rpc-meter.ts";

const MONTH_MINUTES = 30 * 24 * 60;
const HEALTHY_MS = 180_000;
/** The node beside the observer. */
const NODE = "trustee-1";
/** The processes that one trustee pays for. */
const TRUSTEE = [NODE, "observer", "relay"];

export const idleBridge: Part = {
  name: "idle-bridge",
  question: "How many RPC calls do a bridge trustee's processes make while no deposit comes?",
  rowsMax: 4,
  minutesMax: 20,
  measure: async (context, options) => {
    const runs = [];
    for (const plan of await plansOf(context, options))
      runs.push({ name: nameOf(plan), ...(await run(context, plan, options)) });
    return {
      figures: { idleBridge: { runs } },
      lines: [
        ...runs.flatMap(linesOf),
        `Poll settings and finality are the defaults. Each chain has three endpoints, and blocks take ${BLOCK_SECONDS.source} s on the source and ${BLOCK_SECONDS.destination} s on the destination.`,
        "The observer runs a watch on an approval guard. The final block is two behind the head, and moves with each block.",
      ],
      problems: runs.flatMap(({ name, problems }) => problems.map((text) => `${name}: ${text}`)),
    };
  },
};

function linesOf({ name, processes, trusteeCallsPerMinute }): string[] {
  const reads = [...new Set<string>(processes.flatMap(({ calls }) => Object.keys(calls)))].sort();
  const row = (label: string, figureOf: (process) => number) => ({
    [name]: label,
    ...Object.fromEntries(processes.map((process) => [process.name, figureOf(process)])),
  });
  return [
    ...table([
      ...reads.map((read) => row(read, ({ calls }) => calls[read] ?? 0)),
      row("all calls a minute", ({ callsPerMinute }) => callsPerMinute),
      row("millions in 30 days", ({ callsPerMinute }) => (callsPerMinute * MONTH_MINUTES) / 1e6),
      row("% of a core", ({ corePercent }) => corePercent),
      row("resident MiB", ({ residentMiB }) => residentMiB),
    ]),
    `Node, observer and relay together: ${rounded(trusteeCallsPerMinute)} calls a minute.`,
    "",
  ];
}

async function run(context: ScenarioContext, plan: CostPlan, options: BenchOptions) {
  // Readers need several source blocks to learn the block time.
  const { nodes = 4, warm = 75, seconds = 60 } = options;
  const { signal } = context;
  const metered = await startMeteredCluster(context, plan, { nodes, valueBits: 256 });
  const { cluster, rpc } = metered;
  const { observer, relay, source } = await startBridge(context, plan, metered);
  // A process that has stopped working would make few calls too.
  const isHealthy = async (): Promise<boolean> =>
    (await observer.metric("watch_can_pause")) === 1 &&
    (await relay.metric("balance_wei")) > 0 &&
    relay.process().exit() === null;
  const what = "the watch and the relay to work";
  await waitUntil(isHealthy, { what, timeoutMs: HEALTHY_MS, pollMs: 1_000, signal });

  context.say(`${nameOf(plan)}: idle for ${warm + seconds} s`);
  await sleep(warm * 1_000, null, { signal });
  const measured = Object.entries({
    [NODE]: cluster.nodes[0],
    observer: observer.process(),
    relay: relay.process(),
    ...(plan.order === "etcd" && { submitter: cluster.submitter }),
  });
  const cpuMsBefore = measured.map(([, process]) => cpuMsOf(process));
  const callsBefore = rpc.calls.length;
  const startedMs = performance.now();
  await sleep(seconds * 1_000, null, { signal });
  const wallMs = performance.now() - startedMs;
  const calls = rpc.calls.slice(callsBefore);
  const processes = measured.map(([name, process], i) => {
    const own = perMinute(
      calls.filter((call) => call.process === name),
      wallMs,
    );
    return {
      name,
      calls: own,
      callsPerMinute: sum(Object.values(own)),
      corePercent: (100 * (cpuMsOf(process) - cpuMsBefore[i])) / wallMs,
      residentMiB: residentMiBOf(process),
    };
  });

  const problems = (await isHealthy()) ? [] : ["the watch or the relay has stopped working"];
  await Promise.all([observer.process().kill(), relay.process().kill()]);
  await source.stop();
  problems.push(...(await metered.stop()));
  const ofTrustee = processes.filter(({ name }) => TRUSTEE.includes(name));
  const trusteeCallsPerMinute = sum(ofTrustee.map(({ callsPerMinute }) => callsPerMinute));
  return { processes, trusteeCallsPerMinute, problems };
}

/** Calls a minute, by chain and method. */
function perMinute(calls: readonly RpcCall[], wallMs: number): Record<string, number> {
  const groups = Map.groupBy(calls, ({ chain, method }) => `${chain}: ${method}`);
  return Object.fromEntries(
    [...groups].map(([read, all]) => [read, (60_000 * all.length) / wallMs]),
  );
}

/** Starts the source chain, deploys vault and guard, and starts the first trustee's observer and a relay. */
async function startBridge(
  context: ScenarioContext,
  { release }: CostPlan,
  { cluster, rpc, directory }: MeteredCluster,
) {
  const source = await startAnvil({
    chainId: 31_338,
    blockTimeSeconds: BLOCK_SECONDS.source,
    logFile: join(directory, "source.log"),
    signal: context.signal,
  });
  context.atEnd(() => source.stop());
  const destination = cluster.servers.anvil;
  const [payer, guardian, owner] = destination.accounts.slice(-3);
  const walletOn = ({ rpcUrl }: AnvilServer) => ({ rpcUrl, privateKey: owner.privateKey });
  const { deployGuardedBridge } = await release.load("bridge/src/chain/index.ts");
  const { route } = await deployGuardedBridge({
    source: walletOn(source),
    destination: walletOn(destination),
    recorder: cluster.recorder.address,
    clusterId: cluster.clusterId,
    fundsWei: 10n ** 20n,
    owner: owner.address,
    guardians: [guardian.address],
    approvalsRequired: 1,
    delaySeconds: 86_400,
    allowanceWei: 10n ** 18n,
    refillSeconds: 86_400,
  });
  const sourceUrlsOf = (process: string) => rpc.endpoints(process, "source", source.rpcUrl);
  const destinationUrlsOf = (process: string) =>
    rpc.endpoints(process, "destination", destination.rpcUrl);
  const watch = {
    rpcUrls: destinationUrlsOf("observer"),
    privateKey: guardian.privateKey,
    settings: { pollMs: undefined, marginMs: undefined },
  };
  const observer = await startObserver(
    cluster.nodes[0],
    route,
    sourceUrlsOf("observer"),
    watch,
    { ...DEFAULT_READING, recheckMs: undefined },
    release,
  );
  context.atEnd(() => observer.process().kill());
  const relay = await startRelay({
    name: "relay",
    directory,
    release,
    route,
    sourceUrls: sourceUrlsOf("relay"),
    destinationUrls: destinationUrlsOf("relay"),
    privateKey: payer.privateKey,
    settings: { source: DEFAULT_READING, destination: DEFAULT_READING },
  });
  context.atEnd(() => relay.process().kill());
  return { observer, relay, source };
}
