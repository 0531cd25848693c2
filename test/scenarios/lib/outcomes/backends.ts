import assert from "node:assert/strict";
import { dirname } from "node:path";
import { createNodeClient, type QuestionView } from "@quorate/api";
import type { LocalNode } from "@quorate/dev/cluster";
import { CURRENT, commandLine } from "../../../upgrade/lib/releases.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { ScenarioContext } from "../scenario.ts";
import { differences, eventsOf, readEvents } from "../soak/outcomes.ts";
import { within } from "../within.ts";

export const RIGHT = "42";
export const WRONG = "41";
/** It only ends the wait for what never comes. */
const WAIT_MS = 120_000;

/** This checkout's command line, in a trustee's folder. */
export const cliAt = (node: LocalNode) => commandLine(CURRENT, dirname(node.configFile));

/** The fields of a question that this trustee's dissent holds. */
export const heldBy = ({ name }: LocalNode) => ({ waitsFor: { kind: "hold", trustees: [name] } });

/** The trustees' backends in a scenario in which every question must end with the value `RIGHT`. */
export class Backends {
  readonly #context: ScenarioContext;
  readonly #cluster: Cluster;
  /** The attempt of each question's result. */
  readonly attempts = new Map<string, number>();

  constructor(context: ScenarioContext, cluster: Cluster) {
    this.#context = context;
    this.#cluster = cluster;
  }

  async give(name: string, value: string, nodes: readonly LocalNode[]): Promise<void> {
    const options = { signal: this.#context.signal, retryMs: WAIT_MS };
    await Promise.all(nodes.map((node) => createNodeClient(node).give(name, value, options)));
  }

  /** Waits until the question has these fields at each of the nodes. @throws if it does not */
  async see(name: string, fields: object, nodes: readonly LocalNode[]): Promise<void> {
    const { signal } = this.#context;
    for (const node of nodes) {
      let question: QuestionView | null = null;
      const matches = async (): Promise<boolean> => {
        try {
          question = await createNodeClient(node).question(name);
          assert.partialDeepStrictEqual(question, fields);
          return true;
        } catch {
          // A node that has just started does not answer yet.
          return false;
        }
      };
      if (await within(WAIT_MS, matches, { signal })) continue;
      const [wanted, found] = [fields, question].map((one) => JSON.stringify(one));
      throw new Error(`${node.name} does not show ${wanted} for ${name}, but ${found}`);
    }
  }

  /** Waits for the question's result, which is `RIGHT`, at each of the nodes. */
  async seeAnswered(name: string, nodes: readonly LocalNode[]): Promise<void> {
    await this.see(name, { state: "answered", result: { value: RIGHT } }, nodes);
    const { result } = await createNodeClient(nodes[0]).question(name);
    this.attempts.set(name, result.attempt);
  }

  /** The trustees that have voted on the id, as this node knows them. */
  async votersOn(txId: string, node: LocalNode): Promise<readonly string[]> {
    const transaction = await createNodeClient(node).transaction(txId);
    return transaction?.votes.map(({ nodeId }) => nodeId) ?? [];
  }

  /** The chain must have exactly the results that were seen, with no ban and no process lost. */
  async problems(): Promise<string[]> {
    const { nodes, places, deaths } = this.#cluster;
    const results = Array.from(this.attempts, ([name, attempt]) => ({
      txId: `${name}:${attempt}`,
      value: RIGHT,
    }));
    const records = (await readEvents(places)).filter((event) => event.startsWith("Recorded"));
    const problems = differences("the chain", eventsOf("Recorded", results, places), records);
    for (const node of nodes)
      for (const { nodeId, reason } of (await createNodeClient(node).bans()).bans)
        problems.push(`${node.name} has banned ${nodeId} for ${reason}`);
    for (const app of deaths) problems.push(`${app.name} ended by itself: ${await app.logTail()}`);
    return problems;
  }
}
