import { createNodeClient } from "@quorate/api";
import type { LocalApp, LocalNode } from "@quorate/dev/cluster";
import { checkLedger, rowsOf } from "../check/ledger.ts";
import type { Scene } from "../scene.ts";
import { within } from "../within.ts";
import { countKeys, leftoverKeys, readKeys } from "./growth.ts";
import type { Offers } from "./offers.ts";
import { checkOutcomes, differences } from "./outcomes.ts";
import { ABSENT, type SoakOrder } from "./soak-run.ts";
import { attempt, PATIENCE_MS, startPatiently } from "./steps.ts";

/** The soak with etcd, PostgreSQL and submitters. Finished ids must leave etcd. */
export class EtcdSoak implements SoakOrder {
  readonly #scene: Scene;
  readonly #offers: Offers;
  readonly #recordsMs: number;

  /** @param recordsMs how long a finished id stays in etcd */
  constructor(scene: Scene, offers: Offers, recordsMs: number) {
    this.#scene = scene;
    this.#offers = offers;
    this.#recordsMs = recordsMs;
  }

  async sample(): Promise<Record<string, number>> {
    return { "etcd keys": await countKeys(this.#scene.cluster.places) };
  }

  async deliverer(): Promise<LocalApp> {
    const { cluster } = this.#scene;
    return (await cluster.leader()) ?? cluster.submitter;
  }

  async bringBack(absent: LocalNode): Promise<void> {
    this.#scene.say(`${absent.name} returns`);
    await startPatiently(this.#scene, absent);
  }

  /** Each id whose retention has run out by now must leave etcd while the load goes on. */
  async checkStores(): Promise<void> {
    const leftover = await this.#awaitCollection(performance.now() - this.#recordsMs);
    this.#scene.problems.push(...differences("etcd's keys in the last third", [], leftover));
  }

  async checkOutcomes(): Promise<void> {
    const scene = this.#scene;
    const { cluster } = scene;
    const { results, aborts } = this.#offers;
    scene.say("waiting until all ids have left etcd");
    await scene.rest(this.#recordsMs);
    await attempt(scene, "the wait for the collector", () => this.#awaitCollection(Infinity));
    await attempt(scene, "the votes on retired ids", () => this.#voteOnRetiredIds());

    scene.say("comparing etcd, chain, PostgreSQL and ledger with what was offered");
    scene.problems.push(...(await checkOutcomes(cluster.places, this.#offers)));
    const decisions = [...(await scene.under("decisions/")).keys()];
    scene.problems.push(
      ...differences("etcd's keys at the end", [], await this.#leftoverKeys(Infinity)),
      ...differences("etcd's decisions", [...aborts], decisions),
    );
    const silent = `SELECT count(*) FROM byzantine_violations WHERE node_id = '${ABSENT}'`;
    const silences = Number((await rowsOf<"count">(cluster.places, silent))[0].count);
    scene.expect(silences > aborts.size, `history has only ${silences} silences of ${ABSENT}`);
    Object.assign(scene.figures, {
      silences,
      "etcd keys at the end": await countKeys(cluster.places),
    });
    scene.problems.push(...(await checkLedger(cluster, { paid: results.map(({ txId }) => txId) })));
  }

  /** Waits until etcd has no key of an id that ended before a moment. @returns the keys that stay */
  async #awaitCollection(endedBeforeMs: number): Promise<string[]> {
    let leftover: string[] = [];
    const isCollected = async () =>
      (leftover = await this.#leftoverKeys(endedBeforeMs)).length === 0;
    await within(PATIENCE_MS, isCollected, { pollMs: 5_000, signal: this.#scene.context.signal });
    return leftover;
  }

  async #leftoverKeys(endedBeforeMs: number): Promise<string[]> {
    const offers = this.#offers;
    const keys = await readKeys(this.#scene.cluster.places);
    const live = offers.ids.filter((txId) => (offers.endOf(txId) ?? Infinity) >= endedBeforeMs);
    return leftoverKeys(keys, new Set(live), offers.aborts);
  }

  /** Each node must refuse another value, and know the recorded one. The absent one never voted on some. */
  async #voteOnRetiredIds(): Promise<void> {
    const scene = this.#scene;
    for (const node of scene.honest)
      for (const { txId, value } of this.#offers.firsts) {
        const client = createNodeClient(node);
        const { code } = await client.vote(txId, "1", { retryMs: 10_000 }).catch((error) => error);
        const isRefused = code === "OUTVOTED" || code === "ALREADY_VOTED";
        scene.expect(
          isRefused,
          `${node.name} answers a vote on the retired ${txId} with ${code ?? "RECORDED"}`,
        );
        const told = await client.transaction(txId).then((view) => `${view?.value}`, String);
        scene.expect(told.includes(value), `${node.name} lacks the value of ${txId}: ${told}`);
      }
  }
}
