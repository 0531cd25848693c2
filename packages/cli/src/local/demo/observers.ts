import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { DEPOSIT_EVENT, type Route } from "@quorate/bridge/chain";
import { appCommand, type LocalNode, readReadiness, startApp } from "@quorate/dev/cluster";
import { freePort, type LoggedProcess, waitReady } from "@quorate/dev/servers";

/** The number of blocks after a deposit's block that make the deposit final. */
export const SOURCE_CONFIRMATIONS = 3;

const POLL_MS = 250;
const READY_TIMEOUT_MS = 60_000;

export type DemoObserver = LoggedProcess & { readonly url: string };

/** Starts `quorate observe` for a trustee, with its files beside the node's, and waits until it is ready. */
export async function startObserver(
  node: LocalNode,
  route: Route,
  sourceUrl: string,
  signal: AbortSignal,
  moreSettings: object = {},
): Promise<DemoObserver> {
  const port = await freePort({ signal });
  const url = `http://127.0.0.1:${port}`;
  const config = {
    node: { url: node.url, tokenFile: "vote.token" },
    source: {
      rpcUrls: [sourceUrl],
      chainId: route.sourceChainId,
      address: route.source,
      event: DEPOSIT_EVENT,
      startBlock: 0,
      finality: SOURCE_CONFIRMATIONS,
      pollMs: POLL_MS,
      idlePollMs: POLL_MS,
    },
    destination: { chainId: route.destinationChainId, consumer: route.consumer },
    stateFile: "observer.db",
    api: { port },
    ...moreSettings,
  };
  const configFile = join(dirname(node.configFile), "observer.json");
  await writeFile(configFile, `${JSON.stringify(config, null, 2)}\n`);
  const name = `${node.nodeId}-observer`;
  const observer = await startApp({
    program: [...appCommand("@quorate/cli"), "observe"],
    name,
    configFile,
    logFile: join(dirname(node.logFile), `${name}.log`),
  });
  const isReady = async (asking: AbortSignal): Promise<boolean> =>
    (await readReadiness(url, { signal: asking })).ready;
  await waitReady(observer, isReady, {
    name,
    timeoutMs: READY_TIMEOUT_MS,
    pollMs: POLL_MS,
    signal,
  });
  return Object.assign(observer, { url });
}
