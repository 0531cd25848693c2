import { isDeepStrictEqual } from "node:util";
import { createNodeClient, type OutcomeEntry } from "@quorate/api";
import type { LocalNode } from "@quorate/dev/cluster";
import { waitUntil } from "@quorate/dev/servers";
import { recordKey } from "../check/judge.ts";
import { oldestIn, storedIn } from "../check/log-files.ts";
import type { Scene } from "../scene.ts";
import { readKeys } from "../soak/growth.ts";
import { differences, readEvents } from "../soak/outcomes.ts";
import { PATIENCE_MS, startPatiently } from "../soak/steps.ts";
import { within } from "../within.ts";
import { Consumer } from "./consumer.ts";

/** One id in this many gets a split vote. */
const ABORT_EVERY = 10;
/** The next ids wait for the answers to these, so that no machine is overloaded. */
const IDS_AT_ONCE = 50;

/** A cluster whose last node feeds a consumer, while both are killed. */
export class FeedRun {
  readonly #scene: Scene;
  readonly #node: LocalNode;
  readonly #others: readonly string[];
  readonly #consumer: Consumer;
  readonly #ids: string[] = [];
  readonly #splits: string[] = [];

  constructor(scene: Scene) {
    const { cluster, context } = scene;
    this.#scene = scene;
    this.#node = cluster.nodes[cluster.nodes.length - 1];
    this.#others = cluster.nodes.slice(0, -1).map(({ name }) => name);
    this.#consumer = new Consumer(this.#node, context.directory);
    context.atEnd(() => this.#consumer.close());
    this.#consumer.start();
  }

  /** Votes on ids, and kills the node, the consumer or both as soon as the first of them is delivered. */
  async crashAmid(count: number, victims: "node" | "consumer" | "both"): Promise<void> {
    const consumer = this.#consumer;
    const before = consumer.count;
    const crash = async () => {
      await this.#until("a delivery", () => consumer.count > before, 5);
      this.#scene.say(`killing ${victims}, after ${consumer.count} of ${this.#ids.length} ids`);
      const killsNode = victims !== "consumer";
      const killsConsumer = victims !== "node";
      await Promise.all([killsNode && this.#node.kill(), killsConsumer && consumer.kill()]);
      if (killsConsumer) consumer.start();
      if (killsNode) await startPatiently(this.#scene, this.#node);
    };
    await Promise.all([this.#vote(count, [...this.#others, this.#node.name]), crash()]);
  }

  /** Keeps the node down until its peers no longer hold what it has missed in the usual form. */
  async missWhileDown(count: number): Promise<void> {
    const scene = this.#scene;
    await this.#until("the last votes of the node", () => scene.load.unanswered === 0);
    await this.#node.kill();
    scene.say(`${this.#node.name} is down for ${count} ids`);
    await this.#vote(count, this.#others);
    const { logs } = scene.cluster.places;
    await (logs === null ? this.#awaitRetirement() : this.#fillUntilPruned(logs));
    await this.#awaitEnds();
    scene.say(`${this.#node.name} returns`);
    await startPatiently(scene, this.#node);
  }

  /** The consumer's table must equal the contract's records plus the aborts, each delivered once. */
  async check(): Promise<void> {
    const scene = this.#scene;
    const { clusterId, places, deaths } = scene.cluster;
    const consumer = this.#consumer;
    await this.#awaitEnds();
    const wait = { signal: scene.context.signal };
    const isOver = () => consumer.count >= this.#ids.length || consumer.failures.length > 0;
    const hasAll = await within(PATIENCE_MS, isOver, wait);
    scene.expect(hasAll, `the consumer still waits. Its last warnings: ${consumer.log}`);

    const { rows } = consumer;
    const records = (await readEvents(places)).filter((event) => event.startsWith("Recorded"));
    const aborts = this.#ids.filter((txId) => scene.progress.courses.get(txId)?.aborted);
    const expected = [...records, ...aborts.map((id) => `Aborted ${recordKey(clusterId, id)}`)];
    const factOf = ({ kind, key, value }: OutcomeEntry) =>
      kind === "result" ? `Recorded ${key} ${value}` : `Aborted ${key}`;
    const namedKeys = this.#ids.map((txId) => `${txId} ${recordKey(clusterId, txId)}`);
    scene.problems.push(
      ...differences("the consumer's table", expected, rows.map(factOf)),
      ...differences(
        "its ids",
        namedKeys,
        rows.map(({ txId, key }) => `${txId} ${key}`),
      ),
      ...consumer.failures.map((log) => `the consumer ended by itself: ${log}`),
      ...deaths.map(({ name }) => `${name} ended by itself`),
    );
    scene.expect(!rows.some(({ forged }) => forged), "an outcome is flagged as forged");
    const haveSplitsAborted = this.#splits.every((txId) => aborts.includes(txId));
    scene.expect(haveSplitsAborted, "a split vote has not aborted");
    Object.assign(scene.figures, { results: records.length, aborts: aborts.length });

    const signal = AbortSignal.any([scene.context.signal, AbortSignal.timeout(PATIENCE_MS)]);
    const again = createNodeClient(this.#node).outcomes({ follow: false, signal });
    const isSame = isDeepStrictEqual(await Array.fromAsync(again), rows);
    scene.expect(isSame, "a second reading from the start differs from the consumer's table");
  }

  async #vote(count: number, voters: readonly string[]): Promise<void> {
    const { load } = this.#scene;
    for (let left = count; left > 0; left -= IDS_AT_ONCE) {
      const ids = Array.from({ length: Math.min(left, IDS_AT_ONCE) }, () => this.#offer(voters));
      const isAnswered = () => ids.every((txId) => load.hasAnswered(txId, this.#others));
      await this.#until("the answers to the votes", isAnswered);
    }
  }

  #offer(voters: readonly string[]): string {
    const { load } = this.#scene;
    const txId = `id-${this.#ids.length}`;
    if (this.#ids.push(txId) % ABORT_EVERY !== 0) load.offer(txId, voters);
    else {
      // No value has t votes, so no trustee is banned.
      this.#splits.push(txId);
      for (const [value, name] of this.#others.entries()) load.offer(txId, [name], `${value}`);
    }
    return txId;
  }

  /** Waits until etcd has no id's status, and of the decisions only those of aborts. */
  async #awaitRetirement(): Promise<void> {
    const { cluster, progress } = this.#scene;
    const isLive = (key: string): boolean => {
      const [section, txId] = key.split("/");
      if (section === "decisions") return progress.courses.get(txId)?.aborted === undefined;
      return section === "transaction_status";
    };
    const isRetired = async () => !(await readKeys(cluster.places)).some(isLive);
    await this.#until("all ids to leave etcd", isRetired, 2_000);
  }

  /** Adds ids, if the peers have not yet pruned the node's next block. */
  async #fillUntilPruned(logs: readonly string[]): Promise<void> {
    const next = storedIn(logs[logs.length - 1]) + 1;
    const isPruned = () => logs.slice(0, -1).every((log) => oldestIn(log) > next);
    const fill = async () => {
      if (isPruned()) return true;
      await this.#vote(ABORT_EVERY, this.#others);
      return false;
    };
    await this.#until(`block ${next} to be pruned`, fill, 1_000);
  }

  #awaitEnds(): Promise<unknown> {
    const hasEnded = (txId: string): boolean => {
      const { confirmed, aborted } = this.#scene.progress.courses.get(txId) ?? {};
      return (confirmed ?? aborted) !== undefined;
    };
    return this.#until("all ids to end", () => this.#ids.every(hasEnded));
  }

  #until(what: string, holds: () => boolean | Promise<boolean>, pollMs = 100): Promise<unknown> {
    const { signal } = this.#scene.context;
    return waitUntil(holds, { what, pollMs, timeoutMs: PATIENCE_MS, signal });
  }
}
