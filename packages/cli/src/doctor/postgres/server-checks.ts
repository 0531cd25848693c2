import { remedyFor } from "@quorate/api/internal";
import { CONNECTIONS_SPARED, type ServerFindings } from "@quorate/etcd-mode/postgres-store";
import { check, type DoctorCheck } from "../check.ts";

/**
 * Checks what can stall a PostgreSQL server that answers. Empty if all is well.
 * @param findings null if the server could not be asked, which the check `postgres` reports
 * @param unused the parameters of the URL that have no effect
 */
export function checkPostgresServer(
  findings: ServerFindings | null,
  unused: readonly string[],
): readonly DoctorCheck[] {
  const checks: DoctorCheck[] = [];
  const warn = (name: string, detail: string, advice: string | undefined): void =>
    void checks.push(check(name, "warn", detail, advice));
  if (unused.length > 0)
    warn("postgres url", unused.join("; "), "see docs/operate/etcd.md#the-url-of-postgresql");
  if (findings === null) return checks;

  const { waitingCommits, absentReplica, locks, connectionLimit: limit } = findings;
  const remedy = remedyFor("postgres-replica");
  if (waitingCommits !== null)
    checks.push(check("postgres commits", "fail", waitingCommits, remedy));
  else if (absentReplica !== null)
    warn(
      "postgres commits",
      `synchronous_standby_names is '${absentReplica}', but no replica is connected, so the next commit will wait`,
      remedy,
    );
  // Commits that wait keep their locks, and ending them would give up the replica's guarantee.
  if (locks !== null && waitingCommits === null)
    warn(
      "postgres locks",
      locks,
      "let a migration or a restore finish; end a session that stays idle with: SELECT pg_terminate_backend(PID)",
    );
  if (limit !== null && limit.maximum - limit.used < CONNECTIONS_SPARED)
    warn(
      "postgres connections",
      `${limit.subject} may have ${limit.maximum} connections and ${limit.used} are in use, but doctor and backup need ${CONNECTIONS_SPARED} more`,
      "raise its CONNECTION LIMIT, or end other sessions",
    );
  return checks;
}
