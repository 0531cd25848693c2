import type { MetricsFactory } from "@quorate/ports";
import type { Pool } from "pg";

/** What the pool says of itself at each scrape. */
export function postgresMetrics(factory: MetricsFactory, pool: Pick<Pool, "waitingCount">): void {
  factory.gauge({
    name: "postgres_pool_waiting",
    help: "Callers in this process that wait for a connection.",
    collect: () => pool.waitingCount,
  });
}
