import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { postgresClientEnvironment } from "@quorate/dev/servers";
import { expect, test } from "vitest";
import { insertReceipts } from "./audit/rows.ts";
import { tablesAheadOfSequences } from "./sequences.ts";
import { Database } from "./session.ts";
import { GENERATED_KEYS } from "./store-error.ts";
import { corePath } from "./testing/core-path.ts";
import { usePostgres } from "./testing/database.ts";

const server = await usePostgres();
const SEQUENCES = "pg_class WHERE relkind = 'S' AND relnamespace = current_schema()::regnamespace";
const RAISE = fileURLToPath(new URL("../../../../sql/raise-sequences.sql", import.meta.url));
const SEQUENCE_BEHIND = { diagnosis: "postgres-sequences" };

/** As logical replication leaves them. */
const reset = (pool) => pool.query(`SELECT setval(oid, 1, false) FROM ${SEQUENCES}`);

async function raise(schema) {
  const args = ["-X", server.url, "-v", `schema=${schema}`, "-f", RAISE];
  const env = await postgresClientEnvironment();
  return (await promisify(execFile)("psql", args, { env })).stdout;
}

test("sequences that were reset are named, and the script raises them", async () => {
  const { schema, pool } = await server.world();
  expect(await tablesAheadOfSequences(pool)).toEqual([]);
  await corePath(pool, 1);
  expect(await tablesAheadOfSequences(pool)).toEqual([]);
  await reset(pool);
  expect(await tablesAheadOfSequences(pool)).toEqual(
    expect.arrayContaining(["attempt", "slot_history", "submission"]),
  );
  await expect(corePath(pool, 2)).rejects.toMatchObject(SEQUENCE_BEHIND);
  await reset(pool);
  expect(await raise(schema)).toMatch(/^slot_history: raised to \d+$/m);
  expect(await tablesAheadOfSequences(pool)).toEqual([]);
  expect(await raise(schema)).toBe("");
  expect(await corePath(pool, 3)).toMatchObject({ assigned: "assigned" });
});

test("a sequence that is behind drops no receipt, while a repeated receipt is still skipped", async () => {
  const { pool } = await server.world();
  const insert = (sequence) =>
    new Database(pool).transaction({}, (tx) => {
      const receipt = { nodeId: "a", runStartedAtMs: 1, sequence };
      return insertReceipts(tx, [{ kind: "receipt", receipt, revision: 1n }]);
    });
  await insert(1);
  await insert(1);
  await reset(pool);
  await expect(insert(2)).rejects.toMatchObject(SEQUENCE_BEHIND);
});

test("every key that a sequence fills is known", async () => {
  const { pool } = await server.world();
  const { rows } = await pool.query(`
    SELECT conname FROM pg_constraint JOIN pg_attribute ON attrelid = conrelid AND conkey = ARRAY[attnum]
    WHERE connamespace = current_schema()::regnamespace AND contype IN ('p', 'u')
      AND pg_get_serial_sequence(conrelid::regclass::text, attname) IS NOT NULL
    ORDER BY conname`);
  expect(rows.map(({ conname }) => conname)).toEqual(GENERATED_KEYS);
});
