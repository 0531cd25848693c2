import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { freePort, onFreePorts } from "../free-port.ts";
import { locateAnvil } from "../locate.ts";
import { environmentWithout } from "../run-program.ts";
import { askRpc, type Server, startServer } from "../server.ts";
import type { Cancellable } from "../wait-until.ts";

// Anvil's well-known default mnemonic, pinned so that the addresses never change. Its keys are
// public.
const MNEMONIC = "test test test test test test test test test test test junk";

type Hex = `0x${string}`;

type StartAnvilParameters = {
  /**
   * The interval between mined blocks. If omitted, each transaction is mined at once in its own
   * block.
   */
  readonly blockTimeSeconds?: number;
  readonly chainId?: number;
  /**
   * How many recent blocks keep their state in memory. Older states are not saved to disk. With a
   * short block time, Anvil raises the limit to 1,500.
   */
  readonly statesMax?: number;
  /**
   * The `safe` block is this many blocks behind the head, and the `finalized` block twice as many.
   * Defaults to mainnet's 32.
   */
  readonly epochBlocks?: number;
  /** The EVM hard fork, such as "london". Defaults to the newest. */
  readonly hardfork?: string;
  /** The RPC port. Defaults to any free port. */
  readonly port?: number | undefined;
  /** Chain state is loaded from here and written back on `stop`. Without it `restart` begins a new chain. */
  readonly stateFile?: string | undefined;
  /**
   * The file for Anvil's output. Defaults to a temporary file that is removed on `stop` and `kill`.
   */
  readonly logFile?: string;
  /** Aborts the start-up. It has no effect once the server is running. */
  readonly signal?: AbortSignal | undefined;
};

export type AnvilServer = Server & {
  readonly rpcUrl: string;
  readonly port: number;
  readonly chainId: number;
  /** Ten funded accounts, whose keys are public. */
  readonly accounts: readonly { readonly address: Hex; readonly privateKey: Hex }[];
};

/** Starts a local EVM chain on 127.0.0.1 and waits until its RPC answers with the right chain id. @throws DevkitError */
export async function startAnvil(parameters: StartAnvilParameters = {}): Promise<AnvilServer> {
  const { signal, chainId = 31_337, blockTimeSeconds, stateFile, statesMax } = parameters;
  const command = await locateAnvil();
  const scratch = join(tmpdir(), `quorate-anvil-${randomUUID()}`);
  const cleanUp = (): Promise<void> => rm(scratch, { recursive: true, force: true });
  const logFile = resolve(parameters.logFile ?? join(scratch, "anvil.log"));
  const start = async (): Promise<AnvilServer> => {
    const port = parameters.port ?? (await freePort({ signal }));
    const rpcUrl = `http://127.0.0.1:${port}`;
    const configFile = join(dirname(logFile), `anvil-${port}.json`);
    await rm(configFile, { force: true });
    const args = [
      ["--host", "127.0.0.1"],
      ["--port", String(port)],
      ["--chain-id", String(chainId)],
      ["--accounts", "10"],
      ["--mnemonic", MNEMONIC],
      ["--slots-in-an-epoch", String(parameters.epochBlocks ?? 32)],
      ["--config-out", configFile],
      blockTimeSeconds === undefined ? [] : ["--block-time", String(blockTimeSeconds)],
      parameters.hardfork === undefined ? [] : ["--hardfork", parameters.hardfork],
      stateFile === undefined ? [] : ["--state", resolve(stateFile)],
      statesMax === undefined ? [] : ["--prune-history", String(statesMax)],
    ].flat();
    // Also require the config file, which only our Anvil writes. Another Anvil may have taken the
    // port since it was found free.
    const isReady = async (asking: AbortSignal): Promise<boolean> =>
      Number((await askRpc(rpcUrl, "eth_chainId", [], asking))?.result) === chainId &&
      existsSync(configFile);
    const env = environmentWithout("ANVIL_");
    // Anvil loses its newest blocks on SIGKILL, so use SIGTERM when its state is kept.
    const orphanSignal = stateFile === undefined ? "KILL" : "TERM";
    const program = { name: "anvil", command, args, logFile, env, orphanSignal } as const;
    const server = await startServer(program, isReady, { signal });
    const config = JSON.parse(await readFile(configFile, "utf8"));
    const accounts = config.available_accounts.map((address: Hex, i: number) => ({
      address,
      privateKey: config.private_keys[i],
    }));
    const { stop, kill } = server;
    return Object.assign(server, {
      rpcUrl,
      port,
      chainId,
      accounts,
      stop: (options?: Cancellable) => stop(options).then(cleanUp),
      kill: (options?: Cancellable) => kill(options).then(cleanUp),
    });
  };
  const isFixed = parameters.port !== undefined;
  return await onFreePorts(start, { isFixed }).catch(async (error: unknown) => {
    await cleanUp();
    throw error;
  });
}
