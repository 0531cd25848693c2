import { addAbortListener } from "node:events";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { type LocalServers, startLocalServers } from "@quorate/dev/cluster";
import { find } from "./check/find.ts";
import { INNOCENCE, judge } from "./check/judge.ts";
import { awaitVerdicts, unexplainedRecords } from "./check/records.ts";
import { ORDER, startTestCluster } from "./cluster/cluster.ts";
import { standInForTrustees } from "./cluster/trustees.ts";
import type { FoundScenario } from "./find-scenarios.ts";
import { OpenLoad } from "./load/open-load.ts";
import { renderResult, type ScenarioResult } from "./report.ts";
import { NotRunError, type ScenarioContext, type ScenarioOutcome } from "./scenario.ts";
import { checkTrace } from "./trace-check.ts";

export interface RunRequest {
  readonly scenarios: readonly FoundScenario[];
  readonly directory: string;
  readonly short: boolean;
  /** Put over the settings of each scenario that has them. */
  readonly settings: Readonly<Record<string, number>>;
  readonly say: (text: string) => void;
  readonly signal: AbortSignal;
}

const MINUTES_MAX = 10;

/** Plays scenarios one after another. What one breaks off with is its result; only an abort ends the run. */
export async function runScenarios(request: RunRequest): Promise<readonly ScenarioResult[]> {
  const { directory, say, signal } = request;
  const results: ScenarioResult[] = [];
  let shared: LocalServers | null = null;
  let count = 0;
  const stopServers = async (): Promise<void> => {
    const running = shared;
    shared = null;
    await running?.stop();
  };
  const servers: ScenarioContext["servers"] = async (options = {}) => {
    const wanted = ORDER === "trustees" ? 0 : options.etcdMembers;
    const members = shared?.order === "etcd" ? shared.etcd.members.length : 0;
    if (wanted !== undefined && wanted !== members) await stopServers();
    if (shared !== null) return shared;
    const etcdMembers = wanted ?? 1;
    say(`starting ${etcdMembers > 0 ? `etcd (${etcdMembers}), PostgreSQL and ` : ""}Anvil`);
    const place = join(directory, `servers-${++count}`);
    shared = await startLocalServers({ directory: place, etcdMembers, signal });
    return shared;
  };
  try {
    for (const found of request.scenarios) {
      const result = await playOne(found, servers, request);
      results.push(result);
      say(`${renderResult(result)}\n`);
      // What it has left broken must not fail the next one.
      if (!result.ok) await stopServers();
    }
    return results;
  } finally {
    await stopServers();
  }
}

async function playOne(
  { group, scenario }: FoundScenario,
  servers: ScenarioContext["servers"],
  request: RunRequest,
): Promise<ScenarioResult> {
  const startedMs = performance.now();
  const over = AbortSignal.timeout((scenario.minutesMax ?? MINUTES_MAX) * 60_000);
  const failed = new AbortController();
  const directory = join(request.directory, scenario.name);
  await mkdir(directory, { recursive: true });
  const tasks: (() => Promise<unknown>)[] = [];
  const own = Object.entries(scenario.settings ?? {});
  const context = contextOf(scenario.name, {
    short: request.short,
    settings: Object.fromEntries(own.map(([key, value]) => [key, request.settings[key] ?? value])),
    directory,
    signal: AbortSignal.any([request.signal, over, failed.signal]),
    say: (text) => request.say(`${scenario.name}: ${text}`),
    atEnd: (task) => void tasks.push(task),
    servers,
  });
  context.say(scenario.summary);
  let outcome: ScenarioOutcome | null = null;
  let failure: unknown = null;
  try {
    outcome = await orAborted(scenario.play(context), context.signal);
  } catch (error) {
    failure = error;
  }
  // Without its defence an attack is meant to put a false value on the chain.
  const mayForge = scenario.forgesRecords === true || context.settings["undefended"] === 1;
  if (outcome !== null && !mayForge) await awaitVerdicts(directory);
  for (const task of tasks.toReversed())
    await task().catch((error: unknown) => context.say(`clearing up: ${String(error)}`));
  // Its other waits would keep the process alive until they end.
  if (outcome === null) failed.abort(failure);
  request.signal.throwIfAborted();
  const trace = checkTrace(stepsOf(directory));
  const broken = failure instanceof Error ? failure.message : String(failure);
  const missing = failure instanceof NotRunError;
  const problems = [...(outcome?.problems ?? (missing ? [] : [broken])), ...trace.problems];
  if (!mayForge) problems.push(...unexplainedRecords(directory));
  return {
    group,
    name: scenario.name,
    ok: outcome !== null && problems.length === 0,
    problems,
    notRun: missing ? [broken] : (outcome?.notRun ?? []),
    seconds: Math.round((performance.now() - startedMs) / 100) / 10,
    detail: { ...outcome?.detail, ...(trace.steps === 0 ? {} : { steps: trace.steps }) },
  };
}

const stepsOf = (directory: string): string => join(directory, "steps");

/** A scenario that does not heed the signal is left alone, and what it started is ended. */
async function orAborted<T>(playing: Promise<T>, signal: AbortSignal): Promise<T> {
  const aborted = Promise.withResolvers<never>();
  const listener = addAbortListener(signal, () => aborted.reject(signal.reason));
  return await Promise.race([playing, aborted.promise]).finally(() => listener[Symbol.dispose]());
}

/** Adds what starts things for a scenario, and ends them for it. */
function contextOf(
  name: string,
  base: Omit<ScenarioContext, "cluster" | "trustees" | "load" | "check">,
): ScenarioContext {
  const { directory, signal, atEnd } = base;
  let clusters = 0;
  return {
    ...base,
    cluster: async (options = {}) => {
      const number = ++clusters;
      const cluster = await startTestCluster({
        stepsDirectory: stepsOf(directory),
        ...options,
        servers: options.servers ?? (await base.servers()),
        directory: join(directory, `cluster-${number}`),
        clusterId: `${name.replaceAll(".", "-")}-${process.pid}-${number}`,
        signal,
      });
      atEnd(() => cluster.stop());
      return cluster;
    },
    trustees: async (cluster) => {
      const trustees = await standInForTrustees(cluster);
      atEnd(() => trustees.stop());
      return trustees;
    },
    load: (cluster, options = {}) => {
      const ballots = cluster.nodes.filter(({ running }) => running);
      const load = new OpenLoad({ ballots, rate: 5, prefix: "load", seed: 1, ...options });
      atEnd(() => load.stop());
      return load;
    },
    check: async (cluster, truth = {}) => {
      const { clusterId, threshold, set, places } = cluster;
      const trustees = set.trustees.map(({ nodeId, peerId, publicKey }) => {
        const key = Buffer.from(publicKey).toString("hex");
        return [nodeId, { peerId, key }] as const;
      });
      const known = { clusterId, charter: set.fingerprint, threshold, trustees: new Map(trustees) };
      return judge({ ...INNOCENCE, ...known, ...truth }, await find(places));
    },
  };
}
