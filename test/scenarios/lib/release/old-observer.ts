import { writeFile } from "node:fs/promises";
import { DEPOSIT_EVENT, type Route } from "@quorate/bridge/chain";
import { type LocalNode, startApp } from "@quorate/dev/cluster";
import { freePort, type LoggedProcess } from "@quorate/dev/servers";
import type { Release } from "../../../upgrade/lib/releases.ts";
import { FINALITY } from "../bridge/observer-process.ts";
import { metricOf } from "../cluster/metrics.ts";
import type { OldCluster } from "./old-cluster.ts";

export type OldObserver = Awaited<ReturnType<typeof startOldObserver>>;

/** Turns the watch on. */
export interface Guardian {
  readonly privateKey: string;
  readonly marginMs: number;
}

/** Starts the old release's `quorate observe` beside a node. No upgrade changes its configuration. */
export async function startOldObserver(
  { old, stage, cluster, path }: OldCluster,
  node: LocalNode,
  route: Route,
  rpcUrl: string,
  guardian?: Guardian,
) {
  const name = `the observer of ${node.name}`;
  const configFile = path(node.name, "observer.json");
  const logFile = path(`${node.name}-observer.log`);
  const port = await freePort();
  const settings = {
    node: { url: node.url },
    source: {
      rpcUrls: [rpcUrl],
      chainId: route.sourceChainId,
      address: route.source,
      event: DEPOSIT_EVENT,
      startBlock: 0,
      finality: FINALITY,
      pollMs: 400,
    },
    destination: { chainId: route.destinationChainId, consumer: route.consumer },
    api: { port },
    watch: guardian && {
      rpcUrls: [cluster.places.rpcUrl],
      startBlock: 0,
      marginMs: guardian.marginMs,
      pollMs: 400,
    },
  };
  if (guardian)
    await writeFile(path(node.name, "guardian.key"), guardian.privateKey, { mode: 0o600 });
  await writeFile(configFile, JSON.stringify(settings, null, 2));

  let running: LoggedProcess | null = null;
  const end = async (how: "stop" | "kill"): Promise<void> => {
    await running?.[how]();
    running = null;
  };
  const start = async (release: Release): Promise<void> => {
    await end("stop");
    stage.say(`${name}: start ${release.version}`);
    const program = [...release.programOf("@quorate/cli"), "observe"];
    running = await startApp({ program, name, configFile, logFile });
  };
  stage.context.atEnd(() => end("kill"));
  await start(old);
  return {
    name,
    node,
    end,
    /** Stops it if it runs, and starts a release on its files. */
    start,
    /** 0 while it does not answer. */
    metric: (metric: string) => metricOf({ url: `http://127.0.0.1:${port}` }, `observer_${metric}`),
    /** @throws if it has ended by itself */
    async expectAlive(): Promise<void> {
      if (running?.exit()) throw new Error(`${name} has ended: ${await running.logTail()}`);
    },
  };
}
