import { execFile } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { postgresClientEnvironment, startPostgres } from "@quorate/dev/servers";
import pg from "pg";
import { afterAll, expect, test } from "vitest";

const directory = fs.mkdtempSync(join(tmpdir(), "quorate-archive-"));
fs.chmodSync(directory, 0o755);
const server = await startPostgres({ dataDir: join(directory, "server") });
afterAll(async () => {
  await server.stop();
  fs.rmSync(directory, { recursive: true });
});

// Under root the server has another user, who may be unable to enter the checkout.
const { uid, gid } = fs.statSync(server.databaseDir);
const script = join(directory, "postgres-archive.sh");
const archive = join(directory, "archive");
fs.copyFileSync(join(import.meta.dirname, "../../deploy/postgres-archive.sh"), script);
fs.chmodSync(script, 0o755);
fs.mkdirSync(archive);
fs.chownSync(archive, uid, gid);

const { hostname, port, username, password } = new URL(server.url);
const env = {
  ...(await postgresClientEnvironment()),
  ARCHIVE_DIR: archive,
  PGHOST: hostname,
  PGPORT: port,
  PGUSER: username,
  PGPASSWORD: password,
};
const run = (...args: string[]) => promisify(execFile)(script, args, { env, uid, gid, cwd: "/" });
const filesIn = (folder: string) => fs.readdirSync(join(archive, folder)).toSorted();

async function sql(text: string) {
  const client = new pg.Client(server.url);
  await client.connect();
  const { rows } = await client.query({ text, rowMode: "array" }).finally(() => client.end());
  return rows.flat();
}

/** Closes the row's segment early, as `archive_timeout` does. */
async function writeAndArchive(row: number) {
  await sql(`INSERT INTO kept VALUES (${row})`);
  const [segment] = await sql("SELECT pg_walfile_name(pg_switch_wal())");
  const file = join(archive, "wal", `${segment}.gz`);
  await expect.poll(() => fs.existsSync(file)).toBe(true);
  return file;
}

async function loseAndRecover(...time: string[]) {
  await server.stop();
  fs.rmSync(server.databaseDir, { recursive: true });
  await run("recover", server.databaseDir, ...time);
  await server.restart();
  await expect.poll(() => sql("SELECT pg_is_in_recovery()")).toEqual([false]);
  return await sql("SELECT n FROM kept ORDER BY n");
}

await sql("CREATE TABLE kept (n int)");
await sql("ALTER SYSTEM SET archive_mode = on");
await sql(`ALTER SYSTEM SET archive_command = 'ARCHIVE_DIR=${archive} ${script} store %p %f'`);
await server.restart();

test("the archive holds two base backups, and only the WAL since the older one", async () => {
  await expect(run("check")).rejects.toThrow("overdue");
  for (const row of [1, 2, 3]) {
    await run("base");
    expect(fs.statSync(await writeAndArchive(row)).size).toBeLessThan(200_000);
  }
  await run("check");
  expect(filesIn("base")).toHaveLength(2);
  expect(filesIn("wal")[0]).toBe(filesIn("base")[0].replace(".tar", ""));
});

test("a lost database comes back with all that was archived, or as it was at a given time", async () => {
  const [time] = await sql("SELECT now()::text");
  await writeAndArchive(4);
  await run("base");
  await writeAndArchive(5);
  expect(await loseAndRecover()).toEqual([1, 2, 3, 4, 5]);
  expect(await loseAndRecover(time)).toEqual([1, 2, 3]);
});

test("a recovery overwrites nothing, and needs a base backup from before its time", async () => {
  await expect(run("recover", server.databaseDir)).rejects.toThrow("is not empty");
  await expect(run("recover", join(archive, "new"), "2001-01-01")).rejects.toThrow(
    "no base backup",
  );
});

test("a file may be archived twice, but no other file under its name", async () => {
  await run("store", script, "twice");
  await run("store", script, "twice");
  const other = join(server.databaseDir, "PG_VERSION");
  await expect(run("store", other, "twice")).rejects.toThrow("another database's");
});
