import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { askRpc, freePort, spawnLogged, waitReady } from "@quorate/dev/servers";
import { zeroAddress, zeroHash } from "viem";
import { installLocked } from "../../../../kit/foreign.ts";
import { quantity } from "../../json-rpc.ts";
import { NotRunError, type ScenarioContext } from "../../scenario.ts";

export const CHAIN_ID = 4_242;

const PROGRAM = "node_modules/@ethereumjs/client/dist/esm/bin/cli.js";
const FORKS =
  "homestead eip150 eip155 eip158 byzantium constantinople petersburg istanbul berlin london mergeFork";
const FUNDS_WEI = 10n ** 22n;
const START_MS = 180_000;

export interface ClientUrls {
  readonly rpcUrl: string;
  readonly engineUrl: string;
}

/** Resolves to the client's program. @throws NotRunError if npm can't install it */
export async function installClient(): Promise<string> {
  const project = await installLocked(import.meta.dirname).catch((cause: Error) => {
    const reason = cause.message.split("\n").find((line) => line.startsWith("npm error"));
    throw new NotRunError(`npm can't install @ethereumjs/client: ${reason ?? cause}`, { cause });
  });
  return join(project, PROGRAM);
}

/**
 * Starts the client on a new chain at the Shanghai fork. It makes no blocks by itself.
 * It listens for peers on every address, so start it only in a network namespace.
 */
export async function startClient(
  { directory, signal, atEnd }: ScenarioContext,
  funded: readonly string[],
): Promise<ClientUrls> {
  const genesisFile = join(directory, "local.json");
  await writeFile(genesisFile, JSON.stringify(genesisOf(funded)));
  const rpcPort = await freePort();
  const enginePort = await freePort();
  const flags = {
    gethGenesis: genesisFile,
    dataDir: join(directory, "ethereumjs"),
    isSingleNode: true,
    discDns: false,
    discV4: false,
    logFile: false,
    logLevel: "warn",
    rpc: true,
    rpcAddr: "127.0.0.1",
    rpcPort,
    rpcEngine: true,
    rpcEngineAddr: "127.0.0.1",
    rpcEnginePort: enginePort,
    rpcEngineAuth: false,
  };
  const name = "the EthereumJS client";
  const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
  const client = await spawnLogged({
    name,
    command: process.execPath,
    args: [await installClient(), ...args],
    cwd: directory,
    env: { HOME: directory },
    logFile: join(directory, "ethereumjs.log"),
  });
  atEnd(() => client.kill());
  const rpcUrl = `http://127.0.0.1:${rpcPort}`;
  const engineUrl = `http://127.0.0.1:${enginePort}`;
  const answers = async (): Promise<boolean> =>
    (await askRpc(engineUrl, "eth_chainId", [])) !== null;
  await waitReady(client, answers, { name, timeoutMs: START_MS, pollMs: 500, signal });
  return { rpcUrl, engineUrl };
}

/** In geth's format. */
function genesisOf(funded: readonly string[]): object {
  return {
    config: {
      chainId: CHAIN_ID,
      ...Object.fromEntries(FORKS.split(" ").map((fork) => [`${fork}Block`, 0])),
      shanghaiTime: 0,
      terminalTotalDifficulty: 0,
      terminalTotalDifficultyPassed: true,
    },
    nonce: "0x0",
    timestamp: "0x0",
    extraData: "0x",
    difficulty: "0x0",
    gasLimit: quantity(30_000_000),
    baseFeePerGas: quantity(10 ** 9),
    mixHash: zeroHash,
    coinbase: zeroAddress,
    alloc: Object.fromEntries(funded.map((address) => [address, { balance: quantity(FUNDS_WEI) }])),
  };
}
