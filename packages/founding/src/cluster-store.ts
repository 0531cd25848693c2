import type { Charter, ClusterId } from "@quorate/core";
import type { AbortOptions, Clock, Logger, ServerSecurity } from "@quorate/core/ports";
import { createEtcdTallyStore, type EtcdTallyStore } from "@quorate/etcd-mode/etcd-store";
import { createLogger, systemClock } from "@quorate/platform/telemetry";

const TIMEOUT_MS = 5_000;

interface ToolDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
  /**
   * Makes chain clients wait until a provider's rate limit ends, because a one-off command has no
   * later retry.
   */
  readonly waitsOutLimits?: boolean;
}

/** Adapter dependencies for an operator's command. Only errors are logged, on stderr. */
export const toolDependencies = (): ToolDependencies => ({
  clock: systemClock(),
  logger: createLogger({ level: "error", pretty: false, destination: "stderr" }),
  waitsOutLimits: true,
});

/**
 * Runs `task` with a direct connection to the cluster's etcd store, bypassing the nodes.
 * @throws StoreError if no etcd answers within 5 s
 */
export async function withClusterStore<T>(
  cluster: {
    readonly clusterId: ClusterId;
    readonly etcdHosts: readonly string[];
    readonly security?: ServerSecurity | undefined;
    /** How many members etcd had when a process last used it. It helps to recognize a stray. */
    readonly storedSize?: number | null | undefined;
  },
  task: (store: EtcdTallyStore) => Promise<T>,
  options: AbortOptions = {},
): Promise<T> {
  const { clusterId, etcdHosts: hosts, security, storedSize } = cluster;
  const limits = { requestTimeoutMs: TIMEOUT_MS, dialTimeoutMs: TIMEOUT_MS };
  const settings = { hosts, security, clusterId, storedSize, ...limits };
  const store = createEtcdTallyStore(settings, toolDependencies());
  try {
    await store.start(options);
    return await task(store);
  } finally {
    await store.stop();
  }
}

/**
 * "created": the charter was written. "exists": it was already there. "another": etcd holds a
 * different cluster of this name.
 */
export type InitOutcome = "created" | "exists" | "another";

/**
 * Writes a cluster's first charter into etcd. Idempotent, and never replaces an existing charter.
 * @throws StoreError if etcd can't be reached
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
