import type { AbortOptions } from "@quorate/core/ports";
import type { Pool } from "pg";
import { type TaskParameters, withConnection } from "../connect/one-connection.ts";
import { numberOf } from "../row.ts";
import { Database } from "../session.ts";
import { lasting } from "../store-error.ts";

export interface BackupMade {
  /**
   * The age of the backup's PostgreSQL dump, in ms. It is relative, so that the server's own clock
   * dates the backup.
   */
  readonly takenAgoMs: number;
  readonly tool: string;
  readonly directory: string;
  readonly bytes: number;
}

const DIRECTORY_LENGTH_MAX = 4_096;

const RECORD = `
  INSERT INTO backup_made (taken_at, tool, directory, bytes)
  VALUES (now() - make_interval(secs => $1), $2, $3, $4)`;

const LAST = `SELECT COALESCE(extract(epoch FROM max(taken_at)), 0)::float8 AS at FROM backup_made`;

/**
 * Records a finished backup, for the submitters' metrics. Calling it again only adds a duplicate
 * row.
 * @throws StoreError REFUSED if the role may not write the table
 */
export async function recordBackup(
  where: TaskParameters,
  { takenAgoMs, tool, directory, bytes }: BackupMade,
): Promise<void> {
  const values = [takenAgoMs / 1_000, tool, directory.slice(0, DIRECTORY_LENGTH_MAX), bytes];
  await withConnection(where, (session) => session.query("recording the backup", RECORD, values));
}

/**
 * When the newest backup was taken, in seconds since the Unix epoch by the server's clock; 0 when none ever was.
 * @throws StoreError
 */
export async function lastBackupSeconds(pool: Pool, options: AbortOptions = {}): Promise<number> {
  const [row = {}] = await new Database(pool).rows(options, "reading the last backup", LAST);
  const seconds = numberOf(row, "at");
  if (Number.isFinite(seconds)) return seconds;
  throw lasting("CORRUPT", "a backup's time is not readable");
}
