import { postgresClientEnvironment, startEtcd, startPostgres } from "@quorate/dev/servers";
import { memoryLogger, realClock } from "@quorate/testkit";
import { Etcd3 } from "etcd3";
import { ALL_IDS } from "../../scenarios/lib/release/history.ts";
import { jsonOf, readTally } from "./file-readers.ts";
import type { Reader } from "./fixtures.ts";
import { BATCH_IDS } from "./later-readers.ts";

const dependencies = { clock: realClock, logger: memoryLogger() };

/** The formats that need a real server. */
export const SERVER_READERS: Readonly<Record<string, Reader>> = {
  "etcd's keys": async ({ load }, path) => {
    const { createEtcdTallyStore } = await load("etcd-mode/src/etcd-store/index.ts");
    await using started = new AsyncDisposableStack();
    const etcd = await startEtcd({ dataDir: path("server"), members: 1 });
    started.defer(() => etcd.stop());
    const hosts = [...etcd.endpoints];
    const client = started.adopt(new Etcd3({ hosts }), (opened) => opened.close());
    const keys = jsonOf(path("etcd/keys.json"));
    for (const { key, value } of keys) await client.put(key).value(value);

    const { clusterId } = jsonOf(path("etcd/trustee-1/node.json"));
    const timeouts = { requestTimeoutMs: 20_000, dialTimeoutMs: 20_000 };
    const store = createEtcdTallyStore({ hosts, clusterId, ...timeouts }, dependencies);
    started.defer(() => store.stop());
    await store.start();
    const hasLaterKeys = keys.some(({ key }) => key.endsWith("/retired_through"));
    return {
      ...(hasLaterKeys && (await readLaterKeys(store, client))),
      ...(await readTally(store)),
      receipts: await store.readReceipts(100),
      batches: await store.asked(),
      ledgerRequest: await store.readRequest(),
    };
  },

  "PostgreSQL's rows, from a backup": async ({ load }, path) => {
    const { restorePostgres } = await load("etcd-mode/src/backup/index.ts");
    const stores = await load("etcd-mode/src/postgres-store/index.ts");
    await using started = new AsyncDisposableStack();
    const postgres = await startPostgres({ dataDir: path("server") });
    started.defer(() => postgres.stop());
    const { url } = postgres;
    const backup = { directory: path("etcd/backup"), url, env: await postgresClientEnvironment() };
    const { schema } = await restorePostgres(backup, dependencies);
    const pool = stores.createPool({ url, schema, ...dependencies });
    started.defer(() => pool.end());

    const store = stores.createSubmissionStore(pool);
    const submissions = [];
    for (const txId of ALL_IDS)
      submissions.push([await store.detail(txId), await store.certificateOf(txId)]);
    const tables = new Map();
    for (const { name } of jsonOf(path("etcd/backup/manifest.json")).postgres.tables)
      tables.set(name, await readTable(pool, name));
    return {
      submissions,
      counts: await store.counts(),
      reputations: await stores.createAuditLog(pool).reputations(),
      ledger: await stores.createLedgerDatabase(pool).head(),
      tables,
      ...(await readObjects(pool)),
    };
  },
};

/** What came with data version 3. A request for aborts lasts only a moment, so it is made here. */
async function readLaterKeys(store, client: Etcd3) {
  await store.requestAborts("trustee-1", BATCH_IDS);
  const keys = Object.entries(await client.getAll().strings());
  const { transactions } = await store.listOpen({ after: null, limit: 100 });
  return {
    sharingProofs: (await readTally(store, BATCH_IDS)).snapshots,
    open: transactions.map(({ txId }) => txId),
    retiredThrough: await store.readRetiredThrough(),
    sentRequests: keys.filter(([, value]) => value.startsWith("quorate-abort-request/")),
    takenRequests: await store.takeAbortRequests(),
  };
}

/** What operators' queries name besides the tables: each view's columns, and each function's result. */
async function readObjects(pool) {
  const mapOf = async (query: string) => {
    const { rows } = await pool.query(query);
    return new Map(rows.map(({ name, type }) => [name, type]));
  };
  return {
    viewColumns: await mapOf(`SELECT table_name || '.' || column_name AS name, data_type AS type
      FROM information_schema.views JOIN information_schema.columns USING (table_schema, table_name)
      WHERE table_schema = current_schema`),
    functions:
      await mapOf(`SELECT format('%s(%s)', proname, pg_get_function_arguments(oid)) AS name,
      pg_get_function_result(oid) AS type
      FROM pg_proc WHERE pronamespace = current_schema::regnamespace AND prorettype <> 'trigger'::regtype`),
  };
}

/** A restore or a migration writes to these. */
const REWRITTEN = ["schema_version", "operator_log"];

/** Operators query the tables themselves, so the columns of an empty one count too. */
async function readTable(pool, table: string) {
  const { fields, rows } = await pool.query(
    `SELECT * FROM ${table} t ORDER BY t::text COLLATE "C"`,
  );
  const columns = new Map(fields.map(({ name }) => [name, true]));
  return REWRITTEN.includes(table) ? { columns } : { columns, rows };
}
