import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { Pool } from "pg";

import { SILENT } from "../connect/one-connection.ts";
import { migrate, readSchemaFile } from "../migrate.ts";
import { createPool, type PoolOptions } from "../pool.ts";
import { createSubmissionStore } from "../submission-store.ts";

export const silentLogger = SILENT;

/** What of a started server the tests need. */
interface Server {
  readonly url: string;
  stop(): Promise<void>;
}

/** A real server for one test file. */
export interface TestServer<S extends Server> {
  readonly postgres: S;
  readonly url: string;
  /** A migrated schema of its own, and a pool that works in it. */
  world(): Promise<{ readonly schema: string; readonly pool: Pool }>;
  pool(schema: string, options?: Partial<PoolOptions>): Pool;
  /** Ends the pools that are still open, and then the server. */
  stop(): Promise<void>;
}

/** @param start the devkit's `startPostgres`: only test files may import that package. */
export async function startTestServer<S extends Server>(
  start: (parameters: { readonly dataDir: string }) => Promise<S>,
): Promise<TestServer<S>> {
  const dataDir = await mkdtemp(join(tmpdir(), "quorate-store-postgres-"));
  const postgres = await start({ dataDir });
  const { url } = postgres;
  let schemas = 0;
  const pools: Pool[] = [];
  const pool = (schema: string, options: Partial<PoolOptions> = {}): Pool => {
    const opened = createPool({ url, schema, logger: silentLogger, ...options });
    pools.push(opened);
    return opened;
  };
  return {
    postgres,
    url,
    pool,
    world: async () => {
      schemas += 1;
      const schema = `quorate_world_${schemas}`;
      await migrate({ url, schema, logger: silentLogger });
      return { schema, pool: pool(schema) };
    },
    stop: async () => {
      await Promise.all(pools.filter(({ ending }) => !ending).map((each) => each.end()));
      await postgres.stop();
      await rm(dataDir, { recursive: true, force: true });
    },
  };
}

/**
 * Makes a schema as it was when it was created, in a tenth of the time that creating one takes.
 * Only a replica's superuser gets past the guards. TRUNCATE would make and sync a file for each table.
 */
export async function emptyTables(pool: Pool): Promise<void> {
  const tables = (await readSchemaFile()).tables.filter((name) => name !== "schema_version");
  await pool.query(`BEGIN; SET LOCAL session_replication_role = replica;
    ${tables.map((name) => `DELETE FROM ${name};`).join("")}
    INSERT INTO projector_position DEFAULT VALUES; COMMIT`);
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
