/** The rule file with the pre-charter release's alerts. They borrow the runbooks of today's. */
export const PRECHARTER_RULES = "precharter.yml";

/** Operators' own dashboards and rules use these metrics, so they need no panel here. */
export const PRECHARTER_METRICS: readonly string[] = [
  "bans_struck_total",
  "etcd_db_size_in_use_bytes",
  "gc_duration_seconds",
  "gc_kept",
  "gossip_connections",
  "postgres_pool_connections",
  "postgres_pool_idle_connections",
  "quorum_trustees_reachable",
  "trustee_missed_votes_total",
];
