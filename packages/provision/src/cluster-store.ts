import type { Charter, ClusterId } from "@quorate/core";
import type { AbortOptions, Clock, Logger, ServerSecurity } from "@quorate/ports";
import { createEtcdTallyStore, type EtcdTallyStore } from "@quorate/store-etcd";
import { createLogger, systemClock } from "@quorate/telemetry";

const TIMEOUT_MS = 5_000;

interface ToolDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
  /** A tool has no next round, so its chain clients wait for a provider's rate limit to end. */
  readonly waitsOutLimits?: boolean;
}

/** What an adapter needs in an operator's tool. Only errors are logged, on stderr. */
export const toolDependencies = (): ToolDependencies => ({
  clock: systemClock(),
  logger: createLogger({ level: "error", pretty: false, destination: "stderr" }),
  waitsOutLimits: true,
});

/**
 * Gives an operator's tool the cluster's store for the time of one task, past the nodes.
 * @throws StoreError when no etcd answers within 5 s.
 */
export async function withClusterStore<T>(
  cluster: {
    readonly clusterId: ClusterId;
    readonly etcdHosts: readonly string[];
    readonly security?: ServerSecurity | undefined;
  },
  task: (store: EtcdTallyStore) => Promise<T>,
  options: AbortOptions = {},
): Promise<T> {
  const { clusterId, etcdHosts: hosts, security } = cluster;
  const limits = { requestTimeoutMs: TIMEOUT_MS, dialTimeoutMs: TIMEOUT_MS };
  const store = createEtcdTallyStore({ hosts, security, clusterId, ...limits }, toolDependencies());
  try {
    await store.start(options);
    return await task(store);
  } finally {
    await store.stop();
  }
}

/** Whether the charter was written, stood there already, or etcd holds another cluster of this name. */
export type InitOutcome = "created" | "exists" | "another";

/**
 * Writes a cluster's first charter into etcd. Idempotent; one that stands is never replaced.
 * @throws StoreError when etcd can't be reached.
 */
export async function initCluster(
  first: Charter,
  etcdHosts: readonly string[],
  { security, ...options }: AbortOptions & { readonly security?: ServerSecurity } = {},
): Promise<InitOutcome> {
  const init = async (store: EtcdTallyStore): Promise<InitOutcome> => {
    if ((await store.initCluster(first, options)) === "created") return "created";
    const [standing] = (await store.readConfig(options)).signed;
    return standing?.charter.fingerprint === first.fingerprint ? "exists" : "another";
  };
  return await withClusterStore({ clusterId: first.clusterId, etcdHosts, security }, init, options);
}
