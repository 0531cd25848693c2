import type { MetricsFactory } from "@quorate/core/ports";
import type { Pool } from "pg";

/** Registers gauges for the connection pool, which are read at each scrape. */
export function postgresMetrics(
  factory: MetricsFactory,
  pool: Pick<Pool, "waitingCount"> & Partial<Pick<Pool, "totalCount" | "idleCount">>,
): void {
  factory.gauge({
    name: "postgres_pool_connections",
    help: "Open connections of this process to PostgreSQL.",
    collect: () => pool.totalCount ?? Number.NaN,
  });
  factory.gauge({
    name: "postgres_pool_idle_connections",
    help: "Idle connections of this process to PostgreSQL.",
    collect: () => pool.idleCount ?? Number.NaN,
  });
  factory.gauge({
    name: "postgres_pool_waiting",
    help: "Callers in this process that wait for a connection.",
    collect: () => pool.waitingCount,
  });
}
