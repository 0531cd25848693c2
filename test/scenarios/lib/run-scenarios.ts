import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { type LocalServers, startLocalServers } from "@quorate/localcluster";
import { find } from "./check/find.ts";
import { INNOCENCE, judge } from "./check/judge.ts";
import { startTestCluster } from "./cluster/cluster.ts";
import { Trustees } from "./cluster/trustees.ts";
import type { FoundScenario } from "./find-scenarios.ts";
import { OpenLoad } from "./load/open-load.ts";
import { NotRunError, type ScenarioContext, type ScenarioOutcome } from "./scenario.ts";
import { checkTrace } from "./trace-check.ts";

export interface RunRequest {
  readonly scenarios: readonly FoundScenario[];
  readonly directory: string;
  readonly short: boolean;
  /** Put over the settings of each scenario that has them. */
  readonly settings: Readonly<Record<string, number>>;
  readonly say: (text: string) => void;
  readonly onResult?: (result: ScenarioResult) => void;
  readonly signal: AbortSignal;
}

/** What came of one scenario. */
export interface ScenarioResult extends ScenarioOutcome {
  readonly group: string;
  readonly name: string;
  /** It was played, and met every expectation. */
  readonly ok: boolean;
  readonly notRun: readonly string[];
  readonly seconds: number;
}

const MINUTES_MAX = 10;

/** Plays scenarios one after another. What one breaks off with is its result; only an abort ends the run. */
export async function runScenarios(request: RunRequest): Promise<readonly ScenarioResult[]> {
  const ground = new Ground(request);
  const results: ScenarioResult[] = [];
  try {
    for (const found of request.scenarios) {
      const result = await playOne(found, ground, request);
      results.push(result);
      request.onResult?.(result);
      // What it has left broken must not fail the next one.
      if (!result.ok) await ground.stop();
    }
    return results;
  } finally {
    await ground.stop();
  }
}

/** The servers that scenarios share. */
class Ground {
  readonly #request: RunRequest;
  #servers: { readonly members: 1 | 3; readonly running: LocalServers } | null = null;
  #count = 0;

  constructor(request: RunRequest) {
    this.#request = request;
  }

  /** @param wanted default as many as run */
  async servers(wanted?: 1 | 3): Promise<LocalServers> {
    const members = wanted ?? this.#servers?.members ?? 1;
    if (this.#servers?.members === members) return this.#servers.running;
    await this.stop();
    const { directory, say, signal } = this.#request;
    say(`starting etcd (${members}), PostgreSQL and Anvil`);
    const running = await startLocalServers({
      directory: join(directory, `servers-${++this.#count}`),
      etcdMembers: members,
      signal,
    });
    this.#servers = { members, running };
    return running;
  }

  async stop(): Promise<void> {
    const servers = this.#servers;
    this.#servers = null;
    await servers?.running.stop();
  }
}

async function playOne(
  { group, scenario }: FoundScenario,
  ground: Ground,
  request: RunRequest,
): Promise<ScenarioResult> {
  const startedMs = performance.now();
  const over = AbortSignal.timeout((scenario.minutesMax ?? MINUTES_MAX) * 60_000);
  const directory = join(request.directory, scenario.name);
  await mkdir(directory, { recursive: true });
  const tasks: (() => Promise<unknown>)[] = [];
  const context = contextOf(scenario, {
    ground,
    request: { ...request, directory, signal: AbortSignal.any([request.signal, over]) },
    atEnd: (task) => void tasks.push(task),
  });
  context.say(scenario.summary);
  let outcome: ScenarioOutcome | null = null;
  let failure: unknown = null;
  try {
    outcome = await orAborted(scenario.play(context), context.signal);
  } catch (error) {
    failure = error;
  }
  for (const task of tasks.toReversed())
    await task().catch((error: unknown) => context.say(`clearing up: ${String(error)}`));
  request.signal.throwIfAborted();
  const trace = checkTrace(stepsOf(directory));
  const broken = failure instanceof Error ? failure.message : String(failure);
  const missing = failure instanceof NotRunError;
  const problems = [...(outcome?.problems ?? (missing ? [] : [broken])), ...trace.problems];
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
  const give = (): void => aborted.reject(signal.reason);
  signal.addEventListener("abort", give, { once: true });
  try {
    return await Promise.race([playing, aborted.promise]);
  } finally {
    signal.removeEventListener("abort", give);
  }
}

function contextOf(
  scenario: FoundScenario["scenario"],
  {
    ground,
    request,
    atEnd,
  }: {
    readonly ground: Ground;
    readonly request: RunRequest;
    readonly atEnd: ScenarioContext["atEnd"];
  },
): ScenarioContext {
  const { directory, short, signal } = request;
  const own = Object.entries(scenario.settings ?? {});
  let clusters = 0;
  const context: ScenarioContext = {
    short,
    settings: Object.fromEntries(
      own.map(([name, value]) => [name, request.settings[name] ?? value]),
    ),
    directory,
    signal,
    say: (text) => request.say(`${scenario.name}: ${text}`),
    atEnd,
    servers: ({ etcdMembers } = {}) => ground.servers(etcdMembers),
    cluster: async (options = {}) => {
      const number = ++clusters;
      const cluster = await startTestCluster({
        stepsDirectory: stepsOf(directory),
        ...options,
        servers: options.servers ?? (await context.servers()),
        directory: join(directory, `cluster-${number}`),
        clusterId: `${scenario.name}-${process.pid}-${number}`,
        signal,
      });
      atEnd(() => cluster.stop());
      return cluster;
    },
    trustees: async (cluster) => {
      const trustees = await Trustees.of(cluster);
      atEnd(() => trustees.stop());
      return trustees;
    },
    load: (cluster, options = {}) => {
      const load = new OpenLoad({
        ballots: cluster.nodes.filter(({ running }) => running),
        rate: 5,
        prefix: "load",
        seed: 1,
        ...options,
      });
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
  return context;
}
