import {
  fundsMetrics,
  installationGauges,
  observerCounters,
  observerGauges,
  trackerMetrics,
  watchCounters,
  watchGauges,
  watchStateGauges,
} from "@quorate/bridge/observer";
import { relayCounters, relayGauges } from "@quorate/bridge/relay";
import type { MetricOptions, MetricsFactory } from "@quorate/core/ports";
import {
  deliveryMetrics,
  historyStallGauge,
  logMetrics,
  nodeMetrics,
  questionMetrics,
  receiptMetrics,
  submitterMetrics,
  trusteeMetrics,
} from "@quorate/engine";
import { etcdMetrics } from "@quorate/etcd-mode/etcd-store";
import { postgresMetrics } from "@quorate/etcd-mode/postgres-store";
import { garbageMetrics, submitterWatchMetrics } from "@quorate/etcd-mode/submitter";
import { rpcCallCounter, stallGauges } from "@quorate/evm";
import { ledgerMetrics } from "@quorate/ledger";
import { documentMetrics } from "@quorate/node";
import { createGossipMetrics } from "@quorate/node/network";
import {
  certificateMetrics,
  createMetrics,
  diskMetrics,
  storageMetrics,
  tokenMetrics,
} from "@quorate/platform/telemetry";

export type MetricKind = "counter" | "gauge" | "histogram";
export type MetricApp = "node" | "submitter" | "observer" | "relay";

/** One metric as its code declares it. */
export interface MetricEntry {
  readonly name: string;
  readonly kind: MetricKind;
  readonly help: string;
  readonly labels: readonly string[];
  /** Values of its label that exist from the start, when it has one label and they are known. */
  readonly initial: readonly string[];
  readonly subject: string;
  readonly apps: readonly MetricApp[];
  /** Only nodes of this order have it. */
  readonly order?: "trustees" | undefined;
}

interface Source {
  readonly subject: string;
  readonly apps: readonly MetricApp[];
  readonly order?: "trustees";
  readonly declare: (factory: MetricsFactory) => unknown;
}

const none = (): number => 0;

/** The code that declares metrics, by subject: the same functions that the apps call. */
const SOURCES: readonly Source[] = [
  { subject: "Votes", apps: ["node"], declare: nodeMetrics },
  { subject: "Questions", apps: ["node"], declare: (f) => questionMetrics(f, () => null) },
  {
    subject: "Documents",
    apps: ["node"],
    declare: (f) =>
      documentMetrics(f, { store: { usedBytes: 0, bytesMax: 0 }, problems: () => [] }),
  },
  { subject: "Trustees and quorum", apps: ["node"], declare: trusteeMetrics },
  { subject: "Refusals", apps: ["node"], declare: (f) => receiptMetrics(f, none) },
  {
    subject: "Gossip",
    apps: ["node"],
    declare: (f) => createGossipMetrics(f, { meshPeers: none }),
  },
  {
    subject: "The trustees' log",
    apps: ["node"],
    order: "trustees",
    declare: (f) => logMetrics(f, () => null),
  },
  {
    subject: "Delivery by the trustees",
    apps: ["node"],
    order: "trustees",
    declare: deliveryMetrics,
  },
  { subject: "API tokens", apps: ["node", "submitter"], declare: (f) => tokenMetrics(f, () => []) },
  { subject: "TLS certificates", apps: ["node", "submitter"], declare: certificateMetrics },
  { subject: "Disks", apps: ["node"], declare: diskMetrics },
  { subject: "Growth of the stores", apps: ["node", "submitter"], declare: storageMetrics },
  { subject: "Submission and history", apps: ["submitter"], declare: submitterMetrics },
  { subject: "Submission and history", apps: ["submitter"], declare: historyStallGauge },
  { subject: "Account, chain and queue", apps: ["submitter"], declare: submitterWatchMetrics },
  { subject: "Retention", apps: ["submitter"], declare: garbageMetrics },
  { subject: "Ledger, where it is kept", apps: ["node", "submitter"], declare: ledgerMetrics },
  { subject: "etcd, as seen by its clients", apps: ["node", "submitter"], declare: etcdMetrics },
  {
    subject: "PostgreSQL, as seen by its clients",
    apps: ["submitter"],
    declare: (f) => postgresMetrics(f, { waitingCount: 0 }),
  },
  {
    subject: "Chain endpoints",
    apps: ["node", "submitter", "observer", "relay"],
    declare: stallGauges,
  },
  {
    subject: "Chain endpoints",
    apps: ["node", "submitter", "observer", "relay"],
    declare: rpcCallCounter,
  },
  { subject: "Source events", apps: ["observer"], declare: observerCounters },
  { subject: "Source events", apps: ["observer"], declare: observerGauges },
  { subject: "Source events", apps: ["observer"], declare: installationGauges },
  { subject: "The watch of a guard", apps: ["observer"], declare: watchCounters },
  { subject: "The watch of a guard", apps: ["observer"], declare: watchGauges },
  { subject: "The watch of a guard", apps: ["observer"], declare: watchStateGauges },
  { subject: "A watched guard's funds", apps: ["observer"], declare: fundsMetrics },
  { subject: "Deposits", apps: ["observer"], declare: trackerMetrics },
  { subject: "Payments", apps: ["relay"], declare: relayCounters },
  { subject: "Payments", apps: ["relay"], declare: relayGauges },
];

/** Every metric that Quorate's own code declares, in the order of its code. */
export function catalogue(): readonly MetricEntry[] {
  return SOURCES.flatMap(({ subject, apps, order, declare }) => {
    const entries: MetricEntry[] = [];
    const noting = (kind: MetricKind) => (options: MetricOptions<string>) => {
      const { name, help, labels = [], initial: sets = [] } = options;
      const initial = labels.length === 1 ? sets.flatMap((set) => Object.values(set)) : [];
      entries.push({ name, kind, help, labels, initial, subject, apps, order });
      return { inc: none, set: none, observe: none };
    };
    declare({ counter: noting("counter"), gauge: noting("gauge"), histogram: noting("histogram") });
    return entries;
  });
}

/** Names of the process metrics that each app has besides. */
export async function processMetricNames(): Promise<readonly string[]> {
  const text = await createMetrics().text();
  return [...text.matchAll(/^# TYPE (\S+) \S+$/gm)].map(([, name]) => name ?? "");
}

/** The names under which a metric can be asked for. */
export function seriesNames(entry: Pick<MetricEntry, "name" | "kind">): readonly string[] {
  return entry.kind === "histogram"
    ? [`${entry.name}_bucket`, `${entry.name}_sum`, `${entry.name}_count`]
    : [entry.name];
}
