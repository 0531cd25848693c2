import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import {
  type Charter,
  type ClusterId,
  DEFAULT_RULES,
  type EvmAddress,
  type NodeId,
  type PeerId,
  RULES_VERSION,
  type Rules,
  type ValueBits,
} from "@quorate/core";
import type { AbortOptions } from "@quorate/core/ports";
import {
  type ClusterPlace,
  type ClusterRequest,
  configFile as configFileOf,
  initCluster,
  loopbackAddresses,
  makeEvmKey,
  type NodeAddresses,
  type PlannedFile,
  planCluster,
  secretFile,
  writeCluster,
} from "@quorate/founding";
import { freePort } from "../servers/free-port.ts";
import { startTogether } from "../servers/server.ts";
import type { LoggedProcess, ProcessExit } from "../servers/spawn-logged.ts";
import { type AppName, appCommand } from "./app-command.ts";
import { awaitReady, type ReadyOptions, startApp } from "./app-process.ts";
import { type Deployment, deployOnAnvil } from "./chain-setup.ts";
import { LocalClusterError, lacking } from "./errors.ts";
import type { LocalServers } from "./local-servers.ts";
import { StartProgress } from "./start-progress.ts";

export interface StartOptions extends ReadyOptions {
  /** Variables to add to the process's environment, for this run only. */
  readonly env?: Readonly<Record<string, string>>;
}

/** A node or a submitter of the local cluster, running in its own process. */
export interface LocalApp
  extends Pick<LoggedProcess, "stop" | "kill" | "pause" | "resume" | "logTail"> {
  readonly name: string;
  /** The base URL of the app's HTTP API. */
  readonly url: string;
  /** An API token, with the role `vote` for a node and `operate` for a submitter. */
  readonly token: string;
  /** A link to the process's web page, including a read-only token. */
  readonly pageUrl: string;
  readonly configFile: string;
  readonly logFile: string;
  /**
   * The pid of the running process, or of the last one if the app is down. Null if it never ran.
   */
  readonly pid: number | null;
  readonly running: boolean;
  /** Starts the process unless it is running, and waits until it is ready. */
  start(options?: StartOptions): Promise<void>;
  /** Resolves when the current process has ended for any reason, or at once if none is running. */
  ended(): Promise<void>;
}

/** A trustee's node. */
export interface LocalNode extends LocalApp {
  readonly nodeId: NodeId;
  readonly peerId: PeerId;
  /** The multiaddr at which other nodes dial this one, including its peer id. */
  readonly address: string;
}

/** Overrides for one node or submitter. */
export interface AppPlace {
  /** A node's network addresses. Defaults to free ports on 127.0.0.1. Ignored for a submitter. */
  readonly addresses?: NodeAddresses;
  /** Merged into the app's configuration in order, section by section. */
  readonly settings?: readonly (Settings | undefined)[];
  /** A wrapper for the app's command, such as `ip netns exec …` to run it in another network. */
  readonly command?: readonly string[];
  /** Whether the process runs at low CPU priority. By default the nodes of a large cluster do. */
  readonly yields?: boolean | undefined;
  /** Variables to add to the process's environment at every start. */
  readonly env?: Readonly<Record<string, string>>;
}

export type Settings = Readonly<Record<string, unknown>>;

/** An already running chain, to use instead of the local Anvil. */
interface GivenChain {
  readonly place: ClusterRequest["chain"];
  readonly feeCapGwei?: number | undefined;
  /** Deploys the contract. Unless `fund` does, it funds the payers and the trustees. */
  deploy(
    first: Charter,
    payers: readonly EvmAddress[],
    options: AbortOptions,
  ): Promise<Deployment & { readonly factory?: EvmAddress }>;
  /** Sends ether to the cluster's accounts. It is called only once their keys are on disk. */
  fund?(accounts: readonly EvmAddress[]): Promise<void>;
}

export interface StartClusterParameters {
  readonly servers: LocalServers;
  readonly chain?: GivenChain | undefined;
  /** The directory for keys, configurations and logs. It must be empty, or not exist yet. */
  readonly directory: string;
  readonly clusterId: ClusterId;
  readonly trustees: number;
  readonly threshold: number;
  /** The width of voted values, in bits. Default 64. */
  readonly valueBits?: ValueBits | undefined;
  /** Overrides for the default rules. */
  readonly rules?: Partial<Rules>;
  /** How many blocks must follow a block before it counts as final. Default 2. */
  readonly confirmations?: number;
  readonly logLevel?: "error" | "warn" | "info" | "debug";
  /**
   * Overrides the `node` arguments that run a trustee's node or the submitter. By default each runs
   * its normal entry point.
   */
  readonly programOf?: ((app: AppName) => readonly string[]) | undefined;
  /** The number of submitter processes: one leads, and the others stand by. Default 1. */
  readonly submitters?: number;
  /** Returns the overrides for an app by its name: `trustee-1`, `submitter`, `submitter-2`. */
  readonly placeOf?: (name: string) => AppPlace;
  /**
   * Enables the ledger, and stores its checkpoint in the contract every `anchorMs`. By default etcd
   * mode has no ledger, and BFT mode has a ledger without on-chain checkpoints.
   */
  readonly ledger?: { readonly anchorMs: number } | undefined;
  /** Ports to use; free ones by default. */
  readonly ports?: Parameters<typeof loopbackAddresses>[0];
  /** Trustees whose process is not started; `start` on the node starts it later. */
  readonly absent?: readonly string[];
  /** If false, the submitters do not run until their `start` is called. */
  readonly withSubmitter?: boolean;
  /** Called when a process ends without `stop` or `kill`. */
  readonly onDeath?: (app: LocalApp, exit: ProcessExit) => void;
  /** Receives progress messages. */
  readonly onProgress?: (message: string) => void;
  /** Aborts the start-up. It has no effect once the cluster is running. */
  readonly signal?: AbortSignal | undefined;
}

/** A whole cluster on this machine, each member a process. */
export interface LocalCluster {
  readonly clusterId: ClusterId;
  readonly directory: string;
  /** The cluster's first charter, which lists its trustees and threshold. */
  readonly set: Charter;
  readonly place: ClusterPlace;
  readonly nodes: readonly LocalNode[];
  /** The first submitter. Reading this throws in BFT mode, which has no submitter. */
  readonly submitter: LocalApp;
  /** The first submitter and its standbys. */
  readonly submitters: readonly LocalApp[];
  readonly recorder: Deployment;
  readonly submitterAddress: EvmAddress;
  /** Stops the submitters, then all nodes together. Idempotent. The servers keep running. */
  stop(options?: AbortOptions): Promise<void>;
}

/**
 * Creates and starts a cluster on 127.0.0.1: generates new keys, deploys the contract, and starts
 * the trustees' nodes. In etcd mode it also writes the first charter to etcd, and starts the
 * submitters. Resolves when all started processes are ready.
 * @throws LocalClusterError or DevkitError, after stopping all processes that were started
 */
export async function startCluster(parameters: StartClusterParameters): Promise<LocalCluster> {
  const { servers, directory, clusterId, trustees, signal, onProgress } = parameters;
  const ports = parameters.ports ?? (await freePorts(trustees, { signal }));
  const placeOf = (name: string): AppPlace => parameters.placeOf?.(name) ?? {};
  const hasEtcd = servers.order === "etcd";
  const loopback = loopbackAddresses(ports);
  const addresses = loopback.nodes.map((free, i) => placeOf(`trustee-${i + 1}`).addresses ?? free);
  const chain = parameters.chain ?? anvilOf(parameters);
  const planned = planCluster(
    {
      clusterId,
      trustees,
      threshold: parameters.threshold,
      valueBits: parameters.valueBits,
      rules: { ...DEFAULT_RULES, version: RULES_VERSION, ...parameters.rules },
      servers: hasEtcd
        ? { etcdHosts: servers.etcd.endpoints, postgresUrl: servers.postgres.url }
        : null,
      chain: chain.place,
      feeCapGwei: chain.feeCapGwei,
      logLevel: parameters.logLevel ?? "info",
    },
    () => ({ ...loopback, nodes: addresses }),
  );
  if (!planned.ok)
    throw new LocalClusterError(
      `the cluster's parameters are invalid: ${planned.error.join("; ")}`,
    );
  const plan = planned.value;
  const anchor = makeEvmKey();
  const payers = [plan.submitterAddress, anchor.address];
  // Run both concurrently, because the deployment waits for a block.
  const [recorder, outcome] = await Promise.all([
    chain.deploy(plan.charter, payers, { signal }),
    hasEtcd ? initCluster(plan.charter, servers.etcd.endpoints, { signal }) : "created",
  ]);
  if (outcome !== "created")
    throw new LocalClusterError(
      `etcd holds a cluster ${clusterId} already; choose another cluster id`,
    );
  const apis = hasEtcd ? [ports.submitterApi] : [];
  while (hasEtcd && apis.length < (parameters.submitters ?? 1))
    apis.push(await freePort({ signal }));
  const urls = {
    submitters: apis.map((port) => `http://127.0.0.1:${port}`),
    nodes: addresses.map(({ api }) => `http://${api.host}:${api.port}`),
  };
  const ledger = parameters.ledger && { ...parameters.ledger, key: anchor.key };
  let { files } = plan;
  if (ledger) files = hasEtcd ? withLedger(files, urls, ledger) : withAnchors(files, ledger);
  // On a chain without the usual CREATE2 factory, the contract is not at the planned address.
  const isMoved = recorder.address !== plan.place.chain.contractAddress;
  const moved = { contractAddress: recorder.address, factoryAddress: recorder.factory };
  if (isMoved)
    files = files.map((file) =>
      /\/(node|submitter)\.json$/.test(file.path) ? withSettings(file, [{ chain: moved }]) : file,
    );
  await writeCluster({ files: filesOf(files, apis, placeOf) }, directory, { signal });
  await chain.fund?.([...payers, ...plan.charter.signers]);
  onProgress?.(
    `contract ${recorder.address} deployed${hasEtcd ? ", first charter written to etcd" : ""}`,
  );

  const byNumber = addresses.map(({ api, reachable }, i) => {
    const trustee = plan.charter.trustees.find(({ nodeId }) => nodeId === `trustee-${i + 1}`);
    if (trustee === undefined) throw new Error(`the charter has no trustee ${i + 1}`);
    const { nodeId, peerId } = trustee;
    const app = managedApp(parameters, "@quorate/node", nodeId, api);
    return Object.assign(app, { nodeId, peerId, address: `${reachable}/p2p/${peerId}` });
  });
  const submitters = apis.map((port, i) =>
    managedApp(parameters, "@quorate/submitter", submitterName(i), { host: "127.0.0.1", port }),
  );
  const stop = async (options: AbortOptions = {}): Promise<void> => {
    await Promise.all(submitters.map((app) => app.stop(options)));
    await Promise.all(byNumber.map((node) => node.stop(options)));
  };
  try {
    const expected = byNumber.filter((node) => parameters.absent?.includes(node.name) !== true);
    // Start the submitters first. In a checkout that may rebuild their bundle, which is slow once
    // many nodes compete for the CPU.
    const wanted = parameters.withSubmitter === false ? expected : [...submitters, ...expected];
    const progress = new StartProgress(wanted.length, onProgress);
    // Start all apps concurrently, because nodes become ready only once they see each other.
    const starts = wanted.map(
      (app) => (either: AbortSignal) => app.start({ signal: either, progress }).then(() => app),
    );
    await startTogether<LocalApp[]>(starts, { signal });
  } catch (error) {
    await stop().catch(() => {});
    throw error;
  }
  return {
    clusterId,
    directory,
    set: plan.charter,
    place: isMoved ? { ...plan.place, chain: { ...plan.place.chain, ...moved } } : plan.place,
    nodes: byNumber,
    get submitter() {
      return submitters[0] ?? lacking("submitter");
    },
    submitters,
    recorder,
    submitterAddress: plan.submitterAddress,
    stop,
  };
}

function anvilOf({ servers: { anvil }, confirmations = 2 }: StartClusterParameters): GivenChain {
  const { rpcUrl, chainId } = anvil;
  return {
    place: { rpcUrls: [rpcUrl], chainId, finality: confirmations, pollMs: 250, idlePollMs: 250 },
    deploy: (first, payers, options) => deployOnAnvil(anvil, first, payers, options),
  };
}

async function freePorts(trustees: number, options: AbortOptions) {
  const submitterApi = await freePort(options);
  const nodes = [];
  for (let i = 0; i < trustees; i++)
    nodes.push({ network: await freePort(options), api: await freePort(options) });
  return { submitterApi, nodes };
}

const submitterName = (index: number): string =>
  index === 0 ? "submitter" : `submitter-${index + 1}`;

/** The planned files, with copies for the standby submitters and each app's overrides applied. */
function filesOf(
  files: readonly PlannedFile[],
  apis: readonly number[],
  placeOf: (name: string) => AppPlace,
): readonly PlannedFile[] {
  return files.flatMap((file): readonly PlannedFile[] => {
    const [folder = "", name = ""] = file.path.split("/");
    if (name === "node.json") return [withSettings(file, placeOf(folder).settings)];
    if (folder !== "submitter") return [file];
    return apis.map((port, i) => {
      const own = { ...file, path: `${submitterName(i)}/${name}` };
      if (name !== "submitter.json") return own;
      const { settings = [] } = placeOf(submitterName(i));
      return withSettings(own, [{ api: { port } }, ...settings]);
    });
  });
}

/**
 * Enables the ledger in etcd mode. Nodes fetch it from all submitters, and submitters from all
 * nodes.
 */
function withLedger(
  files: readonly PlannedFile[],
  urls: Readonly<Record<"submitters" | "nodes", readonly string[]>>,
  { anchorMs, key }: { readonly anchorMs: number; readonly key: string },
): PlannedFile[] {
  const writer = { keyFile: "ledger.key", anchorKeyFile: "anchor.key", anchorMs };
  const ledgers = new Map<unknown, Settings>([
    ["node.json", { sources: urls.submitters }],
    ["submitter.json", { ...writer, sources: urls.nodes }],
  ]);
  return [
    ...files.map((file) => {
      const ledger = ledgers.get(file.path.split("/")[1]);
      return ledger ? withSettings(file, [{ ledger }]) : file;
    }),
    secretFile("submitter/ledger.key", randomBytes(32).toString("hex")),
    secretFile("submitter/anchor.key", key),
  ];
}

/**
 * Enables on-chain ledger checkpoints (anchors) in BFT mode, where the ledger is always on. The
 * first trustee pays for them.
 */
function withAnchors(
  files: readonly PlannedFile[],
  { anchorMs, key }: { readonly anchorMs: number; readonly key: string },
): PlannedFile[] {
  const ledger = { anchorKeyFile: "anchor.key", anchorMs };
  return [
    ...files.map((file) =>
      file.path === "trustee-1/node.json" ? withSettings(file, [{ ledger }]) : file,
    ),
    secretFile("trustee-1/anchor.key", key),
  ];
}

/**
 * Applies layers of settings to a configuration file. An existing section is merged one level deep,
 * and any other value is replaced.
 */
function withSettings(file: PlannedFile, layers: AppPlace["settings"] = []): PlannedFile {
  const config: Record<string, unknown> = JSON.parse(file.content);
  const isSection = (value: unknown): value is object =>
    typeof value === "object" && value !== null && !Array.isArray(value);
  for (const layer of layers)
    for (const [name, value] of Object.entries(layer ?? {})) {
      const below = config[name];
      config[name] = isSection(below) && isSection(value) ? { ...below, ...value } : value;
    }
  return configFileOf(file.path, config);
}

/**
 * With more nodes than this, the nodes run at low priority. Otherwise they would starve the servers
 * and the submitter of CPU.
 */
const CROWDED = 20;

type AppHome = Pick<StartClusterParameters, "directory" | "onDeath" | "programOf" | "placeOf"> & {
  /** How many nodes share this machine. */
  readonly trustees?: number;
};

/**
 * Creates the handle of a node or submitter whose files are in the cluster's directory. The process
 * does not run until `start` is called.
 */
export function managedApp(
  { directory, onDeath, programOf = appCommand, placeOf, trustees = 0 }: AppHome,
  app: AppName,
  name: string,
  api: NodeAddresses["api"],
) {
  const url = `http://${api.host}:${api.port}`;
  const file = app === "@quorate/node" ? "node.json" : "submitter.json";
  const configFile = join(directory, name, file);
  const logFile = join(directory, `${name}.log`);
  const tokenOf = (role: string): string =>
    readFileSync(join(directory, name, `${role}.token`), "utf8").trim();
  let current: LoggedProcess | null = null;
  let wanted = false;
  const launch = async (own: StartOptions["env"]): Promise<LoggedProcess> => {
    const isCrowded = app === "@quorate/node" && trustees > CROWDED;
    const { command, env, yields = isCrowded } = placeOf?.(name) ?? {};
    const run = { program: programOf(app), command, env: { ...env, ...own } };
    const started = await startApp({ ...run, yields, name, configFile, logFile });
    current = started;
    wanted = true;
    void started.exited.then((exit) => {
      if (wanted && current === started) onDeath?.(self, exit);
    });
    return started;
  };
  const end = async (how: "stop" | "kill", options?: AbortOptions): Promise<void> => {
    wanted = false;
    await current?.[how](options);
  };
  const self: LocalApp = {
    name,
    url,
    token: tokenOf(app === "@quorate/node" ? "vote" : "operate"),
    pageUrl: `${url}/#token=${tokenOf("read")}`,
    configFile,
    logFile,
    get pid() {
      return current?.pid ?? null;
    },
    get running() {
      return current !== null && current.exit() === null;
    },
    ended: async () => {
      await current?.exited;
    },
    start: async (options) => {
      const running = current?.exit() === null ? current : await launch(options?.env);
      await awaitReady(running, name, url, { ...options, token: self.token });
    },
    stop: (options) => end("stop", options),
    kill: (options) => end("kill", options),
    pause: async (options) => await current?.pause(options),
    resume: async (options) => await current?.resume(options),
    logTail: async () => (await current?.logTail()) ?? "",
  };
  return self;
}
