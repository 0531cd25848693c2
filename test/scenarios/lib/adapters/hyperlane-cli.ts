import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type LoggedProcess, spawnLogged } from "@quorate/dev/servers";
import { fetchForeign } from "../../../kit/foreign.ts";
import { preloading } from "../cluster/cluster.ts";
import type { Hex } from "../json-rpc.ts";
import type { ScenarioContext } from "../scenario.ts";
import type { Account, Chain } from "./chain.ts";

/** It carries Hyperlane's contracts and its relayer, and has no dependency. */
const PACKAGE = {
  name: "@hyperlane-xyz/cli",
  version: "44.0.2",
  integrity:
    "sha512-JsPtymtwqZCg9RuYno9/ctaALuk28d1rbakVWycAF+anuMpo43KB0ZStgucOorQcLZQipKTBXR0NIZC+wOQJNg==",
};
const ROUTE_ID = "ETH/test";
const ROUTE_FILE = `deployments/warp_routes/${ROUTE_ID}`;

const nameOf = (chain: Chain): string => `local${chain.id}`;

/** Hyperlane's own command line, with a registry of two local chains. It reads JSON as YAML. */
export class HyperlaneCli {
  readonly #context: ScenarioContext;
  readonly #program: string;
  readonly #from: Chain;
  readonly #to: Chain;

  constructor(context: ScenarioContext, program: string, from: Chain, to: Chain) {
    this.#context = context;
    this.#program = program;
    this.#from = from;
    this.#to = to;
  }

  static async fetch(context: ScenarioContext, from: Chain, to: Chain): Promise<HyperlaneCli> {
    const program = join(await fetchForeign(PACKAGE), "bundle/index.js");
    const cli = new HyperlaneCli(context, program, from, to);
    for (const chain of [from, to])
      await cli.#write(`chains/${nameOf(chain)}/metadata.yaml`, {
        name: nameOf(chain),
        chainId: chain.id,
        domainId: chain.id,
        protocol: "ethereum",
        isTestnet: true,
        rpcUrls: [{ http: chain.anvil.rpcUrl }],
        nativeToken: { name: "Ether", symbol: "ETH", decimals: 18 },
        blocks: { confirmations: 1, estimateBlockTime: 1, reorgPeriod: 0 },
      });
    return cli;
  }

  /** @returns the addresses of the chain's contracts, by their names */
  async deployCore(chain: Chain, defaultIsm: object): Promise<Record<string, Hex>> {
    const hook = { type: "merkleTreeHook" };
    const config = {
      owner: chain.owner.address,
      defaultIsm,
      defaultHook: hook,
      requiredHook: hook,
    };
    const file = await this.#write("core.yaml", config);
    await this.#run("core", "deploy", "--chain", nameOf(chain), "--config", file);
    const addresses = await this.#read(`chains/${nameOf(chain)}/addresses.yaml`);
    const lines = addresses.matchAll(/^(\w+): "(0x\w+)"/gm);
    return Object.fromEntries(lines.map(([, name, address]) => [name, address]));
  }

  /**
   * Deploys or changes a warp route that locks coins on the first chain, and mints a token on the second.
   * @returns its two contracts
   */
  async warp(verb: "deploy" | "apply", interchainSecurityModule: object | Hex): Promise<Hex[]> {
    const owner = this.#from.owner.address;
    const token = { name: "Ether", symbol: "ETH", decimals: 18, owner };
    await this.#write(`${ROUTE_FILE}-deploy.yaml`, {
      [nameOf(this.#from)]: { ...token, type: "native" },
      [nameOf(this.#to)]: { ...token, type: "synthetic", interchainSecurityModule },
    });
    await this.#run("warp", verb, "--warp-route-id", ROUTE_ID);
    const tokens = await this.#read(`${ROUTE_FILE}-config.yaml`);
    const addressOn = (chain: Chain): Hex =>
      new RegExp(`addressOrDenom: "(0x\\w+)"\\s+chainName: ${nameOf(chain)}`).exec(tokens)[1];
    return [this.#from, this.#to].map(addressOn);
  }

  /** @returns a reader of all that it has logged */
  async startRelayer(account: Account): Promise<() => Promise<string>> {
    const chains = [this.#from, this.#to].flatMap((chain) => ["--chains", nameOf(chain)]);
    const args = ["relayer", ...chains, "--warp-route-id", ROUTE_ID];
    const relayer = await this.#start("relayer", account, args);
    this.#context.atEnd(() => relayer.kill());
    return async () => {
      if (relayer.exit() !== null)
        throw new Error(`Hyperlane's relayer has ended: ${await relayer.logTail()}`);
      return await readFile(join(this.#context.directory, "hyperlane-relayer.log"), "utf8");
    };
  }

  async #run(...args: readonly string[]): Promise<void> {
    const command = `hyperlane ${args.slice(0, 2).join(" ")}`;
    this.#context.say(command);
    const child = await this.#start("commands", this.#from.owner, args);
    this.#context.atEnd(() => child.kill());
    const { code } = await child.exited;
    if (code !== 0) throw new Error(`${command} has failed: ${await child.logTail()}`);
  }

  /** It gets none of this process's variables, and no home folder but the scenario's. */
  #start(name: string, account: Account, args: readonly string[]): Promise<LoggedProcess> {
    const { directory } = this.#context;
    return spawnLogged({
      name: `Hyperlane's ${name}`,
      command: process.execPath,
      args: [this.#program, ...args, "--registry", this.#pathOf(""), "--yes"],
      logFile: join(directory, `hyperlane-${name}.log`),
      cwd: directory,
      env: preloading(join(import.meta.dirname, "preload-loopback.ts"), {
        HOME: directory,
        HYP_KEY: account.privateKey,
        HYPERLANE_SKIP_VERSION_CHECK: "1",
      }),
    });
  }

  #pathOf(file: string): string {
    return join(this.#context.directory, "registry", file);
  }

  #read(file: string): Promise<string> {
    return readFile(this.#pathOf(file), "utf8");
  }

  async #write(file: string, content: object): Promise<string> {
    const path = this.#pathOf(file);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, JSON.stringify(content, null, 2));
    return path;
  }
}
