// Runs inside vitest's worker, and runs one test file for each request of `test-process.ts`.
// The modules stay loaded, so a mutant costs only the tests that reach it.
import { flushCompileCache, registerHooks } from "node:module";
import { connect } from "node:net";
import { join, relative } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath, pathToFileURL } from "node:url";
import { type RunnerTask, type RunnerTestCase, type RunnerTestFile, TestRunner } from "vitest";
import type { Reply, Request, TestResult } from "./test-process.ts";

const ROOT = process.cwd();
const pathOf = (url: string): string => relative(ROOT, fileURLToPath(url));
const cpuMs = (): number => (process.cpuUsage().user + process.cpuUsage().system) / 1_000;

/** The instrumented code reads its switches here, and counts how often it passes each of them. */
const stryker = (globalThis["__stryker__"] ??= {});
const coverage = (stryker.mutantCoverage = { static: {}, perTest: {} });

const socket = connect(process.env["MUTATE_SOCKET"]);
const requests = createInterface({ input: socket })[Symbol.asyncIterator]();
socket.write(`${process.pid}\n`);

let request: Request | undefined;
let tests: TestResult[] = [];
let imports: [string, string][] = [];
let failure: string | null = null;
let testStartMs = 0;
let loads = 0;

registerHooks({
  resolve(specifier, context, nextResolve) {
    const resolved = nextResolve(specifier, context);
    const { url } = resolved;
    if (!url.startsWith("file:") || url.includes("/node_modules/")) return resolved;
    if (context.parentURL?.startsWith("file:"))
      imports.push([pathOf(context.parentURL), pathOf(url)]);
    if (url.includes("?") || !request?.reload?.includes(pathOf(url))) return resolved;
    return { ...resolved, url: `${url}?mutant=${request.mutant}` };
  },
});

for (const event of ["uncaughtException", "unhandledRejection"])
  process.on(event, (error) => {
    // Vitest has one listener too. A third belongs to a test that expects the error.
    if (process.listenerCount(event) <= 2) failure ??= `${event}: ${error}`;
  });

/** The first error of a file or suite itself: one from loading it, or from a hook. */
function errorOutsideTests(task: RunnerTask): string | undefined {
  if (task.type === "test") return undefined;
  return task.result?.errors?.[0]?.message ?? task.tasks.map(errorOutsideTests).find(Boolean);
}

function replyTo({ mutant }: Request, file: RunnerTestFile): Reply {
  const isEndless = stryker.hitCount > stryker.hitLimit;
  const reply = { tests, failure: failure ?? errorOutsideTests(file) ?? null, isEndless };
  if (mutant !== undefined) return reply;
  // The next process starts faster, and this one always ends by SIGKILL.
  flushCompileCache();
  return { ...reply, hitsByTest: coverage.perTest, hitsOutsideTests: coverage.static, imports };
}

// oxlint-disable-next-line import/no-default-export -- vitest loads the default export
export default class MutantRunner extends TestRunner {
  override async importFile(path: string) {
    if (request === undefined) return;
    loads += 1;
    const url = `${pathToFileURL(path).href}?load=${loads}`;
    await import(url);
  }

  override async onBeforeRunTask(test: RunnerTestCase) {
    const isWanted = request.tests?.includes(test.id) ?? !test.tags?.includes("slow");
    const isKilled = request.mutant !== undefined && tests.some(({ hasPassed }) => !hasPassed);
    if (!isWanted || isKilled) test.mode = "skip";
    await super.onBeforeRunTask(test);
    if (test.mode !== "run") return;
    stryker.currentTestId = test.id;
    testStartMs = cpuMs();
  }

  override onAfterRunTask(test: RunnerTestCase) {
    super.onAfterRunTask(test);
    stryker.currentTestId = undefined;
    const hasPassed = test.result?.state !== "fail";
    tests.push({ id: test.id, name: test.name, hasPassed, cpuMs: cpuMs() - testStartMs });
  }

  // oxlint-disable-next-line typescript/no-misused-promises -- vitest awaits this hook
  override async onAfterRunFiles(files: RunnerTestFile[]) {
    super.onAfterRunFiles(files);
    stryker.activeMutant = undefined;
    if (request !== undefined) socket.write(`${JSON.stringify(replyTo(request, files[0]))}\n`);
    const next = await requests.next();
    if (next.done) return;
    request = JSON.parse(next.value);
    tests = [];
    imports = [];
    failure = null;
    Object.assign(coverage, { static: {}, perTest: {} });
    Object.assign(stryker, {
      activeMutant: request.mutant,
      hitCount: 0,
      hitLimit: request.hitsMax,
    });
    // Vitest is iterating over this list, and has no other way to keep a worker between runs.
    globalThis["__vitest_worker__"].ctx.files.push({ filepath: join(ROOT, request.file) });
  }
}
