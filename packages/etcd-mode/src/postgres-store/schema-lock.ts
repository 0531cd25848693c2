import type { Queries } from "./transaction.ts";

/** How long a migration or a restore waits for another session's lock. */
export const SCHEMA_LOCK_TIMEOUT_MS = 60_000;

/** The key of the advisory lock that is held while a schema is changed or restored, as SQL. */
export function schemaLockKey(schema: string): string {
  return `pg_catalog.hashtextextended('quorate/schema/${schema}', 0)`;
}

/** A query for the pid of the session that holds a schema's lock. pg_locks shows a key in halves. */
export function schemaLockHolder(schema: string): string {
  return `SELECT pid FROM pg_catalog.pg_locks
    WHERE locktype = 'advisory' AND granted AND objsubid = 1
      AND database = (SELECT oid FROM pg_catalog.pg_database WHERE datname = current_database())
      AND (classid::bigint << 32) | objid::bigint = ${schemaLockKey(schema)}`;
}

/**
 * Waits for the schema's lock, and begins a transaction that holds it. The lock then ends with the
 * transaction, which the server rolls back if the client goes silent.
 */
export async function beginWithSchemaLock(queries: Queries, schema: string): Promise<void> {
  const key = schemaLockKey(schema);
  // The wait has its own transaction, because its catalog cache could miss what another process
  // created in the meantime. All of this is one message, so the session's lock never depends on the
  // client.
  await queries.query(
    `waiting for another process that changes schema ${schema}`,
    `BEGIN; SELECT pg_advisory_lock(${key}); COMMIT AND CHAIN;
     SELECT pg_advisory_xact_lock(${key}); SELECT pg_advisory_unlock(${key})`,
  );
}

/**
 * Whether the holder of the schema's lock has begun to write, as a restore or a newer release's
 * migration does. False on a hardened server that hides its locks.
 */
export async function isSchemaChanging(queries: Queries, schema: string): Promise<boolean> {
  const writing = `SELECT FROM pg_catalog.pg_locks
    WHERE locktype = 'transactionid' AND granted AND pid IN (${schemaLockHolder(schema)})`;
  const rows = await queries.query("looking for a migration", writing).catch(() => []);
  return rows.length > 0;
}
