import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeClient } from "@quorate/api";
import type { LocalApp, LocalNode } from "@quorate/dev/cluster";
import { residentMiBOf } from "../bench/usage.ts";
import { watchPeakMemory } from "../cluster/peak-memory.ts";
import type { OpenLoad } from "../load/open-load.ts";
import type { Scene } from "../scene.ts";
import { within } from "../within.ts";
import { growthOf } from "./growth.ts";
import type { Offers } from "./offers.ts";
import { differences } from "./outcomes.ts";
import { attempt, startPatiently } from "./steps.ts";

export interface SoakPlan {
  readonly minutes: number;
  /** Ids a second. */
  readonly rate: number;
  readonly outageMs: number;
}

/** The steps and checks of a soak that depend on who orders the votes. */
export interface SoakOrder {
  /** Sizes of the stores that must stay level in the last third, by name. */
  sample(): Promise<Record<string, number>>;
  /** The process that now sends results to the chain. */
  deliverer(): Promise<LocalApp>;
  /** Brings the absent trustee back. It may stay away until `latestMs`, by the monotonic clock. */
  bringBack(absent: LocalNode, latestMs: number): Promise<void>;
  /** Called three times in the last third, under load. */
  checkStores(): Promise<void>;
  /** Called when every id has ended. @param steadyMs when the last third began */
  checkOutcomes(steadyMs: number): Promise<void>;
}

export const ABSENT = "trustee-5";
const ABORTS = 20;
const SAMPLE_MS = 5_000;
const SAMPLES_A_LINE = 12;
const GROWTH_PERCENT_MAX = 10;
const DRAIN_MS = 300_000;

/** One soak on a running cluster. All faults fall into the first two thirds, so the last is steady. */
export class SoakRun {
  readonly #scene: Scene;
  readonly #plan: SoakPlan;
  readonly #offers: Offers;
  readonly #order: SoakOrder;
  readonly #startedMs = performance.now();
  /** Of the last third: the stores' sizes, and each process's resident MiB. */
  readonly #samples: Record<string, number>[] = [];
  /** Aborted when a step has broken off. The rest of the load would show nothing. */
  readonly #brokenOff = new AbortController();

  constructor(scene: Scene, plan: SoakPlan, offers: Offers, order: SoakOrder) {
    this.#scene = scene;
    this.#plan = plan;
    this.#offers = offers;
    this.#order = order;
  }

  /** Whatever breaks off under load, the checks of losses follow. */
  async play(): Promise<void> {
    const scene = this.#scene;
    const endWatch = watchPeakMemory(scene.cluster);
    const underLoad = async (what: string, step: () => Promise<void>): Promise<void> => {
      const { signal } = this.#brokenOff;
      const unlessCancelled = (error: unknown) => {
        if (!signal.aborted) throw error;
      };
      if (!(await attempt(scene, what, () => step().catch(unlessCancelled))))
        this.#brokenOff.abort();
    };
    await Promise.all([
      underLoad("the faults", () => this.#playFaults()),
      underLoad("the split votes", () => this.#makeAborts()),
      underLoad("the samples", () => this.#sample()),
    ]);
    for (const load of scene.loads) load.endOffers();
    if (this.#brokenOff.signal.aborted) await this.#startStopped();
    else this.#judgeGrowth();
    await this.#drain();
    await attempt(scene, "the last checks", () => this.#order.checkOutcomes(this.#timeOf(2 / 3)));
    await this.#judgeEnd();
    const peaks = endWatch().map(({ name, peakMiB }) => [name, peakMiB]);
    this.#scene.figures["peak, MiB"] = Object.fromEntries(peaks);
  }

  /** The moment at which this share of the run has passed. */
  #timeOf(share: number): number {
    return this.#startedMs + share * this.#plan.minutes * 60_000;
  }

  #restUntil(share: number): Promise<void> {
    const signal = AbortSignal.any([this.#scene.context.signal, this.#brokenOff.signal]);
    return sleep(Math.max(0, this.#timeOf(share) - performance.now()), undefined, { signal });
  }

  /** The open ids can end only with these processes. */
  async #startStopped(): Promise<void> {
    const scene = this.#scene;
    const { nodes, submitters } = scene.cluster;
    for (const app of [...nodes, ...submitters])
      if (!app.running)
        await attempt(scene, `the start of ${app.name}`, () => startPatiently(scene, app));
  }

  async #playFaults(): Promise<void> {
    const scene = this.#scene;
    const { cluster } = scene;
    const absent = scene.node(ABSENT);
    const first = this.#offer("before", cluster.nodes);

    await this.#restUntil(0.05);
    this.#offer(
      "absent",
      cluster.nodes.filter((node) => node !== absent),
    );
    await scene.comes(() => first.unanswered === 0, `the last votes of ${ABSENT}`);
    scene.say(`${ABSENT} leaves`);
    await absent.stop();

    await this.#restUntil(0.1);
    await this.#restart(scene.node("trustee-1"), "stop");
    await this.#restUntil(0.2);
    await this.#restart(scene.node("trustee-2"), "kill");
    await this.#restUntil(0.3);
    await this.#restart(await this.#order.deliverer(), "kill");

    await this.#restUntil(0.05 + 1 / 3);
    await this.#order.bringBack(absent, this.#timeOf(0.48));
    this.#offer("after", cluster.nodes);

    await this.#restUntil(0.5);
    await this.#stopChain();

    for (const share of [2 / 3, 5 / 6, 1]) {
      await this.#restUntil(share);
      await this.#order.checkStores();
    }
  }

  /** From now on these trustees vote on the new ids. */
  #offer(prefix: string, ballots: readonly LocalNode[]): OpenLoad {
    const { loads } = this.#scene;
    for (const load of loads) load.endOffers();
    const load = this.#scene.putLoad({
      prefix,
      ballots,
      rate: this.#plan.rate,
      seed: loads.length,
      lingerMs: 100,
    });
    load.start();
    return load;
  }

  async #restart(app: LocalApp, how: "stop" | "kill"): Promise<void> {
    this.#scene.say(`${app.name}: ${how}, and start`);
    await app[how]();
    const sinceMs = performance.now();
    await startPatiently(this.#scene, app);
    this.#scene.recovery[`${app.name} ready`] = Math.round(performance.now() - sinceMs);
  }

  async #stopChain(): Promise<void> {
    const scene = this.#scene;
    const { anvil } = scene.cluster.servers;
    scene.say("the chain stops");
    await anvil.pause();
    try {
      await scene.rest(this.#plan.outageMs);
      await scene.decidesAfter(performance.now(), "without the chain");
    } finally {
      await anvil.resume();
    }
    scene.say("the chain is back");
  }

  /** Three trustees vote three values. None has t others against it, so none is banned. */
  async #makeAborts(): Promise<void> {
    const { cluster, context } = this.#scene;
    const clients = cluster.nodes.slice(0, 3).map((node) => createNodeClient(node));
    for (let i = 0; i < ABORTS; i++) {
      await this.#restUntil(i / ABORTS);
      const txId = `split-${i}`;
      this.#offers.aborts.add(txId);
      const votes = clients.map((client, value) =>
        client.vote(txId, `${value}`, { signal: context.signal }),
      );
      for (const { reason } of await Promise.allSettled(votes))
        this.#scene.expect(!reason || reason.code === "TX_ABORTED", `a vote on ${txId}: ${reason}`);
    }
  }

  async #sample(): Promise<void> {
    const scene = this.#scene;
    const { nodes, submitters } = scene.cluster;
    for (let count = 1; performance.now() + SAMPLE_MS < this.#timeOf(1); count++) {
      await scene.rest(SAMPLE_MS);
      this.#brokenOff.signal.throwIfAborted();
      for (const app of scene.cluster.deaths)
        throw new Error(`${app.name} ended by itself: ${await app.logTail()}`);
      const sample = await this.#order.sample();
      for (const app of [...nodes, ...submitters])
        sample[`${app.name} MiB`] = Math.round(residentMiBOf(app));
      if (performance.now() >= this.#timeOf(2 / 3)) this.#samples.push(sample);

      const seconds = Math.round((performance.now() - this.#startedMs) / 1_000);
      const confirmed = scene.countBetween("confirmed", 0);
      const offered = this.#offers.results.length;
      const line = JSON.stringify({ seconds, offered, confirmed, ...sample });
      appendFileSync(join(scene.context.directory, "samples.ndjson"), `${line}\n`);
      if (count % SAMPLES_A_LINE === 0) scene.say(line);
    }
  }

  #judgeGrowth(): void {
    const scene = this.#scene;
    // A short run ends while its processes still warm up.
    if (scene.context.short) return;
    scene.expect(this.#samples.length >= 5, "the run is too short to measure growth");
    for (const name of Object.keys(this.#samples[0] ?? {})) {
      const growth = growthOf(this.#samples.map((sample) => sample[name]));
      scene.figures[`last third, ${name}`] = growth;
      scene.expect(
        growth.percent < GROWTH_PERCENT_MAX,
        `${name} grew by ${growth.percent} % in the last third`,
      );
    }
    const thirdSeconds = (this.#plan.minutes * 60) / 3;
    const rate =
      scene.countBetween("confirmed", this.#timeOf(2 / 3), this.#timeOf(1)) / thirdSeconds;
    scene.figures["last third, confirmed a second"] = Math.round(rate * 10) / 10;
    scene.expect(rate > 0.95 * this.#plan.rate, "the cluster did not keep up in the last third");
  }

  async #drain(): Promise<void> {
    const scene = this.#scene;
    const offers = this.#offers;
    const wait = { pollMs: 1_000, signal: scene.context.signal };
    scene.say(`${offers.results.length} ids offered; waiting until all have ended`);
    const open = () => offers.ids.filter((txId) => offers.endOf(txId) === undefined);
    const isAnswered = () => scene.loads.every(({ unanswered }) => unanswered === 0);
    await within(DRAIN_MS, () => open().length === 0 && isAnswered(), wait);
    scene.problems.push(...differences("open ids", [], open()));
    scene.expect(isAnswered(), "some votes were never answered");
  }

  async #judgeEnd(): Promise<void> {
    const scene = this.#scene;
    const { results, aborts, accepted } = this.#offers;
    // The vote of a restarted node may come after its id was archived.
    const refused = scene.loads
      .flatMap((load) => load.refused)
      .filter(({ code }) => code !== "TX_ARCHIVED")
      .map((vote) => JSON.stringify(vote));
    scene.problems.push(...differences("refused votes", [], refused));
    for (const app of scene.cluster.deaths)
      scene.problems.push(`${app.name} ended by itself: ${await app.logTail()}`);
    Object.assign(scene.figures, {
      results: results.length,
      aborts: aborts.size,
      acceptedVotes: accepted.size,
    });
  }
}
