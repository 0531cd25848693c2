import { DATA_VERSIONS, RULES_VERSION } from "@quorate/core";
import type { Clock, Logger, MetricsFactory } from "@quorate/core/ports";
import {
  keepingEtcdSize,
  rotatingSecurityOf,
  type SubmitterSettings,
} from "@quorate/platform/settings";
import { createEtcdTallyStore } from "../etcd-store/etcd-tally-store.ts";
import { CONNECTIONS_SPARED } from "../postgres-store/connect/pool-size.ts";
import { SCHEMA_VERSION } from "../postgres-store/migrations.ts";
import { createPool } from "../postgres-store/pool.ts";
import { schemaOf } from "../postgres-store/schema-name.ts";

/** One thread's share of the process's connections to PostgreSQL. */
export interface PoolShare {
  readonly thread: "main" | "history";
  readonly connections: number;
}

export interface StoreDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: MetricsFactory;
}

export interface Stores {
  readonly store: ReturnType<typeof createEtcdTallyStore>;
  readonly pool: ReturnType<typeof createPool>;
  /** PostgreSQL's server and schema, for the migration. */
  readonly postgres: Omit<Parameters<typeof createPool>[0], "logger">;
  readonly schema: string;
}

/** The size of the process's pool, or the sum of its threads' pools. */
export const connectionsOf = ({ postgres }: SubmitterSettings): number =>
  postgres.connectionsMax ?? 10;

/** Builds one thread's clients of etcd and PostgreSQL. They connect lazily. */
export function composeStores(
  settings: SubmitterSettings,
  share: PoolShare,
  shared: StoreDependencies,
): Stores {
  const { clusterId } = settings;
  const { logger } = shared;
  const { storedSize, storeSize } = keepingEtcdSize(settings);
  const store = createEtcdTallyStore(
    {
      ...settings.etcd,
      security: rotatingSecurityOf(settings.etcd, logger),
      clusterId,
      storedSize,
      // The file of etcd's size has one writer.
      storeSize: share.thread === "main" ? storeSize : undefined,
      formats: { data: DATA_VERSIONS.newest, rules: RULES_VERSION, schema: SCHEMA_VERSION },
    },
    shared,
  );
  const schema = settings.postgres.schema ?? schemaOf(clusterId);
  const postgres = {
    url: settings.postgres.url,
    security: rotatingSecurityOf(settings.postgres, logger),
    overrideReadOnly: settings.postgres.overrideReadOnly,
  };
  const pool = createPool({
    ...postgres,
    schema,
    applicationName: "quorate-submitter",
    connectionsMax: share.connections,
    // Under a connection limit, also leave room for the other thread, whose pool may grow at any time.
    connectionsSpared: CONNECTIONS_SPARED + connectionsOf(settings) - share.connections,
    logger,
  });
  return { store, pool, postgres, schema };
}
