import { mkdir, readFile, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { Client } from "pg";
import { expect, onTestFinished, test } from "vitest";
import { stopAll } from "../child-registry.ts";
import { useScratch } from "../testing/scratch.ts";
import { startPostgres } from "./start-postgres.ts";

const at = useScratch();

/** Commits a row, and stays connected. */
async function keepOpen(url: string): Promise<void> {
  const session = new Client({ connectionString: url }).on("error", () => {});
  await session.connect();
  await session.query("create table kept as select 7 as x");
}

async function query(url: string, sql: string): Promise<unknown[]> {
  const client = new Client({ connectionString: url });
  await client.connect();
  try {
    const { rows } = await client.query({ text: sql, rowMode: "array" });
    return rows.flat();
  } finally {
    await client.end();
  }
}

test("PostgreSQL runs durably, on the loopback address only, and asks for the password", async () => {
  const server = await startPostgres({ dataDir: at("data") });
  expect(await query(server.url, "show fsync")).toEqual(["on"]);
  expect(await query(server.url, "show listen_addresses")).toEqual(["127.0.0.1"]);
  const [version] = await query(server.url, "show server_version");
  expect(String(version).split(" ")[0]).toBe(server.version);
  const wrong = server.url.replace(/:[^:@]+@/, ":wrong@");
  await expect(query(wrong, "select 1")).rejects.toMatchObject({ code: "28P01" });
});

test("what was committed survives each kind of end, with a session open at the time", async () => {
  const server = await startPostgres({ dataDir: at("data") });
  await keepOpen(server.url);
  for (const end of [() => server.kill(), async () => {}]) {
    const { pid, url } = server;
    await end();
    await server.restart();
    expect(() => process.kill(pid, 0)).toThrow(/ESRCH/);
    expect(await query(url, "select x from kept")).toEqual([7]);
  }
});

test.each([0o755, 0o700])(
  "stopping waits for no client, and a later start finds the data, below a directory of mode %i",
  async (mode) => {
    await mkdir(at("parent"), { mode });
    const first = await startPostgres({ dataDir: at("parent/data") });
    onTestFinished(() =>
      stopAll().then(() => rm(dirname(first.databaseDir), { recursive: true, force: true })),
    );
    await keepOpen(first.url);
    await first.stop();
    expect(await readFile(first.logFile, "utf8")).toContain("received fast shutdown request");
    const second = await startPostgres({ dataDir: at("parent/data") });
    expect(second.databaseDir).toBe(first.databaseDir);
    expect(await query(second.url, "select x from kept")).toEqual([7]);
  },
);

test("two servers side by side do not share data", async () => {
  const [one, two] = await Promise.all([
    startPostgres({ dataDir: at("one") }),
    startPostgres({ dataDir: at("two") }),
  ]);
  await query(one.url, "create table mine (x int)");
  expect(await query(two.url, "select to_regclass('mine')")).toEqual([null]);
});
