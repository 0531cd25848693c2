import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { glob, mkdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { promisify } from "node:util";
import { appCommand } from "@quorate/dev/cluster";
import pg from "pg";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { newDirectory, soon } from "./world.ts";

const ROOT = join(import.meta.dirname, "../../..");
const page = await readFile(join(ROOT, "docs/build/clients.md"), "utf8");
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

/** It runs on the client's own package here. package.test.ts has the one of "quorate/client". */
const exampleIn = (heading: string, language: string): string =>
  new RegExp(`^#+ ${heading}\n[^]*?^\`\`\`${language}\n([^]*?)^\`\`\``, "m")
    .exec(page)?.[1]
    .replace("quorate/client", "@quorate/api") ?? expect.fail(heading);

/** Starts an example as a trustee's program, until it is killed or the test ends. */
function startExample(trustee: 1 | 2, program: string, file: string) {
  const exports = exampleIn("Clients", "sh")
    .replace("http://127.0.0.1:7701", urls[trustee - 1]!)
    .replace("trustee-1", `trustee-${trustee}`);
  const words = ["-c", `${exports}exec "$@"`, "sh", program, file];
  const env = { PATH: process.env["PATH"], DATABASE_URL: postgresUrl };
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
  "the %s example outlasts a node that is down, votes, sees the end, and follows events",
  { timeout: 180_000 },
  async ([language, heading, program, needed = program], { skip }) => {
    await run(needed, "--version").catch(() => skip(`${needed} is not installed`));
    const file = join(project, `example.${language}`);
    await writeFile(file, exampleIn(heading, language).replaceAll("tx-1", `tx-${language}`));
    await dev("stop", "trustee-1");
    const { printed } = startExample(1, program, file);
    await dev("restart", "trustee-1");
    await vote(2, `tx-${language}`, "42");
    await soon(printed, 90_000).toMatch(/CONFIRMED.*42[^]*hello/);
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
      start: () => startExample(1, process.execPath, "backend.ts"),
      query: async (sql: string) => (await postgres.query(sql)).rows,
    },
    {
      start: () => startExample(2, "python3", "backend.py"),
      query: async (sql: string) => sqlite.prepare(sql).all(),
    },
  ];
}

async function forgetIdInFeeds(txId: string) {
  for (const trustee of ["trustee-1", "trustee-2"]) {
    await dev("stop", trustee);
    for await (const path of glob(`${project}/.quorate/dev/*/cluster/${trustee}/**/*.feed`)) {
      using feed = new DatabaseSync(path);
      feed.prepare("UPDATE entry SET tx_id = NULL WHERE tx_id = ?").run(txId);
      // Otherwise the change counts as damage. The node computes the checksums again.
      feed.exec("DELETE FROM entry_checksum; DELETE FROM bucket");
      feed.exec("UPDATE checksummed SET through = 0");
    }
    await dev("restart", trustee);
  }
}

test("the two recipes agree on each retry, and store each outcome once across crashes and refused cursors", {
  timeout: 300_000,
}, async ({ skip }) => {
  await run("python3", "--version").catch(() => skip("python3 is not installed"));
  const backends = await prepareBackends();
  const inBoth = (sql: string) => Promise.all(backends.map(({ query }) => query(sql)));
  const linesIn = async (sql: string) =>
    (await inBoth(sql)).map((rows) => rows.map((row) => Object.values(row).join(" ")).toSorted());
  const outcomes = () =>
    linesIn("SELECT tx_id, kind, coalesce(value, '-') FROM outcome WHERE tx_id LIKE '%:%'");
  const addJobs = (...names: string[]) =>
    inBoth(
      `INSERT INTO job (name, value) VALUES ${names.map((name) => `('${name}', '42')`).join()}`,
    );
  const expected: string[] = [];
  const expectOutcomes = async (...more: string[]) => {
    expected.push(...more);
    await soon(outcomes, 120_000).toEqual([expected.toSorted(), expected.toSorted()]);
  };
  let running = backends.map(({ start }) => start());
  const crash = async (meanwhile: () => Promise<unknown>) => {
    await Promise.all(running.map(({ kill }) => kill()));
    await meanwhile();
    running = backends.map(({ start }) => start());
  };
  await soon(() => linesIn("SELECT id FROM feed")).toEqual([["1"], ["1"]]);

  // The trustees disagree on this job for good.
  for (const [i, { query }] of backends.entries())
    await query(`INSERT INTO job (name, value) VALUES ('split', '${i}')`);
  // This abort is stored before its job exists.
  await vote(1, "early:1", "1");
  await vote(2, "early:1", "2").catch(() => {});
  const early = "SELECT kind FROM outcome WHERE tx_id = 'early:1'";
  await soon(() => linesIn(early), 120_000).toEqual([["abort"], ["abort"]]);

  // More than a batch.
  const names = Array.from({ length: 260 }, (_, i) => `job-${i}`);
  await addJobs("early", ...names);
  await soon(
    () => inBoth("SELECT 1 FROM outcome WHERE tx_id LIKE 'job-%'"),
    120_000,
  ).not.toContainEqual([]);
  await crash(() => dev("restart", "trustee-2"));
  await inBoth(exampleIn("What a backend must do", "sql"));
  await expectOutcomes(
    ...["early:2", "invoice-17:1", ...names.map((name) => `${name}:1`)].map(
      (txId) => `${txId} result 42`,
    ),
    ...["early:1", "split:1", "split:2", "split:3"].map((txId) => `${txId} abort -`),
  );

  // Each backend gets the other node's cursor, and loses a row that it must read again. The feeds
  // now list that result without its id, and its job still waits, behind one with a malformed name.
  await crash(async () => {
    await forgetIdInFeeds("job-0:1");
    await inBoth(`INSERT INTO job (name, value, answer)
      VALUES ('bad name', '42', 'TX_ID_INVALID'), ('job-0', '42', 'RECORDED')`);
    const cursors = (await linesIn("SELECT cursor FROM feed")).flat().toReversed();
    for (const [i, { query }] of backends.entries())
      await query(`UPDATE feed SET cursor = '${cursors[i]}'`);
    await inBoth("DELETE FROM outcome WHERE tx_id = 'job-0:1'");
  });
  await expectOutcomes();
  for (const { printed } of running) expect(printed()).toContain("another node's feed");
  await inBoth("DELETE FROM job WHERE name = 'bad name'");
  await soon(() => linesIn("SELECT tx_id FROM job")).toEqual([["split:3"], ["split:3"]]);

  // The node refuses these values. With "split", the first 1,024 jobs end before "z".
  const refused = Array.from({ length: 1_022 }, (_, i) => `('a-${i}', '', 'VALUE_INVALID')`);
  await inBoth(`INSERT INTO job (name, value, answer)
    VALUES ${refused.join()}, ('y', '', NULL), ('z', '', NULL)`);
  const unanswered = () => linesIn("SELECT name FROM job WHERE answer IS NULL AND name > 'x'");
  await soon(unanswered).toEqual([["z"], ["z"]]);

  const { stdout } = await quorate("outcomes", "--json", "--node", urls[0]!);
  const listed = stdout.trim().split("\n");
  expect(listed.filter((line) => JSON.parse(line).txId === null)).toHaveLength(1);
  expect(listed).toHaveLength((await backends[0].query("SELECT 1 FROM outcome")).length);
});
