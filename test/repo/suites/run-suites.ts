import { spawn } from "node:child_process";
import { addAbortListener, once } from "node:events";
import { mkdir, open, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { atLowPriority } from "../../../scripts/lib/exec.mjs";
import { type Machine, provide } from "./programs.ts";
import { NEW_FOLDER, type Suite } from "./suites.ts";

/** A suite is incomplete when nothing failed, but this machine could not play all of it. */
export type Verdict = "ok" | "failed" | "incomplete" | "not played";

export interface SuiteResult {
  readonly name: string;
  readonly verdict: Verdict;
  readonly seconds: number;
  /** The file with its output. Null if it never began. */
  readonly log: string | null;
  /** What this machine lacks for it. */
  readonly missing?: string;
  /** An earlier run has played it. */
  readonly resumed: boolean;
}

export interface SuiteRun {
  readonly suites: readonly Suite[];
  /** The program, with its first arguments, that a suite's command is given to. */
  readonly launcher: readonly [string, ...string[]];
  readonly machine: Machine;
  /** Logs and results go into a folder below it, named by the version. */
  readonly directory: string;
  /** Names the code under test as it is now. */
  readonly readVersion: () => string;
  /** Skips the suites that have passed on this version. */
  readonly resume: boolean;
  readonly say: (text: string) => void;
  /** Ends the running suite, and begins no other. */
  readonly signal: AbortSignal;
}

/** The exit code by which a suite says that it is incomplete. */
export const INCOMPLETE = 3;

/**
 * Plays the suites one at a time, with one background suite beside it. It goes on after a failure,
 * and stores each result at once.
 */
export async function runSuites(run: SuiteRun): Promise<SuiteResult[]> {
  const { suites, say, signal } = run;
  const version = run.readVersion();
  const directory = join(run.directory, version);
  await mkdir(directory, { recursive: true });
  const fileOf = ({ name }: Suite): string => join(directory, `${name}.json`);
  // Else a later resumption would mix this run with an older one.
  if (!run.resume) for (const suite of suites) await rm(fileOf(suite), { force: true });

  let hasChanged = false;
  const resultOf = async (suite: Suite): Promise<SuiteResult> => {
    const { name } = suite;
    const stored = await readResult(fileOf(suite));
    if (stored?.verdict === "ok") return { ...stored, resumed: true };
    const notPlayed = { name, verdict: "not played", seconds: 0, resumed: false } as const;
    if (signal.aborted || hasChanged) return { ...notPlayed, log: null };
    const log = join(directory, `${name}.log`);
    say(`[${suites.indexOf(suite) + 1}/${suites.length}] ${name}: ${log}`);
    const result = await play(run, suite, log, join(directory, name));
    hasChanged ||= run.readVersion() !== version;
    if (hasChanged) say(`The checkout has changed during ${name}, so the run ends here.`);
    if (signal.aborted || hasChanged) return { ...notPlayed, log };
    say(`${name}: ${result.verdict} after ${result.seconds} s`);
    await writeFile(fileOf(suite), JSON.stringify(result));
    return result;
  };

  const results = new Map<Suite, SuiteResult>();
  const playInTurn = async (lane: readonly Suite[]): Promise<void> => {
    for (const suite of lane) results.set(suite, await resultOf(suite));
  };
  const lanes = Map.groupBy(suites, ({ isBackground }) => isBackground === true);
  await Promise.all(lanes.values().map(playInTurn));
  return suites.map((suite) => results.get(suite));
}

/** @returns null also for a file that a crash has cut */
async function readResult(file: string): Promise<SuiteResult | null> {
  try {
    return JSON.parse(await readFile(file, "utf8"));
  } catch {
    return null;
  }
}

async function play(
  { launcher, machine, signal }: SuiteRun,
  { name, order, command, needs, isBackground }: Suite,
  log: string,
  folder: string,
): Promise<SuiteResult> {
  const startedMs = performance.now();
  const missing = await provide(needs, machine);
  if (missing !== null)
    return { name, verdict: "failed", seconds: 0, log: null, missing, resumed: false };
  await rm(folder, { recursive: true, force: true });
  await using output = await open(log, "w");
  const args = command.map((word) => (word === NEW_FOLDER ? folder : word));
  const line = [...launcher, ...args];
  const [program, ...words] = isBackground ? atLowPriority(line) : line;
  // Detached, so that Ctrl-C reaches it once: a second signal would cut its clearing up short.
  const child = spawn(program, words, {
    env: { ...process.env, SCENARIOS_ORDER: order ?? "etcd" },
    stdio: ["ignore", output.fd, output.fd],
    detached: true,
  });
  using _stopping = addAbortListener(signal, () => child.kill("SIGTERM"));
  const [code] = await once(child, "exit");
  const seconds = Math.round((performance.now() - startedMs) / 1_000);
  const result = { name, verdict: verdictOf(code), seconds, log, resumed: false };
  const reason =
    code === INCOMPLETE ? NOT_PLAYED.exec(await readFile(log, "utf8"))?.[1] : undefined;
  return reason === undefined ? result : { ...result, missing: reason };
}

/** How a scenario and the compose stack say what they have left out. */
const NOT_PLAYED = /(?:NOT PLAYED|Nothing was tested): (.+)/;

function verdictOf(exitCode: number | null): Verdict {
  if (exitCode === 0) return "ok";
  return exitCode === INCOMPLETE ? "incomplete" : "failed";
}

export function exitCodeOf(results: readonly SuiteResult[]): number {
  if (results.some(({ verdict }) => verdict === "failed")) return 1;
  return results.every(({ verdict }) => verdict === "ok") ? 0 : INCOMPLETE;
}

/** A row for each suite, and the totals. */
export function tableOf(results: readonly SuiteResult[]): string[] {
  const width = Math.max("SUITE".length, ...results.map(({ name }) => name.length));
  const row = (name: string, verdict: string, minutes: string, note: string): string =>
    `${name.padEnd(width)}  ${verdict.padEnd(10)}  ${minutes.padStart(7)}  ${note}`.trimEnd();
  const rows = results.map(({ name, verdict, seconds, log, missing, resumed }) => {
    const trouble = [missing, log].filter(Boolean).join("; ");
    const note = resumed ? "from an earlier run" : verdict === "ok" ? "" : trouble;
    return row(name, verdict, (seconds / 60).toFixed(1), note);
  });
  const totals = [...Map.groupBy(results, ({ verdict }) => verdict)].map(
    ([verdict, some]) => `${some.length} ${verdict}`,
  );
  return [row("SUITE", "RESULT", "MINUTES", "NOTE"), ...rows, "", totals.join(", ")];
}
