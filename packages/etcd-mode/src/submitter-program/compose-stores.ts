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

type Thread = "main" | "history";

/** The history thread's share of the connections to PostgreSQL. */
const HISTORY_SHARE = 0.4;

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

/** The sizes of the threads' pools. Each thread needs at least one connection. */
function connectionsOf({ postgres }: SubmitterSettings): Record<Thread, number> {
  const all = postgres.connectionsMax ?? 10;
  const history = Math.max(1, Math.floor(HISTORY_SHARE * all));
  return { main: Math.max(1, all - history), history };
}

/** Builds one thread's clients of etcd and PostgreSQL. They connect lazily. */
export function composeStores(
  settings: SubmitterSettings,
  thread: Thread,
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
      storeSize: thread === "main" ? storeSize : undefined,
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
  const connections = connectionsOf(settings);
  const pool = createPool({
    ...postgres,
    schema,
    applicationName: "quorate-submitter",
    connectionsMax: connections[thread],
    // Under a connection limit, also leave room for the other thread, whose pool may grow at any time.
    connectionsSpared: CONNECTIONS_SPARED + connections[thread === "main" ? "history" : "main"],
    logger,
  });
  return { store, pool, postgres, schema };
}
