import { readdir, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { DEPOSIT_EVENT, type Route } from "@quorate/bridge/chain";
import { type LocalNode, startApp } from "@quorate/dev/cluster";
import { freePort, type LoggedProcess } from "@quorate/dev/servers";
import { CURRENT, type Release } from "../../../upgrade/lib/releases.ts";
import { metricOf } from "../cluster/metrics.ts";

/** Blocks on top of a source block that make it final. */
export const FINALITY = 6;

export interface ObserverProcess {
  readonly name: string;
  readonly configFile: string;
  readonly process: () => LoggedProcess;
  /** SIGKILL, and a new process of this checkout. */
  readonly restart: (options?: { readonly loseState?: boolean }) => Promise<void>;
  /** 0 while it does not answer. */
  readonly metric: (name: string, labels?: Readonly<Record<string, string>>) => Promise<number>;
}

export interface WatchPlace {
  /** Of the guard's chain. */
  readonly rpcUrls: readonly string[];
  /** The guardian's. */
  readonly privateKey: string;
  /** Put over the watch's settings. */
  readonly settings?: object;
}

/** `quorate observe` beside a trustee's node. @param source is put over that section of its settings */
export async function startObserver(
  node: Pick<LocalNode, "name" | "url" | "configFile">,
  route: Route,
  rpcUrls: readonly string[],
  watch?: WatchPlace,
  source: object = {},
  firstRelease: Release = CURRENT,
): Promise<ObserverProcess> {
  const name = `observer of ${node.name}`;
  const fileOf = (file: string): string => join(dirname(node.configFile), file);
  const configFile = fileOf("observer.json");
  const port = await freePort();
  const settings = {
    node: { url: node.url },
    source: {
      rpcUrls,
      chainId: route.sourceChainId,
      address: route.source,
      event: DEPOSIT_EVENT,
      startBlock: 0,
      finality: FINALITY,
      pollMs: 400,
      idlePollMs: 400,
      recheckMs: 10_000,
      ...source,
    },
    destination: { chainId: route.destinationChainId, consumer: route.consumer },
    api: { port },
    // Without a margin, nothing but the source's own answers stands against a false pause.
    ...(watch && {
      watch: {
        rpcUrls: watch.rpcUrls,
        startBlock: 0,
        marginMs: 0,
        pollMs: 1_000,
        ...watch.settings,
      },
    }),
  };
  if (watch) await writeFile(fileOf("guardian.key"), watch.privateKey, { mode: 0o600 });
  await writeFile(configFile, JSON.stringify(settings, null, 2));
  const start = (release = CURRENT): Promise<LoggedProcess> => {
    const program = [...release.programOf("@quorate/cli"), "observe"];
    return startApp({ program, name, configFile, logFile: fileOf("observer.log") });
  };
  let current = await start(firstRelease);
  return {
    name,
    configFile,
    process: () => current,
    restart: async (options) => {
      await current.kill();
      const files = options?.loseState ? await readdir(fileOf(".")) : [];
      for (const file of files) if (/^observer\..*db(-wal)?$/.test(file)) await rm(fileOf(file));
      current = await start();
    },
    metric: (metric, labels) =>
      metricOf({ url: `http://127.0.0.1:${port}` }, `observer_${metric}`, labels),
  };
}
