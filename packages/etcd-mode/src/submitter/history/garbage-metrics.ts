import { type MetricsFactory, oneLabel } from "@quorate/core/ports";

/** The kinds of data that a collector removes, as values of a metric label. */
const GARBAGE_KINDS = [
  "votes",
  "records",
  "submissions",
  "vote_history",
  "early_votes",
  "early_records",
  "lone",
  "results",
] as const;

export function garbageMetrics(factory: MetricsFactory) {
  return {
    lastSuccess: factory.gauge({
      name: "gc_last_success_timestamp_seconds",
      help: "When garbage collection last succeeded in this process, or 0 if it never has. Take the maximum over all submitters.",
    }),
    runs: factory.counter({
      name: "gc_runs_total",
      help: "Garbage collection runs, by outcome.",
      ...oneLabel("outcome", ["done", "failed", "skipped"]),
    }),
    duration: factory.histogram({
      name: "gc_duration_seconds",
      help: "How long garbage collection runs took.",
      buckets: [0.1, 0.5, 1, 5, 10, 30, 60, 300, 1_800],
    }),
    kept: factory.gauge({
      name: "gc_kept",
      help: "Transactions that the last collection left for the next, because history lacked their latest change.",
    }),
    purged: factory.counter({
      name: "gc_purged_total",
      help: "Items that garbage collection removed: transactions' votes and records in etcd (some early, because etcd was full), ids with too few votes, results removed from etcd altogether, submissions moved to the archive, and votes in history.",
      ...oneLabel("kind", GARBAGE_KINDS),
    }),
    activeTransactions: factory.gauge({
      name: "etcd_active_transactions",
      help: "Transactions that have a status in etcd. From 10,000 on it is PostgreSQL's estimate.",
    }),
    dbSize: factory.gauge({
      name: "etcd_db_size_bytes",
      help: "Size of etcd's database file, of the largest member. Writes are refused when it reaches the quota.",
    }),
    dbSizeInUse: factory.gauge({
      name: "etcd_db_size_in_use_bytes",
      help: "The part of etcd's database file that is in use, of the largest member.",
    }),
    quota: factory.gauge({
      name: "etcd_quota_bytes",
      help: "etcd's storage quota as configured here; 0 when it is not.",
    }),
    alarms: factory.gauge({
      name: "etcd_alarms",
      help: "Alarms that etcd has raised, such as NOSPACE.",
    }),
    activeSubmissions: factory.gauge({
      name: "postgres_active_submissions",
      help: "Submissions in PostgreSQL that are not archived.",
    }),
    archivedSubmissions: factory.gauge({
      name: "postgres_archived_submissions",
      help: "Submissions in PostgreSQL's archive.",
    }),
  };
}
