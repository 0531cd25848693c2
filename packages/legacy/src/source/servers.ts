import { type ClusterId, hostOf } from "@quorate/core";
import { readEtcdKeys } from "@quorate/etcd-mode/etcd-store";
import { withConnection } from "@quorate/etcd-mode/postgres-store";
import { toolDependencies } from "@quorate/founding";
import { MigrationError } from "../errors.ts";
import { type History, quoted } from "./history.ts";

// Copies data from the servers of a pre-charter cluster, and never writes to them.

export type Progress = (message: string) => void;

export const BATCH_ROWS = 5_000;

export const etcdRootOf = (clusterId: ClusterId): string => `/quorate/${clusterId}/`;

export async function copyEtcd(
  history: History,
  { hosts, clusterId }: { readonly hosts: readonly string[]; readonly clusterId: ClusterId },
  say: Progress,
): Promise<void> {
  say(`reading etcd at ${hosts.map(hostOf).join(", ")}`);
  const prefix = etcdRootOf(clusterId);
  for await (const page of readEtcdKeys({ hosts, prefix }, toolDependencies()))
    history.insert(
      "etcd",
      page.map(({ key, value }) => [key.slice(prefix.length), value]),
    );
}

/**
 * Whether the copied etcd keys show that a node or a submitter of the old cluster was still
 * running.
 */
export function hasRunningProcess(history: History): boolean {
  return [...history.etcdKeys("nodes/"), ...history.etcdKeys("locks/election/")].length > 0;
}

// Partitions are skipped, because reading the parent table returns their rows.
const TABLES = `
  SELECT relname FROM pg_class
  WHERE relnamespace = to_regnamespace($1) AND relkind IN ('r', 'p') AND NOT relispartition`;
/** This table is not copied: it only lists SQL files, and backups omit it too. */
const MIGRATIONS_TABLE = "schema_migration";
const AS_TEXT = { getTypeParser: () => String };

export async function copyPostgres(
  history: History,
  server: { readonly url: string; readonly schema: string },
  say: Progress,
): Promise<void> {
  const doing = `reading schema ${server.schema} of PostgreSQL`;
  say(doing);
  // Accept a read-only database: this transaction only reads, and an operator may have frozen the
  // old database.
  await withConnection({ ...server, overrideReadOnly: true }, async (session) => {
    await session.query(doing, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY");
    const found = await session.query(doing, TABLES, [server.schema]);
    const tables = found.map((row) => String(row["relname"]));
    if (!tables.includes(MIGRATIONS_TABLE))
      throw new MigrationError(
        `schema ${server.schema} holds no pre-charter data: check postgres.url and postgres.schema, or use --backup`,
      );
    const text = `FETCH ${BATCH_ROWS} FROM copied`;
    const fetch = () => session.client.query({ text, rowMode: "array", types: AS_TEXT });
    for (const table of tables.filter((name) => name !== MIGRATIONS_TABLE)) {
      await session.query(doing, `DECLARE copied NO SCROLL CURSOR FOR TABLE ${quoted(table)}`);
      let batch = await fetch();
      history.addTable(
        table,
        batch.fields.map(({ name }) => name),
      );
      for (; batch.rows.length > 0; batch = await fetch()) history.insert(table, batch.rows);
      await session.query(doing, "CLOSE copied");
    }
  });
}
