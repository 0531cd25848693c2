import { resolve } from "node:path";

import type { ClusterId } from "@quorate/core";
import type { AbortOptions, Clock, ServerSecurity } from "@quorate/core/ports";
import { loadPostgres } from "../postgres-store/backup/load.ts";
import { schemaOf } from "../postgres-store/schema-name.ts";
import { goodBackup } from "./verify-backup.ts";

export interface RestorePostgresParameters extends AbortOptions {
  readonly directory: string;
  readonly url: string;
  readonly security?: ServerSecurity | undefined;
  /** Restores even where `default_transaction_read_only` is on. */
  readonly overrideReadOnly?: boolean | undefined;
  /** The environment for pg_restore and psql, which are looked up on its PATH. */
  readonly env: NodeJS.ProcessEnv;
  /** The schema to restore into. Defaults to the schema of the backup's cluster. */
  readonly schema?: string | undefined;
  /** The expected cluster. A backup of another cluster is refused. */
  readonly clusterId?: ClusterId | undefined;
  /** Whether an existing schema may be renamed to make room. */
  readonly replace?: boolean;
}

/**
 * Recreates the database schema from a backup. Nothing is changed until the whole backup has been
 * verified. The submitter later learns from the contract what was sent after the backup.
 * @returns among others `keptAs`, the new name of the previous schema
 * @throws BackupError, StoreError
 */
export async function restorePostgres(
  parameters: RestorePostgresParameters,
  { clock }: { readonly clock: Clock },
) {
  const { directory, replace } = parameters;
  const { postgres, clusterId, createdAt } = await goodBackup(directory, parameters);
  const schema = parameters.schema ?? schemaOf(clusterId);
  const keptAs = await loadPostgres({
    ...parameters,
    schema,
    archive: resolve(directory, postgres.file),
    facts: postgres,
    reason: `restored from the backup of ${createdAt}`,
    keepAs: replace === true ? asideName(schema, clock.nowMs()) : null,
  });
  return { schema, rows: postgres.tables.reduce((sum, table) => sum + table.rows, 0), keptAs };
}

/**
 * The new name for a replaced schema. It is shortened here, because PostgreSQL silently truncates
 * names to 63 bytes.
 */
function asideName(schema: string, nowMs: number): string {
  const stamp = new Date(nowMs).toISOString().replace(/\D/g, "").slice(0, 14);
  return `${schema.slice(0, 63 - stamp.length - 5)}_old_${stamp}`;
}
