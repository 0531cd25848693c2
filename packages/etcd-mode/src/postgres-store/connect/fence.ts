import { StoreError } from "@quorate/core/ports";
import type { ClientBase } from "pg";

// During a failover, an operator "fences" the old primary by setting
// `default_transaction_read_only`. This module respects that setting, because a write to the old
// primary would be lost.

/**
 * Whether this session is read-only. That reflects the server's configuration, even after a reload,
 * and the settings that applied when the session began.
 */
const IS_READ_ONLY = "pg_catalog.current_setting('transaction_read_only')::boolean";

/**
 * Makes this session read-only if a new session would be. ALTER DATABASE and ALTER ROLE affect only
 * new sessions, and a busy pool keeps its old ones, so this looks up those settings in PostgreSQL's
 * order of precedence.
 */
const ADOPT_FENCE = `
  SELECT pg_catalog.set_config('default_transaction_read_only', 'on', false)::boolean
  FROM (
    SELECT pg_catalog.split_part(entry, '=', 2) AS setting
    FROM pg_catalog.pg_db_role_setting, pg_catalog.unnest(setconfig) AS entry
    WHERE entry LIKE 'default_transaction_read_only=%'
      AND (setdatabase = 0 OR setdatabase =
        (SELECT oid FROM pg_catalog.pg_database WHERE datname = pg_catalog.current_database()))
      AND (setrole = 0 OR setrole = pg_catalog.quote_ident(session_user)::regrole)
    ORDER BY setrole DESC, setdatabase DESC LIMIT 1
  ) AS strongest
  WHERE setting::boolean`;

const FENCED = "it is set read-only (default_transaction_read_only), so nothing is written to it";

interface FenceOptions {
  /** Without the catalog, only new sessions notice that a role or database is fenced. */
  readonly mayReadCatalog: boolean;
  /**
   * Whether to prepare the check, which runs before every call and costs far more to plan than to
   * run. A pooler's session may outlive this connection, and keep the statement's name.
   */
  readonly isPrepared: boolean;
}

/**
 * Rejects if an operator has made the server read-only (fenced it). The session is then read-only
 * too, so the caller may pipeline a write behind this check, and the server will refuse it.
 * @throws StoreError UNAVAILABLE, because the fence may be lifted or another server may take over
 */
export async function refuseIfFenced(client: ClientBase, options: FenceOptions): Promise<void> {
  const { mayReadCatalog, isPrepared } = options;
  const fenced = mayReadCatalog ? `${IS_READ_ONLY} OR (${ADOPT_FENCE})` : IS_READ_ONLY;
  const query = { text: `SELECT ${fenced} AS fenced`, ...(isPrepared && { name: "fence" }) };
  const { rows } = await client.query<{ fenced: boolean | null }>(query);
  if (rows[0]?.fenced !== true) return;
  const how = { retryable: true, server: "postgres", diagnosis: "postgres-read-only" } as const;
  throw new StoreError("UNAVAILABLE", FENCED, how);
}
