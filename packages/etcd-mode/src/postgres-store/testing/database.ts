import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SILENT } from "@quorate/core/ports";
import { startPostgres } from "@quorate/dev/servers";
import type { Pool } from "pg";
import { afterAll } from "vitest";
import { migrate } from "../migrate.ts";
import { SCHEMA_VERSION, schemaAt } from "../migrations.ts";
import { createPool, type PoolOptions } from "../pool.ts";
import { createSubmissionStore } from "../submission-store.ts";
import { startCutProxy } from "./cut-proxy.ts";

/** Starts a real server. */
export async function startTestServer() {
  const dataDir = await mkdtemp(join(tmpdir(), "quorate-store-postgres-"));
  const postgres = await startPostgres({ dataDir });
  const { url } = postgres;
  let schemas = 0;
  const pools: Pool[] = [];
  const pool = (schema: string, options: Partial<PoolOptions> = {}): Pool => {
    const opened = createPool({ url, schema, logger: SILENT, ...options });
    pools.push(opened);
    return opened;
  };
  return {
    postgres,
    url,
    pool,
    /** A migrated schema of its own, and a pool that works in it. */
    world: async () => {
      const schema = `quorate_world_${++schemas}`;
      await migrate({ url, schema, logger: SILENT });
      return { schema, pool: pool(schema) };
    },
    /** Ends the pools that are still open, and then the server. */
    stop: async () => {
      await Promise.all(pools.filter(({ ending }) => !ending).map((each) => each.end()));
      await postgres.stop();
      await rm(dataDir, { recursive: true, force: true });
    },
  };
}

/** Starts a server for all tests of a file, with a proxy before it and a superuser's pool. */
export async function usePostgres() {
  const server = await startTestServer();
  const proxy = await startCutProxy(server.url);
  afterAll(() => server.stop().then(proxy.close));
  return { ...server, proxy, admin: server.pool("public", { overrideReadOnly: true }) };
}

/**
 * Makes a schema as it was when it was created, in a tenth of the time that creating one takes.
 * Only a replica's superuser gets past the guards. TRUNCATE would make and sync a file for each table.
 */
export async function emptyTables(pool: Pool): Promise<void> {
  const tables = schemaAt(SCHEMA_VERSION).tables.filter((name) => name !== "schema_version");
  await pool.query(`BEGIN; SET LOCAL session_replication_role = replica;
    ${tables.map((name) => `DELETE FROM ${name};`).join("")}
    INSERT INTO projector_position DEFAULT VALUES; INSERT INTO ledger_head DEFAULT VALUES; COMMIT`);
}

/** The submission store, and what tests do to its database beside the port. */
export function submissionDatabase(pool: Pool) {
  const archive = `WITH old AS (DELETE FROM submission WHERE tx_id = $1 RETURNING *)
    INSERT INTO submission_archive SELECT * FROM old`;
  const log = `SELECT at, action, subject, by, reason FROM operator_log ORDER BY id`;
  return {
    store: createSubmissionStore(pool),
    archive: async (txId: string) => void (await pool.query(archive, [txId])),
    operatorLog: async () =>
      (await pool.query(log)).rows.map(({ at, ...entry }) => ({ ...entry, atMs: at.getTime() })),
  };
}
