import type { AbortOptions } from "@quorate/core/ports";
import type { Pool } from "pg";
import { withSession } from "../session.ts";
import { readReplicas, replicaCause, schemaLockCause, tableLockCause } from "../waits/causes.ts";
import { isDirect } from "./check-server.ts";
import { type ConnectionLimit, readConnectionLimit } from "./pool-size.ts";

/** What can stall a server that answers. A text is null if there is nothing to report. */
export interface ServerFindings {
  /** Names the synchronous replica that commits wait for. */
  readonly waitingCommits: string | null;
  /** The value of `synchronous_standby_names`, if it is set and no replica is connected. */
  readonly absentReplica: string | null;
  /** Names the sessions that have held locks of the schema for long. */
  readonly locks: string | null;
  readonly connectionLimit: ConnectionLimit | null;
}

/** Reads only the server's statistics, so no lock can block it. */
export function inspectServer(
  pool: Pool,
  schema: string,
  options: AbortOptions = {},
): Promise<ServerFindings> {
  return withSession(pool, options, async ({ client }) => {
    const replicas = await readReplicas(client);
    const locks = [await schemaLockCause(client, schema), await tableLockCause(client, schema)];
    return {
      waitingCommits: replicaCause(replicas)?.message ?? null,
      absentReplica: (replicas?.connected === null && replicas.wanted) || null,
      locks: locks.flatMap((cause) => cause?.message ?? []).join("; ") || null,
      connectionLimit: await readConnectionLimit(client, await isDirect(client)),
    };
  });
}
