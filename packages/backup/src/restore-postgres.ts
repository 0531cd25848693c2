import { resolve } from "node:path";

import type { ClusterId } from "@quorate/core";
import type { AbortOptions, Clock, ServerSecurity } from "@quorate/ports";
import { loadPostgres, schemaOf } from "@quorate/store-postgres";
import { BackupError } from "./errors.ts";
import type { Manifest } from "./manifest.ts";
import { verifyBackup } from "./verify-backup.ts";

export interface RestorePostgresParameters extends AbortOptions {
  readonly directory: string;
  readonly url: string;
  readonly security?: ServerSecurity | undefined;
  /** The environment of pg_restore and psql. Its PATH finds them. */
  readonly env: NodeJS.ProcessEnv;
  /** Default: the schema of the backup's cluster. */
  readonly schema?: string | undefined;
  /** The cluster that is meant; a backup of another one is refused. */
  readonly clusterId?: ClusterId | undefined;
  /** Whether a schema that is there may be put aside under another name. */
  readonly replace?: boolean;
}

export interface RestoreReport {
  readonly schema: string;
  readonly rows: number;
  /** The schema that was there before, under its new name. */
  readonly keptAs: string | null;
}

/** A backup that is good and of the cluster that is meant. @throws BackupError NOT_GOOD, WRONG_CLUSTER */
export async function goodBackup(
  directory: string,
  clusterId: ClusterId | undefined,
  options: AbortOptions = {},
): Promise<Manifest> {
  const { manifest, problems } = await verifyBackup(directory, options);
  if (manifest === null || problems.length > 0)
    throw new BackupError("NOT_GOOD", `the backup is not good, and nothing was changed`, {
      problems,
    });
  if (clusterId !== undefined && clusterId !== manifest.clusterId)
    throw new BackupError(
      "WRONG_CLUSTER",
      `the backup is of the cluster ${manifest.clusterId}, not of ${clusterId}; nothing was changed`,
    );
  return manifest;
}

/**
 * Makes the database's schema anew out of a backup. Nothing is changed before all of the backup
 * was verified. The submitter finds in the contract what was sent since then.
 * @throws BackupError, StoreError
 */
export async function restorePostgres(
  parameters: RestorePostgresParameters,
  { clock }: { readonly clock: Clock },
): Promise<RestoreReport> {
  const { directory, url, security, env, signal } = parameters;
  const manifest = await goodBackup(directory, parameters.clusterId, { signal });
  const { postgres, clusterId, createdAt } = manifest;
  const schema = parameters.schema ?? schemaOf(clusterId);
  const keptAs = await loadPostgres({
    url,
    security,
    schema,
    env,
    archive: resolve(directory, postgres.file),
    facts: postgres,
    reason: `restored from the backup of ${createdAt}`,
    keepAs: parameters.replace === true ? asideName(schema, clock.nowMs()) : null,
    signal,
  });
  const rows = postgres.tables.reduce((sum, table) => sum + table.rows, 0);
  return { schema, rows, keptAs };
}

/** PostgreSQL cuts names at 63 bytes in silence. */
function asideName(schema: string, nowMs: number): string {
  const stamp = new Date(nowMs).toISOString().replace(/\D/g, "").slice(0, 14);
  return `${schema.slice(0, 63 - stamp.length - 5)}_old_${stamp}`;
}
