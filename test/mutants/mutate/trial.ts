// Finds the tests that reach each mutant, and runs them against it.
import { distanceOf } from "./files.ts";
import type { Mutant } from "./mutants.ts";
import type { Reply, Request, TestProcess } from "./test-process.ts";

/** `killed` includes a mutant that hangs or crashes a test. No test runs an `unreached` one. */
export type Outcome = "killed" | "survived" | "unreached";

/** A test file's run without any mutant. */
interface FileRun extends Reply {
  readonly file: string;
  readonly usedMs: number;
}

export interface Baseline {
  /** Each has only the tests that passed and were quick. */
  readonly runs: readonly FileRun[];
  /** Names each test or file that is left out, with the reason. */
  readonly leftOut: readonly string[];
}

/** A test file that needs longer than this is taken to hang. */
const BASELINE_LIMIT_MS = 300_000;
/** A mutant may take twice the time of the unchanged code, and this much more. */
const SPARE_MS = 2_000;
/** The further time for a run that loads modules. */
const LOADING_LIMIT_MS = 30_000;
/** A mutant may run its code this many times as often as the unchanged code does. */
const HITS_FACTOR = 100;

export async function runBaseline(
  tests: TestProcess,
  files: readonly string[],
  slowMs: number,
  onFile: (file: string) => void = () => {},
): Promise<Baseline> {
  const runs: FileRun[] = [];
  const leftOut: string[] = [];
  for (const file of files) {
    onFile(file);
    const reply = await tests.run({ file }, BASELINE_LIMIT_MS);
    if (reply === null || reply.failure !== null) {
      leftOut.push(`${file} fails without a mutant: ${reply?.failure ?? "it hangs or crashes"}`);
      continue;
    }
    const usable = reply.tests.filter(({ name, hasPassed, cpuMs }) => {
      if (hasPassed && cpuMs <= slowMs) return true;
      leftOut.push(`${file} > ${name} ${hasPassed ? "is slow" : "fails without a mutant"}`);
      return false;
    });
    runs.push({ ...reply, file, tests: usable });
  }
  return { runs, leftOut };
}

/** A module, and all modules that import it directly or indirectly. */
function withImporters(module: string, { runs }: Baseline): string[] {
  const importsOf = Map.groupBy(
    runs.flatMap((run) => run.imports),
    ([, imported]) => imported,
  );
  const found = new Set([module]);
  for (const one of found) for (const [importer] of importsOf.get(one) ?? []) found.add(importer);
  return [...found];
}

/** The runs that could kill a mutant, with the likeliest and cheapest first. */
export function planRuns({ id, file: source }: Mutant, baseline: Baseline) {
  // Code that runs outside tests, such as a module's constants, can affect each test that imports it.
  const isOutsideTests = baseline.runs.some((run) => id in run.hitsOutsideTests);
  const reload = isOutsideTests ? withImporters(source, baseline) : [];
  const counts = baseline.runs
    .flatMap((run) => [run.hitsOutsideTests, ...Object.values(run.hitsByTest)])
    .map((hits) => hits[id] ?? 0);
  const hitsMax = HITS_FACTOR * counts.reduce((sum, count) => sum + count, HITS_FACTOR);
  return baseline.runs
    .map((run) => {
      const reaching = run.tests.filter((test) => run.hitsByTest[test.id]?.[id] > 0);
      const tests = (reload.includes(run.file) ? run.tests : reaching).map((test) => test.id);
      return { run, request: { file: run.file, tests, mutant: id, hitsMax, reload } };
    })
    .filter(({ request }) => request.tests.length > 0)
    .toSorted(
      ({ run: a }, { run: b }) =>
        distanceOf(a.file, source) - distanceOf(b.file, source) || a.usedMs - b.usedMs,
    );
}

const hasFailed = (reply: Reply | null): boolean =>
  reply === null ||
  reply.failure !== null ||
  reply.isEndless ||
  reply.tests.some(({ hasPassed }) => !hasPassed);

async function runMutant(tests: TestProcess, request: Request, limitMs: number) {
  const { file } = request;
  if (!tests.hasLoaded(file)) await tests.run({ file, tests: [] }, limitMs + LOADING_LIMIT_MS);
  const isLoading = request.reload.length > 0;
  return tests.run(request, isLoading ? limitMs + LOADING_LIMIT_MS : limitMs);
}

/** Whether the tests fail with the mutant, and pass without it. */
async function isKilledBy(tests: TestProcess, request: Request, run: FileRun): Promise<boolean> {
  const limitMs = 2 * run.usedMs + SPARE_MS;
  const passesUnchanged = async (ids: readonly string[]) => {
    const reply = await tests.run({ file: run.file, tests: ids }, limitMs + LOADING_LIMIT_MS);
    if (hasFailed(reply)) await tests.stop();
    return !hasFailed(reply);
  };
  const reply = await runMutant(tests, request, limitMs);
  if (!hasFailed(reply)) return false;
  if (await passesUnchanged(reply?.tests.map(({ id }) => id) ?? request.tests)) return true;
  // A mutant has damaged the state of a module, or a test depends on an earlier one. So compare
  // runs of the whole file, each in a new process.
  const all = run.tests.map(({ id }) => id);
  if (!hasFailed(await runMutant(tests, { ...request, tests: all }, limitMs))) return false;
  await tests.stop();
  return passesUnchanged(all);
}

export async function tryMutant(
  tests: TestProcess,
  mutant: Mutant,
  baseline: Baseline,
): Promise<Outcome> {
  const plan = planRuns(mutant, baseline);
  for (const { run, request } of plan) if (await isKilledBy(tests, request, run)) return "killed";
  return plan.length === 0 ? "unreached" : "survived";
}
