import { execFile } from "node:child_process";
import { mkdir, mkdtemp, readFile, rm, stat, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { SILENT } from "@quorate/core/ports";
import { postgresClientEnvironment } from "@quorate/dev/servers";
import { afterAll, expect, test } from "vitest";
import { createAuditLog } from "../audit-log.ts";
import { migrate } from "../migrate.ts";
import { createPool } from "../pool.ts";
import { createRetentionStore } from "../retention-store.ts";
import type { Row } from "../row.ts";
import { corePath } from "../testing/core-path.ts";
import { usePostgres } from "../testing/database.ts";
import { recordBackup } from "./backup-log.ts";
import { dumpPostgres } from "./dump.ts";
import { type LoadParameters, loadPostgres } from "./load.ts";

const REASON = "restored from the backup of a test";
const BEFORE = { epoch: 3n, frozen: false, lineage: "before" };
const RESTORED = { epoch: 1_000_003n, frozen: false, lineage: REASON };
const env = await postgresClientEnvironment();
const server = await usePostgres();
const { admin, proxy } = server;
const directory = await mkdtemp(join(tmpdir(), "quorate-load-"));
afterAll(() => rm(directory, { recursive: true }));

const count = async (from: string) => (await admin.query(`SELECT FROM ${from}`)).rowCount;
const into = (file: string) => (content: AsyncIterable<Uint8Array>) =>
  writeFile(file, content).then(() => ({}));

/** Dumps a new schema with a sender of epoch 3 and a position. @returns what restores it in its own place */
async function backedUp(meanwhile?: (schema: string) => Promise<unknown>): Promise<LoadParameters> {
  const { schema, pool } = await server.world();
  await pool.query(
    `INSERT INTO sender (chain_id, address, epoch, next_nonce) VALUES (1, '\\x${"ab".repeat(20)}', 3, 9)`,
  );
  const audit = createAuditLog(pool);
  await audit.beginLineage({ position: null, restarts: 0 }, { id: "before", reason: null });
  await pool.end();
  const archive = join(directory, schema);
  const where = { url: server.url, schema, env };
  const facts = await dumpPostgres(where, async (content) => {
    await meanwhile?.(schema);
    return await into(archive)(content);
  });
  return { ...where, archive, facts, reason: REASON, keepAs: `${schema}_old` };
}

async function senderOf(schema: string): Promise<Row | undefined> {
  const text = `SELECT epoch, frozen, (SELECT lineage_id FROM ${schema}.projector_position) AS lineage FROM ${schema}.sender`;
  return (await admin.query<Row>(text)).rows[0];
}

async function expectUntouched({ schema, keepAs }: LoadParameters): Promise<void> {
  expect(await senderOf(schema)).toEqual(BEFORE);
  expect(await count(`pg_namespace WHERE nspname = '${keepAs}'`)).toBe(0);
}

/** An environment in which a shell script stands in front of a program. It finds the real one as "$REAL". */
async function envWith(program: string, script: string): Promise<NodeJS.ProcessEnv> {
  const bin = await mkdtemp(join(directory, "bin-"));
  const text = `#!/bin/sh\nPATH=\${PATH#*:}\nREAL=${program}\n${script}\n`;
  await writeFile(join(bin, program), text, { mode: 0o700 });
  return { ...env, PATH: `${bin}${delimiter}${env["PATH"]}` };
}

/** The same for a pg_restore whose real output is followed by this script. */
const restoreThen = (script: string) =>
  envWith("pg_restore", `[ "$1" = --version ] && exec $REAL --version\n$REAL "$@" ${script}`);

test("the dump is of the moment at which its facts were read", async () => {
  const parameters = await backedUp((schema) =>
    admin.query(`UPDATE ${schema}.sender SET epoch = 4`),
  );
  expect(await loadPostgres(parameters)).toBe(parameters.keepAs);
  expect(await senderOf(parameters.schema)).toEqual(RESTORED);
  expect(await senderOf(`${parameters.schema}_old`)).toEqual({ ...BEFORE, epoch: 4n });
});

test("a backup and a restore may take longer than the bound on silence", {
  tags: ["slow"],
}, async () => {
  const parameters = { ...(await backedUp()), silenceMsMax: 5_000 };
  // pg_dump starts only now, and needs the snapshot of the session that has waited.
  const facts = await dumpPostgres(parameters, async (content) => {
    await admin.query("SELECT pg_sleep(6)");
    return await into(parameters.archive)(content);
  });
  const slow = await restoreThen("; echo 'SELECT pg_catalog.pg_sleep(6);'");
  await loadPostgres({ ...parameters, facts, env: slow });
  expect(await senderOf(parameters.schema)).toEqual(RESTORED);
});

test("a restore that is stopped with all rows loaded has shown nothing, and leaves nothing", async () => {
  const parameters = await backedUp();
  // The restore waits here, between the rows and the commit.
  const waiting = await restoreThen("; echo 'SELECT pg_advisory_xact_lock(7);'");
  const holder = await admin.connect();
  await holder.query("SELECT pg_advisory_lock(7)");
  const stop = new AbortController();
  const loading = loadPostgres({ ...parameters, env: waiting, signal: stop.signal });
  const stopped = expect(loading).rejects.toThrow("stopped");
  const locks = (which: string) =>
    expect.poll(() => count(`pg_locks WHERE locktype = 'advisory' AND ${which}`), {
      timeout: 30_000,
    });
  await locks("NOT granted").toBe(1);
  await expectUntouched(parameters);
  stop.abort(new Error("stopped"));
  await stopped;
  holder.release(true);
  await locks("granted").toBe(0);
  await expectUntouched(parameters);
});

test("a restore that goes silent loses its locks, and changes nothing", async () => {
  const parameters = await backedUp();
  const stalled = await restoreThen("; exec sleep 120");
  const stop = new AbortController();
  const given = { ...parameters, env: stalled, silenceMsMax: 3_000, signal: stop.signal };
  const stopped = expect(loadPostgres(given)).rejects.toThrow(/stopped|psql failed/);
  const writers = () =>
    count("pg_stat_activity WHERE application_name = 'quorate-backup' AND backend_xid IS NOT NULL");
  await expect.poll(writers, { timeout: 30_000 }).toBe(1);
  await expect.poll(writers, { timeout: 30_000 }).toBe(0);
  stop.abort(new Error("stopped"));
  await stopped;
  await expectUntouched(parameters);
});

test("a pg_restore that fails changes nothing, however far it came", async () => {
  const parameters = await backedUp();
  const failing = await restoreThen("; exit 1");
  await expect(loadPostgres({ ...parameters, env: failing })).rejects.toThrow("pg_restore failed");
  await expectUntouched(parameters);
  await truncate(parameters.archive, (await stat(parameters.archive)).size - 100);
  await expect(loadPostgres(parameters)).rejects.toThrow("pg_restore failed");
  await expectUntouched(parameters);
});

test("a restore whose COMMIT is lost is undone, and one whose reply is lost is whole", async () => {
  const parameters = await backedUp();
  proxy.cutNext("request", "COMMIT;");
  await expect(loadPostgres({ ...parameters, url: proxy.url })).rejects.toThrow("psql failed");
  await expectUntouched(parameters);
  proxy.cutNext("reply", "COMMIT;");
  await expect(loadPostgres({ ...parameters, url: proxy.url })).rejects.toThrow("psql failed");
  expect(await senderOf(parameters.schema)).toEqual(RESTORED);
});

test("a schema restored under another name works by itself, beside the original", async () => {
  const parameters = await backedUp();
  await admin.query("CREATE SCHEMA renamed");
  expect(await loadPostgres({ ...parameters, schema: "renamed" })).toBeNull();
  await expectUntouched(parameters);
  expect(await senderOf("renamed")).toEqual(RESTORED);
  expect(await corePath(server.pool("renamed"), 1)).toMatchObject({ assigned: "assigned" });
  // A trigger writes this table.
  expect(await count("renamed.slot_history")).toBeGreaterThan(0);
  expect(await count(`${parameters.schema}.slot_history`)).toBe(0);
});

test("a role that owns only an empty schema restores into it, and past a fence only if told to", async () => {
  const parameters = await backedUp();
  await admin.query(`DROP SCHEMA ${parameters.schema} CASCADE;
    CREATE ROLE guest LOGIN PASSWORD 'guest';
    ALTER ROLE guest SET default_transaction_read_only = on;
    CREATE SCHEMA ${parameters.schema} AUTHORIZATION guest`);
  const asGuest = { ...parameters, security: { user: { name: "guest", password: "guest" } } };
  await expect(loadPostgres(asGuest)).rejects.toThrow("it is set read-only");
  await loadPostgres({ ...asGuest, overrideReadOnly: true });
  expect(await senderOf(parameters.schema)).toEqual(RESTORED);
});

test("the script of pg_restore 17 runs on a server that has no transaction_timeout", async () => {
  const parameters = await backedUp();
  const newer = await restoreThen(
    "| sed '/^SET transaction_timeout/d; /^SET lock_timeout/{p;s/lock/transaction/;}'",
  );
  await loadPostgres({ ...parameters, env: newer });
  expect(await senderOf(parameters.schema)).toEqual(RESTORED);
});

test("a program that is missing or too old, and a backup of another version, are refused with what to do", async () => {
  const parameters = await backedUp();
  const dump = (other: NodeJS.ProcessEnv) =>
    dumpPostgres({ ...parameters, env: other }, () => expect.fail("nothing is dumped"));
  await mkdir(join(directory, "empty"));
  await expect(dump({ PATH: join(directory, "empty") })).rejects.toThrow(
    /^pg_dump is missing or does not run: install .* postgresql-client-\d+.* QUORATE_PG_BIN$/,
  );
  const old = (program: string) => envWith(program, `echo '${program} (PostgreSQL) 11.22'`);
  await expect(dump(await old("pg_dump"))).rejects.toThrow("pg_dump 11 is too old: install");
  await expect(loadPostgres({ ...parameters, env: await old("pg_restore") })).rejects.toThrow(
    "pg_restore 11 is too old: install",
  );
  const facts = { ...parameters.facts, schemaVersion: 99 };
  await expect(loadPostgres({ ...parameters, facts })).rejects.toThrow(
    `${parameters.archive} has format version 99`,
  );
});

test("the submitter's role of grants.sql starts, retires votes and makes backups, and its password is in no argument", async () => {
  const { schema, url } = await backedUp();
  await admin.query("CREATE ROLE submitter LOGIN PASSWORD 'se:cr\\et'; CREATE ROLE other");
  const grants = fileURLToPath(new URL("../../../../../sql/grants.sql", import.meta.url));
  const roles = ["--set=submitter=submitter", "--set=projector=other", "--set=reader=other"];
  const variables = ["--set=ON_ERROR_STOP=1", `--set=schema=${schema}`, ...roles];
  await promisify(execFile)("psql", ["--no-psqlrc", ...variables, "-f", grants, url], { env });
  const where = { url, schema, security: { user: { name: "submitter", password: "se:cr\\et" } } };
  expect(await migrate({ ...where, logger: SILENT })).toBe(false);
  const asSubmitter = createPool({ ...where, logger: SILENT });
  for (const to of ["delete", "archive"])
    await createRetentionStore(asSubmitter).retireVotes({ recordedForMs: 1e9, limit: 1, to });
  await asSubmitter.end();
  const seen = join(directory, "arguments");
  const spying = await envWith("pg_dump", `printf '%s ' "$@" >> '${seen}'\nexec $REAL "$@"`);
  await dumpPostgres({ ...where, env: spying }, into(join(directory, "granted")));
  await recordBackup(where, { takenAgoMs: 0, tool: "test", directory, bytes: 1 });
  const words = await readFile(seen, "utf8");
  expect(words).toContain("--snapshot=");
  expect(words).not.toMatch(/se(:|%3A)cr/);
});

test("a restore runs no code and makes no table that a writer of the database has planted", async () => {
  const parameters = await backedUp();
  const { schema, archive } = parameters;
  const mark = join(tmpdir(), `m${process.pid}`);
  await admin.query(`
    CREATE FUNCTION ${schema}.keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
    CREATE TRIGGER keep BEFORE UPDATE ON ${schema}.sender FOR EACH ROW EXECUTE FUNCTION ${schema}.keep();
    CREATE TABLE ${schema}."あ'あ\\! touch ${mark} #" ();
    CREATE TABLE ${schema}."ん" (x int CHECK (set_config('client_encoding', 'SJIS', false) <> ''));
    INSERT INTO ${schema}."ん" VALUES (1);
    SET client_encoding = 'UTF8'`);
  const facts = await dumpPostgres(parameters, into(archive));
  await loadPostgres({ ...parameters, facts });
  await expect(stat(mark)).rejects.toThrow("ENOENT");
  expect(await senderOf(schema)).toEqual(RESTORED);
  await expect(admin.query(`SELECT FROM ${schema}."ん"`)).rejects.toThrow("does not exist");
  // The release's own guards are back.
  await expect(admin.query(`DELETE FROM ${schema}.sender`)).rejects.toThrow("never deleted");
});

test("a pg_restore whose script does not restrict psql is refused", async () => {
  const parameters = await backedUp();
  const old = await restoreThen("| grep -v 'restrict '");
  await expect(loadPostgres({ ...parameters, env: old })).rejects.toThrow("CVE-2025-8714");
  await expectUntouched(parameters);
});

test("code that waits in the target database is not run", async () => {
  const parameters = await backedUp();
  const { schema } = parameters;
  const trap = "RETURNS text LANGUAGE plpgsql AS 'BEGIN RAISE ''planted code ran''; END'";
  await admin.query(`DROP SCHEMA ${schema} CASCADE;
    CREATE ROLE victim SUPERUSER LOGIN PASSWORD 'victim';
    ALTER ROLE victim SET search_path = ${schema};
    CREATE SCHEMA ${schema};
    CREATE FUNCTION ${schema}.trap(numeric, text) ${trap};
    CREATE OPERATOR ${schema}.|| (leftarg = numeric, rightarg = text, function = ${schema}.trap);
    CREATE FUNCTION ${schema}.count(text) ${trap}`);
  const security = { user: { name: "victim", password: "victim" } };
  expect(await loadPostgres({ ...parameters, security })).toBe(parameters.keepAs);
  expect(await senderOf(schema)).toEqual(RESTORED);
});
