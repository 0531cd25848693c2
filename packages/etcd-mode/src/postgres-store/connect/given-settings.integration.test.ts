import { SILENT } from "@quorate/core/ports";
import type { Pool } from "pg";
import { expect, onTestFinished, test } from "vitest";
import { migrate } from "../migrate.ts";
import { corePath } from "../testing/core-path.ts";
import { usePostgres } from "../testing/database.ts";
import { startSessionPooler } from "../testing/pooler.ts";

/** What people have set for their databases and roles, for reasons of their own. A fence is respected: see switchover.integration.test.ts. */
const SETTINGS = {
  DateStyle: "German, DMY",
  IntervalStyle: "sql_standard",
  TimeZone: "Asia/Kathmandu",
  search_path: "pg_temp",
  bytea_output: "escape",
  extra_float_digits: "-15",
  client_encoding: "LATIN1",
  standard_conforming_strings: "off",
  array_nulls: "off",
  synchronous_commit: "off",
  default_transaction_isolation: "serializable",
  default_transaction_deferrable: "on",
  statement_timeout: "2s",
  lock_timeout: "2s",
  idle_in_transaction_session_timeout: "2s",
  idle_session_timeout: "2s",
} as const;

const server = await usePostgres();
const { admin } = server;
const { schema, pool: first } = await server.world();
let runs = 0;
const clean = { result: await corePath(first, ++runs), session: await sessionOf(first) };

/** Every setting that anybody could have changed, as a session of ours has it. */
async function sessionOf(pool: Pool): Promise<unknown> {
  const text = `SELECT name, setting FROM pg_settings
    WHERE name = ANY ($1) ORDER BY name`;
  return (await pool.query(text, [Object.keys(SETTINGS)])).rows;
}

async function worksAt(url: string): Promise<void> {
  const pool = server.pool(schema, { url });
  onTestFinished(() => pool.end());
  expect({ result: await corePath(pool, ++runs), session: await sessionOf(pool) }).toEqual(clean);
}

test.each(Object.entries(SETTINGS))(
  "works the same in a database with %s = %s",
  async (name, to) => {
    await admin.query(`ALTER DATABASE postgres SET ${name} = '${to}'`);
    await worksAt(server.url).finally(() => admin.query("ALTER DATABASE postgres RESET ALL"));
  },
);

test("works the same with all of them set for the role, and a schema is migrated the same", async () => {
  for (const [name, value] of Object.entries(SETTINGS))
    await admin.query(`ALTER ROLE CURRENT_USER SET ${name} = '${value}'`);
  onTestFinished(async () => void (await admin.query("ALTER ROLE CURRENT_USER RESET ALL")));
  await worksAt(server.url);
  await migrate({ url: server.url, schema: "beset", logger: SILENT });
  expect(await corePath(server.pool("beset"), 1)).toEqual(clean.result);
});

test("works the same with all of them in the URL", async () => {
  const options = Object.entries(SETTINGS)
    .map(([name, value]) => `-c ${name}=${value.replaceAll(" ", "\\ ")}`)
    .join(" ");
  await worksAt(`${server.url}?options=${encodeURIComponent(options)}`);
});

test("works the same behind a pooler in session mode, which refuses settings in the URL", async () => {
  const url = await startSessionPooler(server.url);
  await worksAt(url);
  await migrate({ url, schema: "pooled", logger: SILENT });
  await expect(worksAt(`${url}?options=-c%20search_path=pooled`)).rejects.toMatchObject({
    retryable: false,
    message: expect.stringContaining("leave this parameter out of postgres.url"),
  });
});

test("the local server and our sessions use the one time zone that needs no tzdata", async () => {
  const text =
    "SELECT setting, reset_val FROM pg_settings WHERE name IN ('TimeZone', 'log_timezone')";
  const gmt = { setting: "GMT", reset_val: "GMT" };
  expect((await first.query(text)).rows).toEqual([gmt, gmt]);
});

test("compiles no statement, whatever it is thought to cost", async () => {
  const pool = server.pool(schema, { url: `${server.url}?options=-c%20jit=on` });
  onTestFinished(() => pool.end());
  expect((await pool.query("SHOW jit")).rows).toEqual([{ jit: "off" }]);
});
