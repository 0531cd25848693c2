import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { DEPOSIT_EVENT, type Route } from "@quorate/bridge/chain";
import { appCommand, startApp } from "@quorate/dev/cluster";
import type { LoggedProcess } from "@quorate/dev/servers";
import { SOURCE_CONFIRMATIONS } from "./observers.ts";

export interface DemoRelay {
  /** The relay's files go into the subdirectory `relay` of this directory. */
  readonly directory: string;
  readonly route: Route;
  readonly sourceUrl: string;
  readonly destinationUrl: string;
  /** The key of a funded account that only the relay uses. */
  readonly privateKey: string;
}

const POLL_MS = 250;

/** Starts `quorate relay --follow`, and does not wait for it. */
export async function startRelay(relay: DemoRelay): Promise<LoggedProcess> {
  const { route } = relay;
  const fileOf = (name: string): string => join(relay.directory, "relay", name);
  const config = {
    source: {
      rpcUrls: [relay.sourceUrl],
      chainId: route.sourceChainId,
      address: route.source,
      event: DEPOSIT_EVENT,
      startBlock: 0,
      finality: SOURCE_CONFIRMATIONS,
      pollMs: POLL_MS,
      idlePollMs: POLL_MS,
    },
    destination: {
      rpcUrls: [relay.destinationUrl],
      chainId: route.destinationChainId,
      consumer: route.consumer,
      finality: 1,
      pollMs: POLL_MS,
    },
    payerKeyFile: "relay.key",
  };
  await mkdir(fileOf(""), { recursive: true });
  await writeFile(fileOf("relay.key"), `${relay.privateKey}\n`, { mode: 0o600 });
  await writeFile(fileOf("relay.json"), `${JSON.stringify(config, null, 2)}\n`);
  return await startApp({
    program: [...appCommand("@quorate/cli"), "relay", "--follow"],
    name: "relay",
    configFile: fileOf("relay.json"),
    logFile: fileOf("relay.log"),
  });
}
