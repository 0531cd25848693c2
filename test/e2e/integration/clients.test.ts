// @module-tag dev

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { promisify } from "node:util";
import { appCommand } from "@quorate/dev/cluster";
import pg from "pg";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { newDirectory, soon } from "./world.ts";

const ROOT = join(import.meta.dirname, "../../..");
const read = (page: string) => readFile(join(ROOT, "docs/build", page), "utf8");
const pages = (await read("clients.md")) + (await read("recipes.md"));
const directory = await newDirectory();
const project = join(directory, "project");
const run = (file: string, ...args: string[]) => promisify(execFile)(file, args, { cwd: project });
const quorate = (...argv: string[]) =>
  run(process.execPath, ...appCommand("@quorate/cli"), ...argv);
const dev = (...argv: string[]) => quorate("dev", ...argv);
let urls: string[] = [];
let postgresUrl = "";

const vote = (trustee: 1 | 2, txId: string, value: string) =>
  quorate("vote", txId, value, "--node", urls[trustee - 1]!);

const give = (trustee: 1 | 2, ...words: string[]) =>
  quorate("ask", ...words, "--no-wait", "--node", urls[trustee - 1]!);

/** It runs on the client's own package here. package.test.ts has the one of "quorate/client". */
const exampleIn = (heading: string, language: string): string =>
  new RegExp(`^#+ ${heading}\n[^]*?^\`\`\`${language}\n([^]*?)^\`\`\``, "m")
    .exec(pages)?.[1]
    .replace("quorate/client", "@quorate/api") ?? expect.fail(heading);

/** Starts an example as a trustee's program, until it is killed or the test ends. */
function startExample(trustee: 1 | 2, program: string, file: string, more = {}) {
  const exports = exampleIn("Clients", "sh")
    .replace("http://127.0.0.1:7701", urls[trustee - 1]!)
    .replace("trustee-1", `trustee-${trustee}`);
  const words = ["-c", `${exports}exec "$@"`, "sh", program, file];
  const env = { PATH: process.env["PATH"], DATABASE_URL: postgresUrl, ...more };
  // In a group of its own, so that curl ends with its shell.
  const child = spawn("sh", words, { env, cwd: project, detached: true });
  const ended = once(child, "close");
  const kill = async () => {
    if (child.exitCode === null && child.signalCode === null)
      process.kill(-Number(child.pid), "SIGKILL");
    await ended;
  };
  onTestFinished(kill);
  let printed = "";
  for (const out of [child.stdout, child.stderr]) out.on("data", (text) => (printed += text));
  return { kill, printed: () => printed };
}

beforeAll(async () => {
  await mkdir(project);
  await writeFile(join(project, "package.json"), '{"type": "module"}');
  const packed = await run(process.execPath, join(ROOT, "scripts/pack-client.mjs"));
  const offline = ["--offline", "--no-audit", "--cache", join(directory, "npm")];
  await run("npm", "install", ...offline, packed.stdout.trim());
  await mkdir(join(project, "node_modules/@types"));
  for (const name of ["node_modules/pg", "node_modules/@types/pg"])
    await symlink(join(ROOT, name), join(project, name));
  const shape = ["--trustees=2", "--threshold=2", "--base-port=0"];
  const { stdout } = await dev("up", "--detach", "--json", ...shape);
  urls = JSON.parse(stdout).nodes.map(({ url }: { url: string }) => url);
  postgresUrl = JSON.parse(stdout).postgres.url;
}, 240_000);
afterAll(() => dev("down"), 60_000);

test("the packed client has types, which the examples fit and a number as value does not", {
  timeout: 60_000,
}, async () => {
  await writeFile(join(project, "good.ts"), exampleIn("TypeScript", "ts"));
  await writeFile(join(project, "recipe.ts"), exampleIn("TypeScript with PostgreSQL", "ts"));
  await writeFile(join(project, "bad.ts"), exampleIn("TypeScript", "ts").replace('"42"', "42"));
  const types = ["--types", "node", "--typeRoots", join(ROOT, "node_modules/@types")];
  const flags = ["--noEmit", "--strict", "--skipLibCheck", "--module", "nodenext", ...types];
  const tsc = run(join(ROOT, "node_modules/.bin/tsc"), ...flags, "good.ts", "recipe.ts", "bad.ts");
  const { stdout } = await tsc.catch((failure: { stdout: string }) => failure);
  expect(stdout.trim()).toMatch(/^bad\.ts\S+ error TS2345: .*$/);
});

test.for([
  ["ts", "TypeScript", process.execPath],
  ["bash", "curl and other languages", "bash", "curl"],
] as const)(
  "the %s example outlasts a node that is down, asks, sees the end, and follows events",
  { timeout: 180_000 },
  async ([language, heading, program, needed = program], { skip }) => {
    await run(needed, "--version").catch(() => skip(`${needed} is not installed`));
    const file = join(project, `example.${language}`);
    await writeFile(
      file,
      exampleIn(heading, language).replaceAll("report-1", `report-${language}`),
    );
    await dev("stop", "trustee-1");
    const { printed } = startExample(1, program, file);
    await dev("restart", "trustee-1");
    await give(2, `report-${language}`, "42");
    await soon(printed, 90_000).toMatch(/answered.*42[^]*hello/);
    await vote(2, `later-${language}`, "7");
    await soon(printed).toContain(`later-${language}`);
  },
);

/** The backends of both trustees, one from each recipe, each with a way to query its database. */
async function prepareBackends() {
  await writeFile(join(project, "backend.ts"), exampleIn("TypeScript with PostgreSQL", "ts"));
  await writeFile(join(project, "backend.py"), exampleIn("Python with SQLite", "python"));
  const postgres = new pg.Client(postgresUrl);
  await postgres.connect();
  const sqlite = new DatabaseSync(join(project, "backend.db"), { timeout: 30_000 });
  onTestFinished(async () => {
    sqlite.close();
    await postgres.end();
  });
  return [
    {
      start: (env = {}) => startExample(1, process.execPath, "backend.ts", env),
      query: async (sql: string) => (await postgres.query(sql)).rows,
    },
    {
      start: (env = {}) => startExample(2, "python3", "backend.py", env),
      query: async (sql: string) => sqlite.prepare(sql).all(),
    },
  ];
}

/** The settings with which a backend reads this trustee's feed. */
const feedOf = (trustee: number) => ({
  QUORATE_FEED_NODE: urls[trustee - 1],
  QUORATE_FEED_TOKEN_FILE: join(
    project,
    `.quorate/dev/current/cluster/trustee-${trustee}/read.token`,
  ),
});

test("the two recipes finish each job, and store each outcome once across crashes and a change of feed", {
  timeout: 300_000,
}, async ({ skip }) => {
  await run("python3", "--version").catch(() => skip("python3 is not installed"));
  const backends = await prepareBackends();
  const inBoth = (sql: string) => Promise.all(backends.map(({ query }) => query(sql)));
  const linesIn = async (sql: string) =>
    (await inBoth(sql)).map((rows) => rows.map((row) => Object.values(row).join(" ")).toSorted());
  const outcomes = () =>
    linesIn("SELECT tx_id, kind, coalesce(value, '-') FROM outcome WHERE name NOT LIKE 'report-%'");
  const expectJobs = (...jobs: string[]) =>
    soon(() => linesIn("SELECT name, answer FROM job"), 60_000).toEqual([jobs, jobs]);
  const addJobs = (...names: string[]) =>
    inBoth(
      `INSERT INTO job (name, value) VALUES ${names.map((name) => `('${name}', '0x2a')`).join()}`,
    );
  const expected: string[] = [];
  const expectOutcomes = async (...more: string[]) => {
    expected.push(...more);
    await soon(outcomes, 120_000).toEqual([expected.toSorted(), expected.toSorted()]);
  };
  let running = backends.map(({ start }) => start());
  const crash = async (meanwhile: () => Promise<unknown>, envs = [{}, {}]) => {
    await Promise.all(running.map(({ kill }) => kill()));
    await meanwhile();
    running = backends.map(({ start }, i) => start(envs[i]));
  };
  await soon(() => linesIn("SELECT id FROM feed")).toEqual([["1"], ["1"]]);

  for (const [i, { query }] of backends.entries())
    await query(`INSERT INTO job (name, value) VALUES ('split', '${i}')`);
  // These two have their results before their jobs exist.
  for (const trustee of [1, 2] as const) await vote(trustee, "early:1", "42");
  for (const trustee of [1, 2] as const) await vote(trustee, "other:1", "7");

  // More than a batch.
  const names = Array.from({ length: 260 }, (_, i) => `job-${i}`);
  await addJobs("bad name", ...names);
  await soon(
    () => inBoth("SELECT 1 FROM outcome WHERE tx_id LIKE 'job-%'"),
    120_000,
  ).not.toContainEqual([]);
  await crash(() => dev("restart", "trustee-2"));
  await inBoth(exampleIn("What a backend must do", "sql"));
  await expectOutcomes(
    ...["early", "invoice-17", ...names].map((name) => `${name}:1 result 42`),
    "other:1 result 7",
  );
  await addJobs("early");
  await inBoth(
    "INSERT INTO job (name, value, answer, given) VALUES ('other', '42', 'waiting', '42')",
  );
  await expectJobs("bad name NAME_INVALID", "other overruled", "split disputed");
  for (const { printed } of running) expect(printed()).toMatch(/other: overruled/);

  // Each backend reads the other node's feed, loses a row that it must read again, and has a new
  // and a corrected job.
  await crash(async () => {
    await inBoth("DELETE FROM outcome WHERE tx_id = 'job-0:1'");
    await inBoth("UPDATE job SET value = '2' WHERE name = 'split'");
    await addJobs("failover");
  }, [feedOf(2), feedOf(1)]);
  await expectOutcomes("failover:1 result 42", "split:1 result 2");
  for (const { printed } of running) expect(printed()).toContain("another node's feed");
  await expectJobs("bad name NAME_INVALID", "other overruled");

  // The feed may list a result without its id, and a node may lose a question.
  await inBoth("UPDATE outcome SET tx_id = NULL, name = NULL WHERE name = 'job-1'");
  await inBoth(`INSERT INTO job (name, value, answer, given)
    VALUES ('job-1', '42', 'waiting', '42'), ('lost', '42', 'waiting', '42')`);
  await expectJobs("bad name NAME_INVALID", "other overruled");

  // A new job replaces no value, and an overruled one ends once it is corrected.
  await inBoth("INSERT INTO job (name, value) VALUES ('job-2', '7')");
  await inBoth("UPDATE job SET value = '7' WHERE name = 'other'");
  await expectJobs("bad name NAME_INVALID", "job-2 ALREADY_VOTED");

  const count = async () =>
    (await quorate("outcomes", "--json", "--node", urls[0]!)).stdout.trim().split("\n").length;
  await soon(() => linesIn("SELECT count(*) FROM outcome")).toEqual(
    Array(2).fill([`${await count()}`]),
  );
});
