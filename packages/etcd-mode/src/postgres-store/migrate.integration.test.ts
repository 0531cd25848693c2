import { SILENT } from "@quorate/core/ports";
import { expect, test } from "vitest";
import { migrate, schemaState } from "./migrate.ts";
import { SCHEMA_VERSION } from "./migrations.ts";
import { createSubmissionStore } from "./submission-store.ts";
import { usePostgres } from "./testing/database.ts";

const server = await usePostgres();

const run = (schema: string) => migrate({ url: server.url, schema, logger: SILENT });

test("the first run creates the schema, and the second changes nothing", async () => {
  const pool = server.pool("steps");
  expect(await schemaState(pool)).toEqual({ kind: "missing", exists: false, mayCreate: true });
  expect(await run("steps")).toBe(true);
  expect(await run("steps")).toBe(false);
  expect(await schemaState(pool)).toEqual({ kind: "current" });
});

test("of processes that start at once one does the work and all succeed", async () => {
  const created = await Promise.all(Array.from({ length: 5 }, () => run("race")));
  expect(created.filter(Boolean)).toHaveLength(1);
});

test("schemas in one database know nothing of each other", async () => {
  await Promise.all([run("one"), run("two")]);
  const one = server.pool("one");
  const two = server.pool("two");
  await one.query("INSERT INTO tombstone (tx_id, value) VALUES ('tx-a', 1)");
  expect((await two.query("SELECT 1 FROM tombstone")).rows).toEqual([]);
  // A function is tied to its own schema, whatever path its caller has.
  await two.query(
    "INSERT INTO sender (chain_id, address, epoch, next_nonce) VALUES (1, decode(repeat('00', 20), 'hex'), 1, 0)",
  );
  await one.query(`INSERT INTO two.slot (chain_id, sender, nonce, state, gas_limit, epoch)
      VALUES (1, decode(repeat('00', 20), 'hex'), 0, 'SIGNED', 1, 1)`);
  expect((await one.query("SELECT 1 FROM slot_history")).rows).toEqual([]);
  expect((await two.query("SELECT 1 FROM slot_history")).rows).toHaveLength(1);
});

test("a run that fails leaves nothing behind", async () => {
  const pool = server.pool("broken");
  await pool.query("CREATE SCHEMA broken; CREATE TABLE backup_made (id bigint)");
  await expect(run("broken")).rejects.toMatchObject({ code: "SCHEMA", retryable: false });
  const tables = await pool.query("SELECT tablename FROM pg_tables WHERE schemaname = 'broken'");
  expect(tables.rows).toEqual([{ tablename: "backup_made" }]);
  await pool.query("DROP TABLE backup_made");
  expect(await run("broken")).toBe(true);
});

test("a schema of another version is refused with what to do", async () => {
  const { schema, pool } = await server.world();
  await pool.query("UPDATE schema_version SET version = 99");
  await expect(run(schema)).rejects.toMatchObject({
    code: "SCHEMA",
    retryable: false,
    message: `schema ${schema} has format version 99, and this release reads up to version ${SCHEMA_VERSION}. It was left unchanged: run the newer release that wrote it`,
  });
});

test("a server that is not there is UNAVAILABLE, and may be tried again", async () => {
  const call = migrate({ url: "postgres://q:q@127.0.0.1:1/q", logger: SILENT });
  await expect(call).rejects.toMatchObject({ code: "UNAVAILABLE", retryable: true });
});

test("a store without its schema says SCHEMA, and that trying again is no use", async () => {
  const pool = server.pool("never_migrated");
  const call = createSubmissionStore(pool).counts();
  await expect(call).rejects.toMatchObject({ code: "SCHEMA", retryable: false });
});
