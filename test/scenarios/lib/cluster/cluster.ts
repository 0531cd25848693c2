import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parseClusterId, type Rules, unwrap, type ValueBits } from "@quorate/core";
import {
  type AppPlace,
  appCommand,
  type LocalApp,
  type LocalCluster,
  type LocalServers,
  type Settings,
  startCluster,
} from "@quorate/dev/cluster";
import { hookedProgram, unbundledProgram } from "../../../kit/hooks/program.ts";
import type { Places } from "../check/find.ts";
import { metricOf } from "./metrics.ts";

/** What a scenario can ask of its cluster. */
export interface ClusterOptions {
  /** Default those of the run; `withChain` puts another chain in their place. */
  readonly servers?: LocalServers;
  /** Default 5. */
  readonly trustees?: number;
  /** Identical votes that decide. Default 3. */
  readonly threshold?: number;
  /** Default 64. */
  readonly valueBits?: ValueBits | undefined;
  /** One leads, the others stand by; 0 starts none, and leaves one to be started. Default 1. */
  readonly submitters?: number;
  readonly protocol?: Partial<Rules>;
  /** Trustees whose nodes are not started: their keys are in other hands. */
  readonly absent?: readonly string[] | "all";
  /** Put over each node's settings, section by section. */
  readonly nodeSettings?: Settings;
  /** Put over each submitter's: `{ chain: { rpcUrls: […] }, sender: { batchMax: 10 } }`. */
  readonly submitterSettings?: Settings;
  /** What differs for one app, by its name: `trustee-1`, `submitter`, `submitter-2`. */
  readonly placeOf?: (name: string) => AppPlace;
  /**
   * Where every process records its steps on durable state. Default a folder that the harness holds against the model at the
   * end; null, for measurements: nowhere, and the product's own programs run, without fault points.
   */
  readonly stepsDirectory?: string | null;
  /** Runs the apps from their source, for a preload that changes a module. A start takes four times as long. */
  readonly unbundled?: boolean;
  /** Keeps a ledger, which is compared with the stores at the end. Default: whether SCENARIOS_LEDGER is 1. */
  readonly ledger?: boolean;
  /** Blocks on top of one that make it final. Default 2. */
  readonly confirmations?: number;
  /** Creates and starts the cluster in place of this checkout's code, as an older release would. */
  readonly startCluster?: typeof startCluster;
}

export interface ClusterRequest extends ClusterOptions {
  readonly servers: LocalServers;
  readonly directory: string;
  readonly clusterId: string;
  readonly signal: AbortSignal;
}

/** A cluster of processes of its own on servers that several share. */
export interface Cluster extends LocalCluster {
  readonly servers: LocalServers;
  readonly threshold: number;
  readonly hasLedger: boolean;
  /** Where its processes record their steps; null when they do not. */
  readonly stepsDirectory: string | null;
  /** For whoever looks past the product at what it stored. */
  readonly places: Places;
  /** Apps whose process ended and nobody had asked for it. */
  readonly deaths: LocalApp[];
  /** The submitter that leads, by its own metrics; null while none does. */
  leader(): Promise<LocalApp | null>;
}

/** Who orders the votes in this run. */
export const ORDER = process.env["SCENARIOS_ORDER"] === "trustees" ? "trustees" : "etcd";
/** For a scenario in which two trustees fail. The trustees' own log needs seven for that. */
export const TWO_MAY_FAIL = ORDER === "trustees" ? { trustees: 7, threshold: 5 } : {};
/** The last two trustees of such a cluster. */
export const LAST_TWO =
  ORDER === "trustees"
    ? (["trustee-6", "trustee-7"] as const)
    : (["trustee-4", "trustee-5"] as const);

/** The same servers with another chain. Without etcd, a spread would call getters that throw. */
export const withChain = (servers: LocalServers, anvil: LocalServers["anvil"]): LocalServers =>
  Object.create(servers, { anvil: { value: anvil } });

export const LEDGER = process.env["SCENARIOS_LEDGER"] === "1";

/** The ids of so many trustees. */
export const trusteesUpTo = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, i) => `trustee-${i + 1}`);

/** The environment of an app that loads a module of ours before its own: its clock is moved, or its messages are lost. */
export const preloading = (module: string, env: Readonly<Record<string, string>>) => ({
  ...env,
  NODE_OPTIONS: `--import=${pathToFileURL(module).href}`,
});

/** Keys, contract, trustee set, then all processes at once. @throws when one of them does not get ready */
export async function startTestCluster(request: ClusterRequest): Promise<Cluster> {
  const { servers, directory, trustees = 5, threshold = 3, submitters = 1 } = request;
  const hasEtcd = servers.order === "etcd";
  // The model of steps is etcd's. The trustees' log always has a ledger.
  const { stepsDirectory = null, ledger = LEDGER } = hasEtcd ? request : { ledger: true };
  // Stand-ins for trustees sign no anchors.
  const anchorMs = request.absent === "all" ? 86_400_000 : 20_000;
  const schema = `test_${request.clusterId.replaceAll("-", "_")}`;
  const deaths: LocalApp[] = [];
  const cluster = await (request.startCluster ?? startCluster)({
    servers,
    directory,
    clusterId: unwrap(parseClusterId(request.clusterId)),
    trustees,
    threshold,
    valueBits: request.valueBits,
    submitters: Math.max(1, submitters),
    withSubmitter: submitters > 0,
    ledger: ledger ? { anchorMs } : undefined,
    rules: { ...request.protocol },
    confirmations: request.confirmations,
    absent: request.absent === "all" ? trusteesUpTo(trustees) : (request.absent ?? []),
    programOf: (app) => {
      if (request.unbundled) return unbundledProgram(app, stepsDirectory);
      return stepsDirectory === null ? appCommand(app) : hookedProgram(app, stepsDirectory);
    },
    placeOf: (name) => {
      const place = request.placeOf?.(name) ?? {};
      const isNode = name.startsWith("trustee");
      const own = isNode ? request.nodeSettings : request.submitterSettings;
      const postgres = isNode ? {} : { postgres: { schema } };
      return { ...place, settings: [postgres, own, ...(place.settings ?? [])] };
    },
    onDeath: (app) => void deaths.push(app),
    signal: request.signal,
  });
  const { clusterId, recorder, submitterAddress } = cluster;
  return Object.assign(cluster, {
    servers,
    threshold,
    hasLedger: ledger,
    stepsDirectory,
    deaths,
    places: {
      clusterId,
      logs: hasEtcd ? null : cluster.nodes.map(({ name }) => join(directory, name, "blocks")),
      get etcd() {
        return servers.etcd.endpoints;
      },
      get postgresUrl() {
        return servers.postgres.url;
      },
      schema,
      rpcUrl: servers.anvil.rpcUrl,
      contract: recorder,
      senderAddress: submitterAddress,
      retiredKeys: new Map(),
    },
    leader: async () => {
      for (const app of cluster.submitters)
        if (app.running && (await metricOf(app, "submitter_leader")) === 1) return app;
      return null;
    },
  });
}
