import { hash } from "node:crypto";
import { readdirSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { postgresClientEnvironment } from "@quorate/devkit";
import { SILENT } from "@quorate/ports";
import { memoryLogger } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { dumpPostgres } from "./backup/dump.ts";
import { loadPostgres } from "./backup/load.ts";
import { migrate, schemaState } from "./migrate.ts";
import { BASE_VERSION, SCHEMA_VERSION, schemaAt } from "./migrations.ts";
import { usePostgres } from "./testing/database.ts";

const server = await usePostgres();
const { url, admin } = server;

const run = (schema, more = {}) => migrate({ url, schema, logger: SILENT, ...more });

/** The schema of release 0.1.0, with one result. */
async function createReleased(schema) {
  await server.pool(schema).query(`CREATE SCHEMA ${schema}; ${schemaAt(BASE_VERSION).text};
    INSERT INTO schema_version VALUES (${BASE_VERSION});
    INSERT INTO tombstone (tx_id, value) VALUES ('paid', 7)`);
}

/** The columns of every table, view and index. */
async function shapeOf(schema) {
  const text = `SELECT relname || '.' || attname AS name FROM pg_class
    JOIN pg_attribute ON attrelid = pg_class.oid AND attnum > 0
    WHERE relnamespace = $1::regnamespace ORDER BY 1`;
  return (await admin.query(text, [schema])).rows;
}

async function expectMigrated(schema) {
  const pool = server.pool(schema);
  expect(await schemaState(pool)).toEqual({ kind: "current" });
  expect(await shapeOf(schema)).toEqual(await shapeOf((await server.world()).schema));
  const { rows } = await pool.query("SELECT tx_id, value FROM tombstone");
  expect(rows).toEqual([{ tx_id: "paid", value: 7n }]);
}

test("released SQL keeps its statements, and each file of sql/migrations is the next version", () => {
  const statements = schemaAt(BASE_VERSION).text.replaceAll(/^ *--.*\n/gm, "");
  expect(hash("sha256", statements)).toBe(
    "7ade2df5c08560338f8cb4fa3d885aa9d809e960432800071b9440f0b500838e",
  );
  const files = readdirSync(new URL("../../../sql/migrations", import.meta.url)).toSorted();
  const numbers = files.map((file) => Number.parseInt(file, 10));
  expect(numbers).toEqual(files.map((_, i) => BASE_VERSION + 1 + i));
  expect(numbers.at(-1)).toBe(SCHEMA_VERSION);
});

test("submitters that start together migrate once", async () => {
  await createReleased("together");
  let migrations = 0;
  const beforeMigrating = async () => void migrations++;
  await Promise.all([1, 2, 3].map(() => run("together", { beforeMigrating })));
  expect(migrations).toBe(1);
  await expectMigrated("together");
});

test("nothing is migrated while an older submitter runs, or by a user who is not the owner", async () => {
  await createReleased("held");
  const beforeMigrating = () => Promise.reject(new Error("an older one runs"));
  await expect(run("held", { beforeMigrating })).rejects.toThrow("an older one runs");
  await admin.query(`CREATE ROLE guest LOGIN PASSWORD 'guest';
    GRANT USAGE ON SCHEMA held TO guest; GRANT SELECT ON held.schema_version TO guest`);
  const security = { user: { name: "guest", password: "guest" } };
  await expect(run("held", { security })).rejects.toThrow("needs the owner of its tables");
  expect(await schemaState(server.pool("held"))).toMatchObject({ version: BASE_VERSION });
});

test("a migration that is killed at its last statement finishes at the next start", async () => {
  await createReleased("killed");
  const before = await shapeOf("killed");
  const blocker = await admin.connect();
  onTestFinished(() => blocker.release());
  await blocker.query("BEGIN; SELECT FROM killed.schema_version FOR UPDATE");
  const ended = run("killed").catch((error) => error);
  const kill = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
    WHERE datname = current_database() AND wait_event = 'transactionid'`;
  await expect.poll(async () => (await admin.query(kill)).rowCount).toBe(1);
  expect(await ended).toMatchObject({ retryable: true });
  await blocker.query("ROLLBACK");
  expect(await shapeOf("killed")).toEqual(before);
  await run("killed");
  await expectMigrated("killed");
});

test("an older schema is backed up as it is, and migrated when it is restored", async () => {
  await createReleased("dumped");
  const folder = await mkdtemp(join(tmpdir(), "quorate-migrations-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const archive = join(folder, "dump");
  const where = { url, schema: "dumped", env: await postgresClientEnvironment() };
  const facts = await dumpPostgres(where, (content) => writeFile(archive, content));
  expect(facts.schemaVersion).toBe(BASE_VERSION);
  await loadPostgres({
    ...where,
    schema: "restored",
    archive,
    facts,
    reason: "test",
    keepAs: null,
  });
  await expectMigrated("restored");
});

test("what an administrator migrates stays with the owner of the tables", async () => {
  await server.pool("owned").query(`CREATE ROLE "The Owner";
    CREATE SCHEMA owned AUTHORIZATION "The Owner"; SET LOCAL ROLE "The Owner";
    ${schemaAt(BASE_VERSION).text}; INSERT INTO schema_version VALUES (${BASE_VERSION})`);
  await run("owned");
  const { rows } = await admin.query(`
    SELECT pg_get_userbyid(relowner) AS owner FROM pg_class WHERE relnamespace = 'owned'::regnamespace
    UNION SELECT pg_get_userbyid(proowner) FROM pg_proc WHERE pronamespace = 'owned'::regnamespace`);
  expect(rows).toEqual([{ owner: "The Owner" }]);
});

test("a migration names the dump that it waits for, and finishes after it", async () => {
  await createReleased("busy");
  const dump = await admin.connect();
  onTestFinished(() => dump.release(true));
  await dump.query(`BEGIN; SET LOCAL application_name = 'pg_dump';
    SET LOCAL idle_in_transaction_session_timeout = 0;
    LOCK busy.certificate IN ACCESS SHARE MODE`);
  const logger = memoryLogger();
  const migrated = run("busy", { logger });
  await expect.poll(() => JSON.stringify(logger.records)).toContain(`${dump.processID} (pg_dump)`);
  await dump.query("ROLLBACK");
  await migrated;
  await expectMigrated("busy");
});

test("values are widened without a rewrite, and the views keep their readers", async () => {
  await createReleased("widened");
  const rowsOf = async (text) => (await admin.query(text)).rows;
  const columns = `FROM pg_class JOIN pg_attribute ON attrelid = pg_class.oid AND attname = 'value'
    WHERE relnamespace = 'widened'::regnamespace`;
  const state = `SELECT relname, relfilenode, relacl::text, pg_get_viewdef(oid) ${columns} ORDER BY 1`;
  await admin.query(
    `CREATE ROLE "a reader"; GRANT SELECT ON ALL TABLES IN SCHEMA widened TO "a reader"`,
  );
  const before = await rowsOf(state);
  await run("widened");
  expect(await rowsOf(state)).toEqual(before);
  expect(await rowsOf(`SELECT DISTINCT atttypid::regtype::text AS type ${columns}`)).toEqual([
    { type: "widened.u256" },
  ]);
});

test.for(["blockchain_submissions", "vote_history"])(
  "an operator's view of %s is named, and never dropped",
  async (source) => {
    await createReleased(source);
    await admin.query(`CREATE VIEW ${source}.report AS SELECT value FROM ${source}.${source}`);
    await expect(run(source)).rejects.toThrow(/view report depends .* Drop that object/);
    await admin.query(`DROP VIEW ${source}.report`);
    await run(source);
    await expectMigrated(source);
  },
);
