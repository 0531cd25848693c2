import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import type { LocalApp, LocalNode } from "@quorate/localcluster";
import { residentMiBOf } from "../bench/usage.ts";
import { checkLedger, rowsOf } from "../check/ledger.ts";
import type { OpenLoad } from "../load/open-load.ts";
import type { Scene } from "../scene.ts";
import { within } from "../within.ts";
import { countKeys, growthOf, leftoverKeys, readKeys } from "./growth.ts";
import { checkOutcomes, differences } from "./outcomes.ts";

export interface SoakPlan {
  readonly minutes: number;
  /** Ids a second. */
  readonly rate: number;
  readonly outageMs: number;
  readonly retention: { readonly recordsMs: number };
}

const ABSENT = "trustee-5";
const ABORTS = 20;
const SAMPLE_MS = 5_000;
const SAMPLES_A_LINE = 12;
const GROWTH_PERCENT_MAX = 10;
/** How far the collector may be behind the retention. */
const COLLECTOR_LAG_MS = 90_000;
const DRAIN_MS = 300_000;

/** One soak on a running cluster. All faults fall into the first two thirds, so the last is steady. */
export class SoakRun {
  readonly #scene: Scene;
  readonly #plan: SoakPlan;
  readonly #startedMs = performance.now();
  readonly #aborts = new Set<string>();
  /** Of the last third: etcd's keys, and each process's resident MiB. */
  readonly #samples: Record<string, number>[] = [];

  constructor(scene: Scene, plan: SoakPlan) {
    this.#scene = scene;
    this.#plan = plan;
  }

  async play(): Promise<void> {
    await Promise.all([this.#playFaults(), this.#makeAborts(), this.#sample()]);
    for (const load of this.#scene.loads) load.endOffers();
    this.#judgeGrowth();
    await this.#drain();
    await this.#voteOnRetiredIds();
    await this.#judgeOutcomes();
  }

  get #results() {
    return this.#scene.loads.flatMap((load) => load.offered);
  }

  /** The moment at which this share of the run has passed. */
  #timeOf(share: number): number {
    return this.#startedMs + share * this.#plan.minutes * 60_000;
  }

  #restUntil(share: number): Promise<void> {
    return this.#scene.rest(this.#timeOf(share) - performance.now());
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
    await this.#restart((await cluster.leader()) ?? cluster.submitter, "kill");

    await this.#restUntil(0.05 + 1 / 3);
    scene.say(`${ABSENT} returns`);
    await absent.start();
    this.#offer("after", cluster.nodes);

    await this.#restUntil(0.5);
    await this.#stopChain();

    for (const share of [2 / 3, 5 / 6, 1]) {
      await this.#restUntil(share);
      const leftover = await this.#leftoverKeys(this.#plan.retention.recordsMs + COLLECTOR_LAG_MS);
      scene.problems.push(...differences("etcd's keys in the last third", [], leftover));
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
    await app.start();
    this.#scene.recovery[`${app.name} ready`] = Math.round(performance.now() - sinceMs);
  }

  async #stopChain(): Promise<void> {
    const scene = this.#scene;
    const { anvil } = scene.cluster.servers;
    scene.say("the chain stops");
    await anvil.pause();
    try {
      await scene.rest(this.#plan.outageMs);
      const sinceMs = performance.now();
      await scene.comes(
        () => scene.countBetween("decided", sinceMs) > 0,
        "a decision without the chain",
      );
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
      this.#aborts.add(txId);
      const votes = clients.map((client, value) =>
        client.vote(txId, `${value}`, { signal: context.signal }),
      );
      for (const { reason } of await Promise.allSettled(votes))
        this.#scene.expect(!reason || reason.code === "TX_ABORTED", `a vote on ${txId}: ${reason}`);
    }
  }

  async #sample(): Promise<void> {
    const scene = this.#scene;
    const { nodes, submitters, places } = scene.cluster;
    for (let count = 1; performance.now() + SAMPLE_MS < this.#timeOf(1); count++) {
      await scene.rest(SAMPLE_MS);
      // The run has failed, so the rest of it would show nothing.
      for (const app of scene.cluster.deaths)
        throw new Error(`${app.name} ended by itself: ${await app.logTail()}`);
      const sample: Record<string, number> = { "etcd keys": await countKeys(places) };
      for (const app of [...nodes, ...submitters])
        sample[`${app.name} MiB`] = Math.round(residentMiBOf(app));
      if (performance.now() >= this.#timeOf(2 / 3)) this.#samples.push(sample);

      const seconds = Math.round((performance.now() - this.#startedMs) / 1_000);
      const confirmed = scene.countBetween("confirmed", 0);
      const line = JSON.stringify({ seconds, offered: this.#results.length, confirmed, ...sample });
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

  #endOf(txId: string): number | undefined {
    const course = this.#scene.progress.courses.get(txId);
    return course?.confirmed ?? course?.aborted;
  }

  get #allIds(): readonly string[] {
    return [...this.#results.map(({ txId }) => txId), ...this.#aborts];
  }

  /** @param keptMs how long after its end an id may still have keys */
  async #leftoverKeys(keptMs: number): Promise<string[]> {
    const sinceMs = performance.now() - keptMs;
    const keys = await readKeys(this.#scene.cluster.places);
    const live = this.#allIds.filter((txId) => (this.#endOf(txId) ?? Infinity) > sinceMs);
    return leftoverKeys(keys, new Set(live), this.#aborts);
  }

  /** Waits until every id has ended, and has left etcd. */
  async #drain(): Promise<void> {
    const scene = this.#scene;
    const wait = { pollMs: 1_000, signal: scene.context.signal };
    scene.say(`${this.#results.length} ids offered; waiting until all have ended and left etcd`);
    const open = () => this.#allIds.filter((txId) => this.#endOf(txId) === undefined);
    await within(DRAIN_MS, () => open().length === 0, wait);
    scene.problems.push(...differences("open ids", [], open()));
    await scene.rest(this.#plan.retention.recordsMs);
    await within(COLLECTOR_LAG_MS, async () => (await this.#leftoverKeys(0)).length === 0, wait);
  }

  /** Each node must refuse another value, and know the recorded one. The absent one never voted on some. */
  async #voteOnRetiredIds(): Promise<void> {
    const scene = this.#scene;
    const retired = scene.loads.flatMap(({ offered }) => offered.slice(0, 1));
    for (const node of scene.honest)
      for (const { txId, value } of retired) {
        const client = createNodeClient(node);
        const { code } = await client.vote(txId, "1", { retryMs: 10_000 }).catch((error) => error);
        const isRefused = code === "TX_ARCHIVED" || code === "ALREADY_VOTED";
        scene.expect(
          isRefused,
          `${node.name} answers a vote on the retired ${txId} with ${code ?? "RECORDED"}`,
        );
        const told = await client.transaction(txId).then((view) => `${view?.value}`, String);
        scene.expect(told.includes(value), `${node.name} lacks the value of ${txId}: ${told}`);
      }
  }

  async #judgeOutcomes(): Promise<void> {
    const scene = this.#scene;
    const { cluster, loads } = scene;
    const results = this.#results;
    const accepted = new Map(loads.flatMap((load) => [...load.accepted]));
    // The vote of a restarted node may come after its id was archived.
    const refused = loads
      .flatMap((load) => load.refused)
      .filter(({ code }) => code !== "TX_ARCHIVED");
    const decisions = [...(await scene.under("decisions/")).keys()];
    scene.say("comparing etcd, chain, PostgreSQL and ledger with what was offered");
    scene.problems.push(
      ...differences("etcd's keys at the end", [], await this.#leftoverKeys(0)),
      ...differences("etcd's decisions", [...this.#aborts], decisions),
      ...differences(
        "refused votes",
        [],
        refused.map((vote) => JSON.stringify(vote)),
      ),
      ...(await checkOutcomes(cluster.places, { results, aborts: this.#aborts, accepted })),
    );
    scene.expect(
      loads.every(({ unanswered }) => unanswered === 0),
      "some votes were never answered",
    );
    for (const app of cluster.deaths)
      scene.problems.push(`${app.name} ended by itself: ${await app.logTail()}`);

    const silent = `SELECT count(*) FROM byzantine_violations WHERE node_id = '${ABSENT}'`;
    const silences = Number((await rowsOf<"count">(cluster.places, silent))[0].count);
    scene.expect(silences > ABORTS, `history has only ${silences} silences of ${ABSENT}`);
    Object.assign(scene.figures, {
      results: results.length,
      aborts: this.#aborts.size,
      acceptedVotes: accepted.size,
      silences,
      "etcd keys at the end": await countKeys(cluster.places),
    });
    scene.problems.push(...(await checkLedger(cluster, { paid: results.map(({ txId }) => txId) })));
  }
}
