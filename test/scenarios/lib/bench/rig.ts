import { copyFileSync, existsSync, mkdirSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { LIMITS } from "@quorate/core";
import { type Cluster, preloading, trusteesUpTo } from "../cluster/cluster.ts";
import { samplesOf } from "../cluster/metrics.ts";
import { quantile } from "../load/quantile.ts";
import { sampleYardstick } from "../machine.ts";
import type { ScenarioContext } from "../scenario.ts";
import { within } from "../within.ts";
import { watchDecisions } from "./decisions.ts";
import { Driver } from "./driver.ts";
import { followDecisions } from "./node-events.ts";
import { type BenchOptions, thresholdOf } from "./part.ts";
import { delayedPlaces } from "./relay.ts";
import { cpuMsOf, sum } from "./usage.ts";

/** What is still open so long after the last offer counts as undecided. */
export const LATE_SECONDS = 10;
const PROFILER_MS_MAX = 20_000;

export type Run = Awaited<ReturnType<Rig["run"]>>;

/** For a comparison of the sources of order. Decisions are then taken from the first node, and not from etcd. */
export interface Layout {
  /** With 0 the trustees order the votes. */
  readonly etcdMembers: 0 | 3;
  /** Each way, on all links of a node to its peers and to etcd. */
  readonly delayMs: number;
}

/** A cluster of the product's own programs, without a submitter, and the instruments around it. */
export class Rig {
  readonly cluster: Cluster;
  readonly #context: ScenarioContext;
  readonly #profileDirectory: string | undefined;
  readonly #asksNode: boolean;
  #runs = 0;

  private constructor(
    context: ScenarioContext,
    cluster: Cluster,
    { profile }: BenchOptions,
    asksNode: boolean,
  ) {
    this.#context = context;
    this.cluster = cluster;
    this.#profileDirectory = profile;
    this.#asksNode = asksNode;
  }

  static async start(
    context: ScenarioContext,
    nodes: number,
    options: BenchOptions,
    layout?: Layout,
  ): Promise<Rig> {
    const { etcdMembers = 1, delayMs = 0 } = layout ?? {};
    const servers = await context.servers({ etcdMembers });
    const places = delayMs === 0 ? [] : await delayedPlaces(context, servers, { nodes, delayMs });
    context.say(`starting ${nodes} nodes`);
    const env = preloading(join(import.meta.dirname, "preload-profile.ts"), {
      BENCH_PROFILE_FILE: join(context.directory, "profile"),
    });
    const cluster = await context.cluster({
      trustees: nodes,
      threshold: thresholdOf(nodes),
      submitters: 0,
      // A slow decision must show as slow, and not as an abort.
      protocol: { deadlineMs: 600_000 },
      nodeSettings: { log: { level: "error" }, consensus: { delivers: false } },
      stepsDirectory: null,
      placeOf: (name) => ({
        ...places[trusteesUpTo(nodes).indexOf(name)],
        ...(options.profile !== undefined && name === "trustee-1" ? { env } : {}),
      }),
    });
    const rig = new Rig(context, cluster, options, layout !== undefined);
    if (etcdMembers === 0) {
      // No node delivers. A node stops waiting for signatures only after a result has had none for long.
      await rig.run(1, (driver) => driver.fill(1, 1, 1));
      await sleep(LIMITS.unsignedWindow.liftsAfterMs, null, { signal: context.signal });
    }
    return rig;
  }

  /** Offers a load for some seconds, and measures until all of it is answered and decided, or late. */
  async run(seconds: number, load: (driver: Driver) => Promise<void>) {
    const nodes = this.cluster.nodes.filter(({ running }) => running);
    const driver = new Driver(nodes, `run${++this.#runs}`);
    const endWatch = await this.#watch((txId) => driver.decided(txId));
    const framesBefore = await this.#frames();
    const before = this.#clocks();
    const endYardstick = sampleYardstick();
    const over = new AbortController();
    const signal = AbortSignal.any([over.signal, this.#context.signal]);
    try {
      await Promise.race([load(driver), sleep((seconds + LATE_SECONDS) * 1_000, null, { signal })]);
    } finally {
      over.abort();
      driver.stop();
      endWatch();
    }
    const after = this.#clocks();
    const verifyMicros = endYardstick();
    const frames = (await this.#frames()) - framesBefore;
    if (driver.refusal !== null) throw new Error(driver.refusal);
    const spent = (what: keyof typeof after): number => after[what] - before[what];
    const timings = [...driver.timings.values()];
    const undecided = timings.filter(({ decidedMs }) => decidedMs === null).length;
    // An undecided transaction counts with the time that it has waited.
    const latenciesMs = timings.map(({ dueMs, decidedMs }) => (decidedMs ?? after.wallMs) - dueMs);
    const endsMs = timings.map(({ decidedMs }) => decidedMs ?? after.wallMs).sort((a, b) => a - b);
    const pausesMs = endsMs.map((endMs, i) => endMs - (endsMs[i - 1] ?? endMs));
    return {
      decidedPerSecond: (1_000 * (timings.length - undecided)) / spent("wallMs"),
      p50Ms: quantile(latenciesMs, 0.5),
      p99Ms: quantile(latenciesMs, 0.99),
      longestPauseMs: quantile(pausesMs, 1),
      undecided,
      verifyMicros,
      retried: driver.votes.retried,
      cpuMsPerVoteAndNode: spent("nodesMs") / (driver.votes.cast * nodes.length),
      nodesPercent: (100 * spent("nodesMs")) / spent("wallMs"),
      etcdPercent: (100 * spent("etcdMs")) / spent("wallMs"),
      driverPercent: (100 * spent("driverMs")) / spent("wallMs"),
      framesPerSecondAndNode: (1_000 * frames) / spent("wallMs") / nodes.length,
    };
  }

  /** With `--profile`, writes `NAME.cpuprofile` of the first node for the time of a measurement. */
  async profiled<T>(name: string, measure: () => Promise<T>): Promise<T> {
    if (this.#profileDirectory === undefined) return await measure();
    const file = join(this.#context.directory, "profile");
    const signalAndAwait = async (mark: string): Promise<void> => {
      const pid = this.cluster.nodes[0]?.pid;
      if (typeof pid === "number") process.kill(pid, "SIGUSR2");
      await within(PROFILER_MS_MAX, () => existsSync(mark), { pollMs: 20 });
      rmSync(mark);
    };
    await signalAndAwait(`${file}.started`);
    const result = await measure();
    await signalAndAwait(`${file}.written`);
    const kept = resolve(this.#profileDirectory, `${name}.cpuprofile`);
    mkdirSync(this.#profileDirectory, { recursive: true });
    copyFileSync(file, kept);
    this.#context.say(`wrote ${kept}`);
    return result;
  }

  /** @returns a problem for each node that had died */
  async stop(): Promise<readonly string[]> {
    const { deaths } = this.cluster;
    await this.cluster.stop();
    return await Promise.all(deaths.map(async (app) => `${app.name} died: ${await app.logTail()}`));
  }

  #watch(onDecided: (txId: string) => void): Promise<() => void> {
    const [first] = this.cluster.nodes;
    if (this.#asksNode && first !== undefined) return followDecisions(first, onDecided);
    return watchDecisions(this.cluster.places, onDecided);
  }

  #clocks() {
    const { servers } = this.cluster;
    const { user, system } = process.cpuUsage();
    return {
      wallMs: performance.now(),
      nodesMs: sum(this.cluster.nodes.map(cpuMsOf)),
      etcdMs: servers.order === "etcd" ? sum(servers.etcd.members.map(cpuMsOf)) : 0,
      driverMs: (user + system) / 1_000,
    };
  }

  /** Frames that all nodes have published. NaN when one does not answer. */
  async #frames(): Promise<number> {
    const all = await Promise.all(this.cluster.nodes.map(samplesOf));
    const name = "vote_frames_published_total";
    return sum(all.map((samples) => samples.find((one) => one.name === name)?.value ?? Number.NaN));
  }
}

/** The columns of cost, the same in each table of a loaded cluster. */
export const costColumns = (run: Run) => ({
  undecided: run.undecided,
  "votes retried": run.retried,
  "CPU ms a vote and node": run.cpuMsPerVoteAndNode,
  "nodes %": run.nodesPercent,
  "etcd %": run.etcdPercent,
  "driver %": run.driverPercent,
  "frames/s a node": run.framesPerSecondAndNode,
  "reference µs": run.verifyMicros,
});
