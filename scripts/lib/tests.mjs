import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { join, relative } from "node:path";

import { capture, failureText, runAttached } from "./exec.mjs";
import { elapsed, say } from "./log.mjs";
import { CACHE, ROOT } from "./paths.mjs";

const STATIC_CHECKS = [
  { name: "format", command: "biome", args: ["format", "."] },
  { name: "types", command: "tsc", args: ["-b"] },
  { name: "lint", command: "oxlint", args: ["--type-aware"] },
];

/** Projects of vitest.config.ts, in order: those of `npm test`, and those that `npm run test:all` adds. */
const QUICK = ["unit", "servers"];
const LONG = ["long", "alone"];
/** Programs that `npm run test:all` adds; each counts as one test. */
const PROGRAMS = [{ name: "browser", file: "test/browser/main.ts" }];
/** Their exit code when this machine lacks what they need; they say what. */
const NOT_RUN = 3;
const SLOWEST_SHOWN = 10;
const FAILURE_CHARS_SHOWN = 600;

/**
 * Runs the static checks and the quick tests; with `all` the long ones too; given arguments, vitest alone with them.
 *
 * The last line on standard output is `N passed, N failed`. Resolves to 0 only
 * when nothing failed and something ran.
 */
export async function runTests({ node, args, env, all }) {
  const startedMs = performance.now();
  const total = { passed: 0, failed: 0 };
  const add = ({ passed, failed }) => {
    total.passed += passed;
    total.failed += failed;
  };
  const files = [];
  const vitest = async (label, extra) => {
    const result = await runVitest({ node, label, extra, env });
    files.push(...result.files);
    add(result);
  };
  if (args.length > 0) await vitest("selected", args);
  else {
    for (const check of STATIC_CHECKS) add(await runCheck(check, env));
    for (const project of all ? [...QUICK, ...LONG] : QUICK)
      await vitest(project, ["--project", project]);
    if (all) for (const program of PROGRAMS) add(await runProgram({ node, env, ...program }));
  }
  if (files.length === 0) {
    say("no test ran");
    total.failed += 1;
  }
  say(
    `\nThe slowest files:\n${slowest(files).join("\n")}\n\nAll of it took ${elapsed(startedMs)}.`,
  );
  for (const { name, failures } of files)
    for (const failure of failures) say(`FAIL ${name} > ${failure.slice(0, FAILURE_CHARS_SHOWN)}`);
  process.stdout.write(`${summaryLine(total)}\n`);
  return total.failed === 0 ? 0 : 1;
}

/** Format, types and lint alone. Resolves to the exit code. */
export async function runChecks({ env }) {
  let failed = 0;
  for (const check of STATIC_CHECKS) failed += (await runCheck(check, env)).failed;
  return failed === 0 ? 0 : 1;
}

/** The line that tools read. */
export function summaryLine({ passed, failed }) {
  return `${passed} passed, ${failed} failed`;
}

function slowest(files) {
  return files
    .toSorted((a, b) => b.ms - a.ms)
    .slice(0, SLOWEST_SHOWN)
    .map(({ name, ms }) => `${(ms / 1000).toFixed(1).padStart(7)} s  ${name}`);
}

async function runCheck({ name, command, args }, env) {
  const startedMs = performance.now();
  const file = join(ROOT, "node_modules", ".bin", command);
  const { code, output } = await capture(file, args, { env });
  say(`${code === 0 ? "ok  " : "FAIL"} ${name} ${elapsed(startedMs)}`);
  if (code !== 0) say(failureText(command, args, code, output));
  return code === 0 ? { passed: 1, failed: 0 } : { passed: 0, failed: 1 };
}

async function runProgram({ node, env, name, file }) {
  const startedMs = performance.now();
  const code = await runAttached(node, ["--conditions=@quorate/source", join(ROOT, file)], { env });
  if (code === NOT_RUN) {
    say(`NOT RUN: ${name}`);
    return { passed: 0, failed: 0 };
  }
  say(`${code === 0 ? "ok  " : "FAIL"} ${name} ${elapsed(startedMs)}`);
  return code === 0 ? { passed: 1, failed: 0 } : { passed: 0, failed: 1 };
}

async function runVitest({ node, label, extra, env }) {
  const report = join(CACHE, `vitest-${label}.json`);
  mkdirSync(CACHE, { recursive: true });
  // A report left by an earlier run must not speak for a run that crashed.
  rmSync(report, { force: true });
  const vitest = join(ROOT, "node_modules", "vitest", "vitest.mjs");
  const reporters = ["--reporter=default", "--reporter=json", `--outputFile.json=${report}`];
  const code = await runAttached(node, [vitest, "run", ...extra, ...reporters], { env });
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
  return { passed, failed: failed === 0 && code !== 0 ? 1 : failed, files };
}
