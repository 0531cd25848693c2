import { hash } from "node:crypto";
import { readdirSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SILENT } from "@quorate/core/ports";
import { postgresClientEnvironment } from "@quorate/dev/servers";
import { memoryLogger } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { dumpPostgres } from "./backup/dump.ts";
import { loadPostgres } from "./backup/load.ts";
import { migrate, schemaState } from "./migrate.ts";
import { ADDITIONS_VERSION, BASE_VERSION, SCHEMA_VERSION, schemaAt } from "./migrations.ts";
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
  const files = readdirSync(new URL("../../../../sql/migrations", import.meta.url)).toSorted();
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

/** All that an operator can have said about the views and functions of two schemas. */
async function objectsOf(...schemas) {
  const text = `
    SELECT oid::regclass::text AS name, relowner::regrole::text AS owner, reloptions::text AS options,
      obj_description(oid) AS comment, COALESCE(relacl, acldefault('r', relowner))::text AS grants,
      (SELECT array_agg(concat(attname, attacl, col_description(attrelid, attnum)) ORDER BY attnum)
        FROM pg_attribute WHERE attrelid = pg_class.oid) AS columns
    FROM pg_class WHERE relkind = 'v' AND relnamespace = ANY ($1::regnamespace[])
    UNION ALL SELECT oid::regprocedure::text, proowner::regrole::text, prosecdef::text,
      obj_description(oid), COALESCE(proacl, acldefault('f', proowner))::text, NULL
    FROM pg_proc WHERE pronamespace = ($1::regnamespace[])[2] ORDER BY name`;
  return (await admin.query(text, [schemas])).rows;
}

/** Runs statements as a role, and gives the last one's rows. */
const as = async (role, schema, text) =>
  (await server.pool(schema).query(`SET LOCAL ROLE ${role}; ${text}`)).at(-1).rows;

test("an operator's views, functions, comments and column grants survive", async () => {
  await createReleased("kept");
  await server.pool("kept").query(`
    CREATE ROLE analyst; CREATE ROLE narrow; CREATE ROLE newcomer;
    CREATE SCHEMA "My Reports" AUTHORIZATION analyst;
    GRANT USAGE ON SCHEMA kept, "My Reports" TO analyst, narrow;
    GRANT SELECT ON tombstone, blockchain_submissions TO analyst WITH GRANT OPTION;
    GRANT SELECT (tx_id, value) ON blockchain_submissions TO narrow;
    ALTER VIEW blockchain_submissions SET (security_barrier);
    COMMENT ON VIEW blockchain_submissions IS 'it''s ours';
    COMMENT ON COLUMN blockchain_submissions.value IS 'cents';
    CREATE INDEX by_value ON tombstone (value);
    ALTER DEFAULT PRIVILEGES IN SCHEMA "My Reports" GRANT SELECT ON TABLES TO newcomer;
    SET LOCAL ROLE analyst; SET LOCAL search_path TO "My Reports", kept;
    CREATE VIEW paid (id, cents) WITH (security_barrier) AS SELECT tx_id, value FROM tombstone;
    CREATE FUNCTION above(least_cents numeric) RETURNS SETOF paid LANGUAGE sql SECURITY DEFINER
      AS 'SELECT * FROM "My Reports".paid WHERE cents > least_cents';
    CREATE FUNCTION sent() RETURNS SETOF blockchain_submissions LANGUAGE plpgsql
      AS 'BEGIN RETURN QUERY SELECT * FROM kept.blockchain_submissions; END';
    CREATE VIEW a_total AS SELECT sum(cents) AS total, (SELECT count(*) FROM paid) AS ids FROM above(0);
    REVOKE ALL ON FUNCTION above FROM PUBLIC; GRANT EXECUTE ON FUNCTION above TO narrow;
    COMMENT ON FUNCTION above IS 'large ones'; GRANT SELECT (total) ON a_total TO narrow`);
  const before = await objectsOf("kept", '"My Reports"');
  expect(await schemaState(server.pool("kept"))).not.toHaveProperty("obstacles");
  await run("kept");
  expect(await objectsOf("kept", '"My Reports"')).toEqual(before);
  expect(await as("narrow", "kept", 'SELECT total::int FROM "My Reports".a_total')).toEqual([
    { total: 7 },
  ]);
  expect(await as("narrow", "kept", "SELECT value FROM blockchain_submissions")).toEqual([]);
  expect(await as("analyst", "kept", 'SELECT * FROM "My Reports".sent()')).toEqual([]);
});

test("a role keeps its work: new tables get the grants of their older relatives", async () => {
  await createReleased("shared");
  await server.pool("shared").query(`
    CREATE ROLE saver LOGIN PASSWORD 'saver'; CREATE ROLE collector; CREATE ROLE outsider;
    GRANT USAGE ON SCHEMA shared TO saver, collector, outsider;
    GRANT SELECT ON ALL TABLES IN SCHEMA shared TO saver;
    GRANT SELECT ON ALL SEQUENCES IN SCHEMA shared TO saver;
    GRANT SELECT, DELETE, UPDATE (received_at, proof) ON vote_history TO collector;
    GRANT SELECT ON blockchain_submissions TO outsider`);
  await run("shared");
  const security = { user: { name: "saver", password: "saver" } };
  const where = { url, schema: "shared", security, env: await postgresClientEnvironment() };
  const { tables } = await dumpPostgres(where, (content) => Array.fromAsync(content));
  expect(tables).toContainEqual({ name: "absence", rows: 0 });
  await as("collector", "shared", "SELECT FROM frame_part FOR UPDATE; DELETE FROM frame_part");
  for (const table of ["absence", "frame_part", "frame_part_archive"])
    await expect(as("outsider", "shared", `TABLE ${table}`)).rejects.toThrow("permission denied");
});

test("a role that a policy limits gets no new table, whose rows the policy would not hide", async () => {
  await createReleased("limited");
  await server.pool("limited").query(`CREATE ROLE tenant; CREATE ROLE dumper BYPASSRLS;
    GRANT USAGE ON SCHEMA limited TO tenant, dumper;
    GRANT SELECT ON vote_history, node_reputation TO tenant, dumper;
    ALTER TABLE vote_history ENABLE ROW LEVEL SECURITY;
    CREATE POLICY own ON vote_history USING (node_id = current_user)`);
  await run("limited");
  await expect(as("tenant", "limited", "TABLE frame_part")).rejects.toThrow("permission denied");
  expect(await as("tenant", "limited", "TABLE absence")).toEqual([]);
  expect(await as("dumper", "limited", "TABLE frame_part")).toEqual([]);
});

test("all that can't be kept is named at once, before anything changes", async () => {
  const pool = server.pool("blocked");
  await pool.query(`CREATE ROLE keeper LOGIN PASSWORD 'keeper'; CREATE ROLE stranger;
    CREATE SCHEMA blocked AUTHORIZATION keeper; SET LOCAL ROLE keeper;
    ${schemaAt(BASE_VERSION).text}; INSERT INTO schema_version VALUES (${BASE_VERSION});
    CREATE VIEW own AS SELECT value FROM vote_history;
    CREATE MATERIALIZED VIEW stored AS SELECT * FROM own;
    CREATE POLICY small ON tombstone USING (value < 9);
    CREATE TABLE copies (old_row submission);
    CREATE FUNCTION value_of() RETURNS TABLE (v u64) LANGUAGE plpgsql
      AS 'BEGIN RETURN QUERY SELECT s.value FROM blockchain_submissions s; END';
    CREATE FUNCTION nonces() RETURNS SETOF u64 LANGUAGE plpgsql
      AS 'BEGIN RETURN QUERY SELECT nonce FROM submission; END';
    RESET ROLE; CREATE VIEW theirs AS TABLE blockchain_submissions; ALTER VIEW theirs OWNER TO stranger`);
  const security = { user: { name: "keeper", password: "keeper" } };
  const { obstacles } = await schemaState(server.pool("blocked", { security }));
  expect(obstacles.map((text) => text.split(/ (?:depends|must|seems) /)[0]).toSorted()).toEqual([
    "function blocked.value_of()",
    "materialized view blocked.stored",
    "policy small on blocked.tombstone",
    "table blocked.copies",
    "view blocked.theirs",
  ]);
  const before = await shapeOf("blocked");
  await expect(run("blocked", { security })).rejects.toThrow(obstacles.join("; and "));
  expect(await shapeOf("blocked")).toEqual(before);
  await pool.query(`DROP FUNCTION value_of; DROP MATERIALIZED VIEW stored; DROP TABLE copies;
    DROP POLICY small ON tombstone; DROP VIEW theirs`);
  await run("blocked", { security });
  expect(await as("keeper", "blocked", "TABLE own")).toEqual([]);
});

test("a schema of 0.2.0 gets its additions from the owner, and keeps its version", async () => {
  const pool = server.pool("added");
  await pool.query(`CREATE SCHEMA added; ${schemaAt(7).text}; INSERT INTO schema_version VALUES (7);
    CREATE ROLE worker LOGIN PASSWORD 'worker'; GRANT USAGE ON SCHEMA added TO worker;
    GRANT SELECT (version) ON schema_version TO worker; CREATE VIEW report AS TABLE frame_part;
    CREATE PUBLICATION added FOR TABLE ${schemaAt(7).tables.join(", ")}`);
  const logger = memoryLogger();
  await run("added", { security: { user: { name: "worker", password: "worker" } }, logger });
  expect(JSON.stringify(logger.records)).toContain("start a submitter once as the owner");
  await expect(pool.query("DELETE FROM frame_part")).rejects.toThrow("replica identity");

  await run("added");
  await pool.query("DELETE FROM frame_part");
  const unidentified = await pool.query(`SELECT relname FROM pg_class
    WHERE relnamespace = 'added'::regnamespace AND relkind = 'r' AND relreplident <> 'f'
      AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = pg_class.oid AND indisprimary)`);
  expect(unidentified.rows).toEqual([]);
  const { rows } = await pool.query(
    "SELECT version, vote_proof('a', 'b'), (SELECT count(*)::int FROM report) FROM schema_version",
  );
  expect(rows).toEqual([{ version: 7, vote_proof: null, count: 0 }]);
});

test("a schema gets the additions after its mark, and keeps those of a newer release", async () => {
  const pool = server.pool("marked");
  const read = async () => {
    const mark = "col_description('schema_version'::regclass, 1) AS mark";
    return (await pool.query(`SELECT ${mark}, vote_proof('a', 'b') AS proof`)).rows[0];
  };
  const startWith = async (version) => {
    await pool.query(`COMMENT ON COLUMN schema_version.version IS 'additions ${version}';
      CREATE OR REPLACE FUNCTION vote_proof(tx_id text, node_id text) RETURNS jsonb
        LANGUAGE sql AS 'SELECT to_jsonb(7)'`);
    await run("marked");
    return await read();
  };
  const current = { mark: `additions ${ADDITIONS_VERSION}`, proof: null };
  await run("marked");
  expect(await read()).toEqual(current);
  expect(await startWith(0)).toEqual(current);
  expect(await startWith(99)).toEqual({ mark: "additions 99", proof: 7 });
});

test("the additions keep a replica identity that the operator has chosen", async () => {
  const pool = server.pool("chosen");
  await pool.query(`CREATE SCHEMA chosen; ${schemaAt(7).text}; INSERT INTO schema_version VALUES (7);
    CREATE UNIQUE INDEX own ON frame_part (signature, revision);
    ALTER TABLE frame_part REPLICA IDENTITY USING INDEX own;
    ALTER TABLE frame_part_archive ADD PRIMARY KEY (signature, revision);
    CREATE PUBLICATION chosen
      FOR TABLE frame_part (signature, revision), frame_part_archive (signature, revision)`);
  await run("chosen");
  await pool.query("DELETE FROM frame_part; DELETE FROM frame_part_archive");
  expect((await pool.query("SELECT vote_proof('a', 'b')")).rows).toEqual([{ vote_proof: null }]);
});
