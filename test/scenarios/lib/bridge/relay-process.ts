import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { DEPOSIT_EVENT, type Route } from "@quorate/bridge/chain";
import { startApp } from "@quorate/dev/cluster";
import { freePort, type LoggedProcess } from "@quorate/dev/servers";
import { CURRENT, type Release } from "../../../upgrade/lib/releases.ts";
import { metricOf } from "../cluster/metrics.ts";
import { FINALITY } from "./observer-process.ts";

export interface RelayProcess {
  readonly name: string;
  readonly configFile: string;
  readonly process: () => LoggedProcess;
  /** SIGKILL, and a new process. By default it is of the release that was started first. */
  readonly restart: (options?: {
    readonly loseState?: boolean;
    readonly release?: Release;
  }) => Promise<void>;
  /** Without the prefix `relay_`. 0 while it does not answer. */
  readonly metric: (name: string, labels?: Readonly<Record<string, string>>) => Promise<number>;
}

export interface RelayRequest {
  readonly name: string;
  /** Its files go into a folder of its name below this one. */
  readonly directory: string;
  readonly route: Route;
  readonly sourceUrls: readonly string[];
  readonly destinationUrls: readonly string[];
  /** Of a funded account that nothing else uses. */
  readonly privateKey: string;
  /** Default this checkout. */
  readonly release?: Release;
  /** Put over its settings, section by section. */
  readonly settings?: Readonly<Partial<Record<"source" | "destination" | "sender", object>>>;
}

/** `quorate relay --follow`. The caller kills it. */
export async function startRelay(request: RelayRequest): Promise<RelayProcess> {
  const { name, route, settings = {} } = request;
  const fileOf = (file: string): string => join(request.directory, name, file);
  const configFile = fileOf("relay.json");
  const port = await freePort();
  const config = {
    source: {
      rpcUrls: request.sourceUrls,
      chainId: route.sourceChainId,
      address: route.source,
      event: DEPOSIT_EVENT,
      startBlock: 0,
      finality: FINALITY,
      pollMs: 400,
      // Release 0.4.0 refuses this setting.
      ...(request.release === undefined && { idlePollMs: 400 }),
      ...settings.source,
    },
    destination: {
      rpcUrls: request.destinationUrls,
      chainId: route.destinationChainId,
      consumer: route.consumer,
      finality: 1,
      pollMs: 400,
      ...settings.destination,
    },
    payerKeyFile: "relay.key",
    sender: { bumpAfterMs: 5_000, windowMax: 16, ...settings.sender },
    api: { port },
  };
  await mkdir(fileOf(""), { recursive: true });
  await writeFile(fileOf("relay.key"), request.privateKey, { mode: 0o600 });
  await writeFile(configFile, JSON.stringify(config, null, 2));
  const start = (release = request.release ?? CURRENT): Promise<LoggedProcess> => {
    const program = [...release.programOf("@quorate/cli"), "relay", "--follow"];
    return startApp({ program, name, configFile, logFile: fileOf("relay.log") });
  };
  let current = await start();
  return {
    name,
    configFile,
    process: () => current,
    restart: async (options) => {
      await current.kill();
      const lost = options?.loseState ? ["relay.db", "relay.db-wal"] : [];
      for (const file of lost) await rm(fileOf(file));
      current = await start(options?.release);
    },
    metric: (metric, labels) =>
      metricOf({ url: `http://127.0.0.1:${port}` }, `relay_${metric}`, labels),
  };
}
