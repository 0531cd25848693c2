import { statSync } from "node:fs";
import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import type { LocalApp, LocalNode } from "@quorate/dev/cluster";
import { checkLedger } from "../check/ledger.ts";
import {
  bansIn,
  executedIn,
  forksIn,
  oldestIn,
  readFile,
  storedIn,
  votesIn,
} from "../check/log-files.ts";
import { metricOf } from "../cluster/metrics.ts";
import type { Scene } from "../scene.ts";
import { within } from "../within.ts";
import type { Offers } from "./offers.ts";
import { differences, eventsOf, readEvents } from "./outcomes.ts";
import { ABSENT, type SoakOrder } from "./soak-run.ts";
import { attempt, PATIENCE_MS, startPatiently } from "./steps.ts";

/** A node keeps about 17 MB of blocks. SQLite's pages are not full. */
const LOG_MB_MAX = 40;

/** The soak in the trustees' order. Old blocks must be pruned, and every node must hold every outcome. */
export class LogSoak implements SoakOrder {
  readonly #scene: Scene;
  readonly #offers: Offers;
  readonly #logs: readonly string[];

  /** @param logs each node's folder of blocks */
  constructor(scene: Scene, offers: Offers, logs: readonly string[]) {
    this.#scene = scene;
    this.#offers = offers;
    this.#logs = logs;
  }

  async sample(): Promise<Record<string, number>> {
    return { "largest log.db, MB": this.#largestLogMB() };
  }

  /** The first trustee has the first turn. */
  async deliverer(): Promise<LocalApp> {
    return this.#scene.node("trustee-1");
  }

  async bringBack(absent: LocalNode, latestMs: number): Promise<void> {
    const scene = this.#scene;
    const { short, signal } = scene.context;
    const own = this.#logOf(absent);
    const next = storedIn(own) + 1;
    const isPruned = () => this.#logs.every((one) => one === own || oldestIn(one) > next);
    if (!short) await within(latestMs - performance.now(), isPruned, { pollMs: 1_000, signal });
    const needsSnapshot = isPruned();
    scene.say(`${absent.name} returns; block ${next} is ${needsSnapshot ? "pruned" : "stored"}`);
    const sinceMs = performance.now();
    const height = Math.max(...this.#logs.map(storedIn));
    await startPatiently(scene, absent);
    const wait = { pollMs: 250, signal };
    const hasCaughtUp = await within(PATIENCE_MS, () => executedIn(own) >= height, wait);
    scene.expect(hasCaughtUp, `${absent.name} has not reached block ${height}`);
    scene.recovery[`${absent.name} caught up`] = Math.round(performance.now() - sinceMs);
    scene.figures["returned through a snapshot"] = needsSnapshot && hasCaughtUp;
    if (!short && !needsSnapshot)
      scene.notRun.push("the return through a snapshot: the absence was too short for pruning");
  }

  /** SQLite never shrinks the file, so its size is the largest so far. */
  async checkStores(): Promise<void> {
    const size = this.#largestLogMB();
    this.#scene.expect(size <= LOG_MB_MAX, `a node's log.db has ${size} MB`);
  }

  async checkOutcomes(steadyMs: number): Promise<void> {
    const scene = this.#scene;
    const { cluster, context } = scene;
    const height = Math.max(...this.#logs.map(storedIn));
    const haveAll = () => this.#logs.every((one) => executedIn(one) >= height);
    await within(PATIENCE_MS, haveAll, { signal: context.signal });
    scene.say("comparing every node, the chain and the ledger with what was offered");
    await attempt(scene, "the questions on old ids", () => this.#askForOldIds());
    await attempt(scene, "the check of the chain", () => this.#checkChain(steadyMs));
    scene.expect((await metricOf(cluster.nodes, "log_diverged")) === 0, "a node has diverged");
    // Each block names its parent, so equal blocks here mean equal pruned ones.
    scene.problems.push(...differences("forks", [], forksIn(this.#logs).map(String)));
    scene.figures["blocks"] = { made: height, oldestStored: Math.min(...this.#logs.map(oldestIn)) };
    const returned = Object.create(cluster, { nodes: { value: [scene.node(ABSENT)] } });
    const paid = this.#offers.results.map(({ txId }) => txId);
    await attempt(scene, "the check of the ledger", async () => {
      scene.problems.push(...(await checkLedger(returned, { paid })));
    });
    // Last, because it blocks this process, which would leave it with closed connections.
    this.#checkStates();
  }

  #logOf(node: LocalNode): string {
    return this.#logs[this.#scene.cluster.nodes.indexOf(node)];
  }

  #largestLogMB(): number {
    const sizes = this.#logs.map((one) => statSync(join(one, "log.db")).size);
    return Math.round(Math.max(...sizes) / 1e5) / 10;
  }

  /** A trustee that has not voted is asked for no other value: within the id's day that would ban it. */
  async #askForOldIds(): Promise<void> {
    const scene = this.#scene;
    const { accepted, firsts } = this.#offers;
    for (const node of scene.honest)
      for (const { txId, value } of firsts) {
        const client = createNodeClient(node);
        const isConfirmed = async (): Promise<boolean> => {
          const view = await client.transaction(txId).catch(() => null);
          return view?.status === "CONFIRMED" && `${view.value}` === value;
        };
        const isKnown = await within(30_000, isConfirmed, { signal: scene.context.signal });
        scene.expect(isKnown, `${node.name} does not report the result of ${txId}`);
        if (!accepted.has(`${txId}/${node.name}`)) continue;
        const { code } = await client.vote(txId, "1", { retryMs: 10_000 }).catch((error) => error);
        scene.expect(
          code === "ALREADY_VOTED",
          `${node.name} answers another value for ${txId} with ${code ?? "RECORDED"}`,
        );
      }
  }

  /** Around a fault two trustees may both take a turn. The contract records only the first. */
  async #checkChain(steadyMs: number): Promise<void> {
    const scene = this.#scene;
    const { places } = scene.cluster;
    const { results } = this.#offers;
    const early = results.filter(({ intendedMs }) => intendedMs < steadyMs);
    const excused = new Set(eventsOf("Duplicate", early, places));
    const events = await readEvents(places);
    const others = events.filter((event) => !excused.has(event));
    scene.figures["sent again"] = events.length - others.length;
    scene.problems.push(...differences("the chain", eventsOf("Recorded", results, places), others));
  }

  #checkStates(): void {
    const scene = this.#scene;
    const { results, aborts, accepted } = this.#offers;
    const outcomes = [
      ...results.map(({ txId }) => `${txId} CONFIRMED`),
      ...[...aborts].map((txId) => `${txId} ABORTED_BYZANTINE`),
    ];
    const votes = [...accepted].map((vote) => vote.join(" "));
    const silence = `/${scene.node(ABSENT).peerId}/SILENT_FAILURE`;
    for (const node of scene.cluster.nodes) {
      const { name } = node;
      const state = readState(this.#logOf(node));
      // A killed node may have recorded a vote that it never answered.
      const answered = state.votes.filter((vote) => accepted.has(vote.split(" ")[0]));
      const faults = state.violations.filter((id) => !id.endsWith("/SILENT_FAILURE"));
      scene.problems.push(
        ...differences(`${name}'s outcomes`, outcomes, state.outcomes),
        ...differences(`${name}'s votes`, votes, answered),
        ...differences(`${name}'s bans`, [], state.bans),
        ...differences(`${name}'s violations`, [], faults),
      );
      const silences = state.violations.filter((id) => id.endsWith(silence)).length;
      scene.expect(silences > aborts.size, `${name} has only ${silences} silences of ${ABSENT}`);
      scene.figures["silences"] = silences;
    }
  }
}

/** A node's whole tally, as lists of facts. */
function readState(directory: string) {
  return readFile(directory, "state", (rows) => ({
    outcomes: rows("SELECT id, status FROM tx").map(({ id, status }) => `${id} ${status}`),
    votes: Array.from(votesIn(rows), ({ txId, nodeId, value }) => `${txId}/${nodeId} ${value}`),
    violations: rows("SELECT id FROM violation").map(({ id }) => `${id}`),
    bans: [...bansIn(rows).keys()],
  }));
}
