import { join } from "node:path";
import {
  type LocalCluster,
  type LocalServers,
  type StartClusterParameters,
  startCluster,
  startLocalServers,
} from "@quorate/dev/cluster";
import { ensureServers, stopAll, stopEach } from "@quorate/dev/servers";
import { describeError } from "../../shell/failure.ts";
import type { Terminal } from "../../shell/terminal.ts";

/**
 * Timeout, in ms, for the whole shutdown. Remaining processes are killed when this process exits.
 */
const STOP_BUDGET_MS = 28_000;

type Wanted = Omit<StartClusterParameters, "servers" | "signal">;

/** Registers a cluster that the task started itself, so that it is stopped before the servers. */
export type StopLater = (cluster: Stoppable) => void;
type Stoppable = Pick<LocalCluster, "stop">;

/** Fetches any missing servers that this ordering mode needs. Resolves to the servers' versions. */
export async function ensureServersOf(
  order: LocalServers["order"],
  terminal: Terminal,
  signal: AbortSignal,
  { withAnvil = true } = {},
): Promise<Record<string, string>> {
  const stores = order === "etcd" ? (["etcd", "postgres"] as const) : [];
  const names = withAnvil ? ([...stores, "anvil"] as const) : stores;
  const versions = await ensureServers(names, { signal, onProgress: terminal.note });
  signal.throwIfAborted();
  return versions;
}

/**
 * Starts the local servers, and runs a task that starts clusters on them. Afterwards, even on
 * failure, it stops the clusters and then the servers.
 */
export async function withPlayground<T>(
  place: Parameters<typeof startLocalServers>[0],
  terminal: Terminal,
  task: (
    servers: LocalServers,
    start: (wanted: Wanted) => Promise<LocalCluster>,
    stopLater: StopLater,
  ) => Promise<T>,
): Promise<T> {
  const { signal, directory } = place;
  const servers = await startLocalServers({ ...place, directory: join(directory, "servers") });
  const starting: Promise<Stoppable | null>[] = [];
  const start = (parameters: Wanted): Promise<LocalCluster> => {
    const cluster = startCluster({ ...parameters, servers, signal });
    starting.push(cluster.catch(() => null));
    return cluster;
  };
  try {
    return await task(servers, start, (cluster) => starting.push(Promise.resolve(cluster)));
  } finally {
    const clusters = (await Promise.all(starting)).filter((cluster) => cluster !== null);
    // `stopAll` ends any process that a failed start has left running.
    await stopEach([...clusters, servers, { stop: stopAll }], {
      signal: AbortSignal.timeout(STOP_BUDGET_MS),
    }).catch((error: unknown) => terminal.note(`stopping: ${describeError(error)}`));
  }
}
