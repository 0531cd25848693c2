import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { exitCodeOf, runSuites, tableOf } from "./run-suites.ts";
import { NEW_FOLDER } from "./suites.ts";

/** Suites that are lines of the shell. Each notes its name when it begins. */
function setUp() {
  const directory = mkdtempSync(join(tmpdir(), "quorate-suites-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = (...names) => join(directory, ...names);
  const run = (lines: Record<string, string>, options = {}) =>
    runSuites({
      suites: Object.entries(lines).map(([name, line]) => ({
        name,
        order: name === "trustees" ? "trustees" : null,
        command: [`cd "${directory}"; printf '${name} ' >> played; ${line}`, NEW_FOLDER],
        isBackground: name === "background",
        needs: { network: ["ip", "iptables"], chart: ["helm"] }[name] ?? [],
      })),
      launcher: ["sh", "-c"],
      machine: { has: () => true },
      directory,
      readVersion: () => "v1",
      resume: false,
      say: () => {},
      signal: new AbortController().signal,
      ...options,
    });
  return { path, run, played: () => readFileSync(path("played"), "utf8").trim() };
}

const verdictsOf = (results) => results.map(({ verdict }) => verdict);

test("a background suite runs beside the others, at a lower priority, and keeps its row", async () => {
  const { run, path } = setUp();
  const results = await run({
    background: "nice > low; until [ -e usual ]; do sleep 0.05; done; exit 1",
    a: "nice > usual",
  });
  expect(verdictsOf(results)).toEqual(["failed", "ok"]);
  const nicenessOf = (file: string) => Number(readFileSync(path(file), "utf8"));
  expect(nicenessOf("low")).toBeGreaterThan(nicenessOf("usual"));
});

test("every suite is played after a failure too, and the table names the log of each that is not ok", async () => {
  const { run, path } = setUp();
  const results = await run({ a: "echo why >&2; exit 1", b: "exit 3", c: "kill -9 $$", d: "true" });
  expect(tableOf(results.map((result) => ({ ...result, seconds: 90 })))).toEqual([
    "SUITE  RESULT      MINUTES  NOTE",
    `a      failed          1.5  ${path("v1/a.log")}`,
    `b      incomplete      1.5  ${path("v1/b.log")}`,
    `c      failed          1.5  ${path("v1/c.log")}`,
    "d      ok              1.5",
    "",
    "2 failed, 1 incomplete, 1 ok",
  ]);
  expect(readFileSync(path("v1/a.log"), "utf8")).toBe("why\n");
  const [, incomplete, , ok] = results;
  expect([results, [incomplete, ok], [ok]].map(exitCodeOf)).toEqual([1, 3, 0]);
});

test("a missing program is installed before its suite", async () => {
  const { run, played } = setUp();
  const installed = ["ip"];
  const machine = {
    has: (program) => installed.includes(program),
    install: async (packages) => void installed.push(...packages),
  };
  expect(verdictsOf(await run({ network: "true" }, { machine }))).toEqual(["ok"]);
  expect([installed, played()]).toEqual([["ip", "iptables"], "network"]);
});

test("a suite whose program can't be installed fails unplayed, and the table says what is missing", async () => {
  const { run, played, path } = setUp();
  const machine = {
    has: (program) => program === "iptables",
    install: () => Promise.reject(new Error("no root")),
  };
  const lines = {
    network: "true",
    chart: "true",
    disk: "echo '  NOT PLAYED: it needs a tmpfs'; exit 3",
  };
  const results = await run(lines, { machine });
  expect(tableOf(results.map((result) => ({ ...result, seconds: 0 }))).slice(1, 4)).toEqual([
    "network  failed          0.0  it needs ip (no root): apt-get install iproute2",
    "chart    failed          0.0  it needs helm: .ci/servers npm run test:release",
    `disk     incomplete      0.0  it needs a tmpfs; ${path("v1/disk.log")}`,
  ]);
  expect([played(), exitCodeOf(results)]).toEqual(["disk", 1]);
});

test("a suite gets its order, and a new folder each time", async () => {
  const { run } = setUp();
  const lines = {
    trustees: 'test "$SCENARIOS_ORDER" = trustees && mkdir "$0"',
    other: 'test "$SCENARIOS_ORDER" = etcd',
  };
  await run(lines);
  expect(verdictsOf(await run(lines))).toEqual(["ok", "ok"]);
});

test("a resumed run skips only what has passed on the same version", async () => {
  const { run, played, path } = setUp();
  await run({ a: "true", b: "exit 1", c: "exit 3", d: "true" });
  writeFileSync(path("v1/d.json"), '{"name":"d","verdict":"ok"');
  const mended = { a: "true", b: "true", c: "true", d: "true" };
  const results = await run(mended, { resume: true });
  expect(results.map(({ resumed }) => resumed)).toEqual([true, false, false, false]);
  expect(played()).toBe("a b c d b c d");
  await run({ a: "true" }, { resume: true, readVersion: () => "v2" });
  expect(played()).toBe("a b c d b c d a");
});

test("an interrupted run lets its suite clear up, and is resumed there, whatever an older run found", async () => {
  const { run, played, path } = setUp();
  const quick = { a: "true", b: "true", c: "true" };
  await run(quick);
  const stopped = new AbortController();
  const waiting =
    "trap 'touch cleared; exit 0' TERM; touch waits; for _ in $(seq 900); do sleep 0.1; done";
  const running = run({ ...quick, b: waiting }, { signal: stopped.signal });
  await expect.poll(() => existsSync(path("waits"))).toBe(true);
  stopped.abort();
  expect(verdictsOf(await running)).toEqual(["ok", "not played", "not played"]);
  expect(existsSync(path("cleared"))).toBe(true);
  expect(exitCodeOf(await run(quick, { resume: true }))).toBe(0);
  expect(played()).toBe("a b c a b b c");
});

test("a suite during which the checkout changes counts for no version", async () => {
  const { run, played, path } = setUp();
  const readVersion = () => (existsSync(path("edit")) ? "v2" : "v1");
  const results = await run({ a: "touch edit", b: "true" }, { readVersion });
  expect(verdictsOf(results)).toEqual(["not played", "not played"]);
  await run({ a: "true" }, { resume: true });
  expect(played()).toBe("a a");
});
