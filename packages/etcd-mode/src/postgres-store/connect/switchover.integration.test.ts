import { buffer } from "node:stream/consumers";
import { SILENT } from "@quorate/core/ports";
import { postgresClientEnvironment } from "@quorate/dev/servers";
import { tcpStandIn } from "@quorate/testkit";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { dumpPostgres } from "../backup/dump.ts";
import { migrate } from "../migrate.ts";
import { Database } from "../session.ts";
import { startTestServer, usePostgres } from "../testing/database.ts";

const [old, next] = await Promise.all([usePostgres(), startTestServer()]);
afterAll(next.stop);
const { admin } = old;
const nextAdmin = next.pool("public", { overrideReadOnly: true });
const { schema } = await old.world();
await next.world();
for (const pool of [admin, nextAdmin]) await pool.query("CREATE TABLE numbers (n int)");
const hostOf = ({ url }) => new URL(url).host;
const BOTH = old.url.replace(hostOf(old), `${hostOf(old)},${hostOf(next)}`);

const READ_ONLY = { code: "UNAVAILABLE", retryable: true, diagnosis: "postgres-read-only" };
let last = 0;

function open(options = {}) {
  const pool = old.pool("public", options);
  onTestFinished(() => pool.end());
  const db = new Database(pool);
  const insert = (queries) => queries("inserting", "INSERT INTO numbers VALUES ($1)", [++last]);
  return {
    alone: () => insert(db.rows.bind(db, {})),
    inTransaction: () => db.transaction({}, (tx) => insert(tx.query.bind(tx))),
    read: () => db.rows({}, "reading", "TABLE numbers"),
  };
}

const hasLast = async (pool) =>
  (await pool.query("SELECT FROM numbers WHERE n = $1", [last])).rowCount === 1;

async function setting(target, change) {
  await admin.query(`ALTER ${target} ${change}`);
  if (target !== "SYSTEM") return;
  await admin.query("SELECT pg_reload_conf()");
  // A reload is asynchronous. The postmaster signals all sessions together.
  const reloaded = "SELECT reset_val FROM pg_settings WHERE name = 'default_transaction_read_only'";
  const wanted = change.startsWith("SET") ? "on" : "off";
  await expect.poll(async () => (await admin.query(reloaded)).rows[0].reset_val).toBe(wanted);
}

/** @returns lifts it */
async function fence(target, value = "on") {
  await setting(target, `SET default_transaction_read_only = '${value}'`);
  const lift = () => setting(target, "RESET default_transaction_read_only");
  onTestFinished(lift);
  return lift;
}

describe.each([
  ["SYSTEM", "on"],
  ["DATABASE postgres", "on"],
  ["ROLE CURRENT_USER", "true"],
  ["ROLE CURRENT_USER IN DATABASE postgres", "1"],
  ["ROLE ALL", "yes"],
])("a fence by ALTER %s", (target, value) => {
  test("stops open sessions and new ones, until it is lifted", async () => {
    const pools = [open(), open(), open()];
    for (const pool of pools) await pool.alone();
    const lift = await fence(target, value);
    for (const call of [pools[0].alone, pools[1].inTransaction, pools[2].read, open().alone]) {
      await expect(call()).rejects.toMatchObject(READ_ONLY);
      expect(await hasLast(admin)).toBe(false);
    }
    await lift();
    for (const pool of pools) await pool.inTransaction();
  });

  test("moves a running pool to the next server", async () => {
    const pool = open({ url: `${BOTH}?target_session_attrs=read-write` });
    await pool.inTransaction();
    expect(await hasLast(admin)).toBe(true);
    await fence(target, value);
    await expect(pool.inTransaction()).rejects.toMatchObject(READ_ONLY);
    await pool.inTransaction();
    expect([await hasLast(admin), await hasLast(nextAdmin)]).toEqual([false, true]);
  });

  test("is ignored with overrideReadOnly", async () => {
    await fence(target, value);
    const pool = open({ overrideReadOnly: true });
    await pool.alone();
    await pool.inTransaction();
    expect(await hasLast(admin)).toBe(true);
  });
});

test("a fence in the URL's options is respected", async () => {
  const url = `${old.url}?options=-c%20default_transaction_read_only%3Don`;
  await expect(open({ url }).alone()).rejects.toMatchObject(READ_ONLY);
  await expect(migrate({ url, schema: "fenced", logger: SILENT })).rejects.toMatchObject(READ_ONLY);
  await migrate({ url, schema: "fenced", logger: SILENT, overrideReadOnly: true });
});

test("a role that is exempt from its database's fence writes, and other fences don't count", async () => {
  await admin.query("CREATE ROLE reader; ALTER ROLE reader SET default_transaction_read_only = on");
  await fence("DATABASE template1");
  await open().alone();
  await fence("DATABASE postgres");
  await fence("ROLE CURRENT_USER", "off");
  await open().alone();
});

test("a role that may not read the catalog of settings works, and is fenced in new sessions", async () => {
  await admin.query(`CREATE ROLE "Hardened" LOGIN PASSWORD 'x'; GRANT ALL ON numbers TO PUBLIC`);
  const security = { user: { name: "Hardened", password: "x" } };
  await open({ security }).alone();
  await admin.query("REVOKE SELECT ON pg_db_role_setting FROM PUBLIC");
  await open({ security }).alone();
  await fence("DATABASE postgres");
  await expect(open({ security }).alone()).rejects.toMatchObject(READ_ONLY);
});

test("a fenced server is named, and not the other one that is down", async () => {
  await fence("DATABASE postgres");
  const down = await tcpStandIn(old.url, (client) => client.destroy());
  onTestFinished(down.close);
  const url = old.url.replace(hostOf(old), `${hostOf(old)},${hostOf(down)}`);
  await expect(open({ url }).alone()).rejects.toMatchObject(READ_ONLY);
});

test("a backup reads a fenced server only if no other is named", async () => {
  const env = await postgresClientEnvironment();
  const position = async (url) => {
    const dump = await dumpPostgres({ url, schema, env }, async (bytes) => [await buffer(bytes)]);
    return dump.projectorPosition;
  };
  await nextAdmin.query(`UPDATE ${schema}.projector_position SET revision = 7`);
  await fence("DATABASE postgres");
  expect([await position(old.url), await position(BOTH)]).toEqual([null, "7"]);
});

test("a rotated password is used for the next connection, and the time between is an outage", async () => {
  await admin.query("CREATE ROLE app LOGIN PASSWORD 'first'; GRANT ALL ON numbers TO app");
  let user = { name: "app", password: "first" };
  const security = { reread: () => ({ user }) };
  const pool = open({ security });
  await pool.alone();
  await admin.query("ALTER ROLE app PASSWORD 'second'");
  await admin.query("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'app'");
  const refusal = { diagnosis: "postgres-login", server: "postgres" };
  await expect
    .poll(() => pool.alone().catch((error) => error))
    .toMatchObject({ ...refusal, retryable: true });
  // A process that has never connected has wrong settings, and ends.
  await expect(open({ security }).alone()).rejects.toMatchObject({ ...refusal, retryable: false });
  user = { name: "app", password: "second" };
  await pool.alone();
  expect(await hasLast(admin)).toBe(true);
});
