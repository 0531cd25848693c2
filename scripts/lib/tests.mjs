import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join, relative } from "node:path";

import { capture, captureAtLowPriority, failureText, runAttached } from "./exec.mjs";
import { dueGates, GATES, PASSED_FILE, passGates } from "./gates.mjs";
import { elapsed, say } from "./log.mjs";
import { CACHE, ROOT } from "./paths.mjs";

const FORMAT = { name: "format", command: "biome", args: ["format", "."] };
const TYPES = { name: "types", command: "tsc", args: ["-b"] };
const LINT = { name: "lint", command: "oxlint", args: ["--type-aware"] };
/** It takes 7 s of a core, so `npm test` leaves it out. */
const UNUSED = { name: "unused exports", command: "knip", args: ["--reporter", "compact"] };
const STATIC_CHECKS = [FORMAT, TYPES, LINT, UNUSED];

/** It counts as one test. */
const BROWSER = { name: "browser", file: "test/e2e/browser/main.ts" };
/** A program's exit code when this machine lacks what it needs; it says what. */
const NOT_RUN = 3;
/** The entry modules of the programs that most tests start. */
const PROGRAMS = [
  "packages/cli/src/main.ts",
  "packages/node/src/main.ts",
  "packages/etcd-mode/src/submitter-program/main.ts",
  "test/kit/hooks/node-process.ts",
  "test/kit/hooks/submitter-process.ts",
];
const NOT_SLOW = "--tags-filter=!slow";
/** Unit tests wait on timers too, so the cores carry one more worker. */
const UNIT_WORKERS = `--maxWorkers=${availableParallelism() + 1}`;
const PROGRESS_REPORTER = join(ROOT, "scripts", "lib", "progress-reporter.mjs");
const TIMES_FILE = join(CACHE, "test-times.json");
const SLOWEST_SHOWN = 10;
const FAILURE_CHARS_SHOWN = 600;

/**
 * Runs the static checks and the quick tests; with `all` the long ones too; given arguments, vitest alone with them.
 *
 * The last line on standard output is `N passed, N failed`. Resolves to 0 only
 * when nothing failed and something ran.
 */
export function runTests({ args, env, all }) {
  if (args.length > 0) return runPlan(({ vitest }) => vitest("selected", args), { env });
  if (all) return runPlan(runAll, { env });
  // Its few workers load each module once, so writing the compile cache costs more than it saves.
  const uncached = { ...env, NODE_DISABLE_COMPILE_CACHE: "1" };
  return runPlan(runQuick, { env: uncached, reporter: PROGRESS_REPORTER });
}

/** `npm run check -- gated`. Resolves to the exit code. */
export async function runGates({ env, names }) {
  let unrecorded = [];
  const plan = async ({ gate }) => {
    unrecorded = await passGates(names, gate);
  };
  const code = await runPlan(plan, { env });
  if (code !== 0 || unrecorded.length === 0) return code;
  say(`NOT RUN: tests of ${unrecorded.join(", ")} were skipped. Run this under .ci/servers`);
  return NOT_RUN;
}

/** Gives the plan its steps, and then reports their results and times. Resolves to the exit code. */
async function runPlan(plan, { env, reporter }) {
  const startedMs = performance.now();
  const results = [];
  const step = async (name, work) => {
    const beginMs = performance.now();
    const result = { files: [], ...(await work()) };
    results.push({ ...result, name, atMs: beginMs - startedMs, ms: performance.now() - beginMs });
    return result;
  };
  const vitest = (label, extra, run = runAttached) =>
    step(label, () => runVitest({ label, extra, env, run, reporter }));
  await plan({
    vitest,
    bundle: () =>
      step("bundling", async () => {
        env = { ...env, TEST_BUNDLES: await bundlePrograms(env) };
        return { passed: 0, failed: 0 };
      }),
    check: (check, run) => step(check.name, () => runCheck(check, env, run)),
    projects: (names, run) => {
      const projects = names.flatMap((name) => ["--project", name]);
      return vitest(names.join("+"), [...projects, NOT_SLOW], run);
    },
    gate: (name) => {
      const { test, env: own } = GATES[name];
      const request = { label: name, extra: [test, NOT_SLOW], run: runAttached };
      return step(name, () => runVitest({ ...request, env: { ...env, ...own } }));
    },
    program: (program) => step(program.name, () => runProgram({ env, ...program })),
  });
  const files = results.flatMap((result) => result.files);
  const sum = (field) => results.reduce((total, result) => total + result[field], 0);
  const total = { passed: sum("passed"), failed: sum("failed") };
  if (files.length === 0) {
    say("no test ran");
    total.failed += 1;
  }
  saveTimes(results);
  const longest = files.toSorted((a, b) => b.ms - a.ms).slice(0, SLOWEST_SHOWN);
  say(`\nThe slowest files:\n${timesOf(longest)}\n\nThe steps:\n${timesOf(results)}\n`);
  say(`All of it took ${elapsed(startedMs)}. ${relative(ROOT, TIMES_FILE)} has each time.`);
  for (const { name, failures } of files)
    for (const failure of failures) say(`FAIL ${name} > ${failure.slice(0, FAILURE_CHARS_SHOWN)}`);
  process.stdout.write(`${summaryLine(total)}\n`);
  return total.failed === 0 ? 0 : 1;
}

/** `npm test`. The projects are those of vitest.config.ts. */
async function runQuick({ check, vitest }) {
  // The type check writes declaration files, so it ends before lint and tests read the tree.
  await Promise.all([check(FORMAT), check(TYPES)]);
  const runProjects = async () => {
    await vitest("unit", ["--project", "unit", UNIT_WORKERS, NOT_SLOW]);
    await vitest("servers", ["--project", "servers", NOT_SLOW]);
  };
  await Promise.all([check(LINT, captureAtLowPriority), runProjects()]);
}

/** `npm run test:all`. The last steps leave a core idle at times, so what only computes runs beside them. */
async function runAll({ check, bundle, vitest, projects, program, gate }) {
  await Promise.all([check(FORMAT), check(TYPES), bundle()]);
  await vitest("unit", ["--project", "unit", "--project", "sweeps", UNIT_WORKERS, NOT_SLOW]);
  await Promise.all([projects(["servers", "long"]), projects(["waiting"], printAtEnd(capture))]);
  const compute = async () => {
    await check(LINT, captureAtLowPriority);
    await check(UNUSED, captureAtLowPriority);
    await projects(["seeded", "models"], printAtEnd(captureAtLowPriority));
  };
  const runOthers = async () => {
    await Promise.all([projects(["dev"]), program(BROWSER)]);
    await projects(["alone"]);
  };
  await Promise.all([compute(), runOthers()]);
  for (const name of dueGates()) {
    say(
      `The inputs of ${name} have changed. Run npm run check -- gated, and commit ${PASSED_FILE}.`,
    );
    await gate(name);
  }
}

/** Each program's bundle by its entry module, as JSON. One that fails is left to the tests that need it. */
async function bundlePrograms(env) {
  const script = join(ROOT, "scripts", "bundle.mjs");
  const bundles = {};
  const bundle = async (entry) => {
    const { code, output } = await capture(process.execPath, [script, entry], { env });
    if (code === 0) bundles[entry] = output.trim().split("\n").at(-1);
  };
  await Promise.all(PROGRAMS.map((file) => bundle(join(ROOT, file))));
  return JSON.stringify(bundles);
}

/** A way to run a program that prints the output when it has ended, and resolves to the exit code. */
function printAtEnd(run) {
  return async (command, args, options) => {
    const { code, output } = await run(command, args, options);
    process.stdout.write(output);
    return code;
  };
}

/** Format, types, lint and unused exports. Resolves to the exit code. */
export async function runChecks({ env }) {
  let failed = 0;
  for (const check of STATIC_CHECKS) failed += (await runCheck(check, env)).failed;
  return failed === 0 ? 0 : 1;
}

/** The line that tools read. */
export function summaryLine({ passed, failed }) {
  return `${passed} passed, ${failed} failed`;
}

function timesOf(timed) {
  return timed.map(({ name, ms }) => `${(ms / 1000).toFixed(1).padStart(7)} s  ${name}`).join("\n");
}

/** Saves when each step began, and how long it and each of its files took. */
function saveTimes(results) {
  const steps = results.map(({ name, atMs, ms, files }) => ({
    name,
    atMs: Math.round(atMs),
    ms: Math.round(ms),
    files: Object.fromEntries(files.map((file) => [file.name, Math.round(file.ms)])),
  }));
  mkdirSync(CACHE, { recursive: true });
  writeFileSync(TIMES_FILE, `${JSON.stringify(steps, null, 2)}\n`);
}

async function runCheck({ name, command, args }, env, run = capture) {
  const startedMs = performance.now();
  const file = join(ROOT, "node_modules", ".bin", command);
  const { code, output } = await run(file, args, { env });
  say(`${code === 0 ? "ok  " : "FAIL"} ${name} ${elapsed(startedMs)}`);
  if (code !== 0) say(failureText(command, args, code, output));
  return code === 0 ? { passed: 1, failed: 0 } : { passed: 0, failed: 1 };
}

async function runProgram({ env, name, file }) {
  const startedMs = performance.now();
  const code = await runAttached(
    process.execPath,
    ["--conditions=@quorate/source", join(ROOT, file)],
    { env },
  );
  if (code === NOT_RUN) {
    say(`NOT RUN: ${name}`);
    return { passed: 0, failed: 0 };
  }
  say(`${code === 0 ? "ok  " : "FAIL"} ${name} ${elapsed(startedMs)}`);
  return code === 0 ? { passed: 1, failed: 0 } : { passed: 0, failed: 1 };
}

async function runVitest({ label, extra, env, run, reporter = "default" }) {
  const startedMs = performance.now();
  const report = join(CACHE, `vitest-${label}.json`);
  mkdirSync(CACHE, { recursive: true });
  // A report left by an earlier run must not speak for a run that crashed.
  rmSync(report, { force: true });
  const vitest = join(ROOT, "node_modules", "vitest", "vitest.mjs");
  const reporters = [`--reporter=${reporter}`, "--reporter=json", `--outputFile.json=${report}`];
  const code = await run(process.execPath, [vitest, "run", ...extra, ...reporters], { env });
  say(`${code === 0 ? "ok  " : "FAIL"} vitest (${label}) ${elapsed(startedMs)}`);
  let text = null;
  try {
    text = readFileSync(report, "utf8");
  } catch {
    say(`vitest (${label}) left no report`);
  }
  return readResults({ text, code });
}

/**
 * Passed and failed tests of one vitest run, and how long each file took, given its JSON report (or null) and exit code.
 *
 * A file that fails before its tests run counts as one failure, and so does a
 * run that ends badly although every test passed.
 */
function readResults({ text, code }) {
  let report;
  try {
    report = JSON.parse(text ?? "");
  } catch {
    return { passed: 0, failed: 1, files: [] };
  }
  const files = report.testResults.map(
    ({ name, startTime, endTime, message, assertionResults }) => ({
      name: relative(ROOT, name),
      ms: endTime - startTime,
      failures: assertionResults
        .filter(({ status }) => status === "failed")
        .map(({ title, failureMessages }) => `${title}: ${failureMessages[0]}`)
        .concat(message ? [message] : []),
    }),
  );
  const passed = report.numPassedTests;
  const brokenFiles = report.testResults.filter(
    (file) =>
      file.status === "failed" && !file.assertionResults.some(({ status }) => status === "failed"),
  ).length;
  const failed = report.numFailedTests + brokenFiles;
  const skipped = report.testResults
    .flatMap((file) => file.assertionResults)
    .filter(({ status, tags }) => status === "skipped" && !tags.includes("slow")).length;
  return { passed, failed: failed === 0 && code !== 0 ? 1 : failed, skipped, files };
}
