import assert from "node:assert/strict";
import { createNodeClient, type OutcomeEntry } from "@quorate/api";
import type { LocalNode } from "@quorate/localcluster";
import { recordKey } from "../check/judge.ts";
import { differences, readEvents } from "../soak/outcomes.ts";
import type { AdditionSteps } from "./addition.ts";
import { ABORTED } from "./history.ts";
import type { OldCluster } from "./old-cluster.ts";

const TIMEOUT_MS = 120_000;

/** An upgraded node's outcome feed must list the old release's results and its abort, each once. */
export async function earlierOutcomes(drill: OldCluster): Promise<AdditionSteps> {
  const { stage, cluster, nodes } = drill;
  const keyOf = (txId: string) => recordKey(cluster.clusterId, txId);
  const offered = stage.loads.flatMap((load) => load.offered);
  const idOf = new Map(offered.map(({ txId }) => [keyOf(txId), txId]));
  const expected = new Map([[keyOf(ABORTED), `abort ${ABORTED} null`]]);
  for (const event of await readEvents(cluster.places)) {
    const [name, key, value] = event.split(" ");
    if (name === "Recorded" && idOf.has(key)) expected.set(key, `result ${idOf.get(key)} ${value}`);
  }

  const expectListed = async (node: LocalNode): Promise<readonly OutcomeEntry[]> => {
    const signal = AbortSignal.any([stage.context.signal, AbortSignal.timeout(TIMEOUT_MS)]);
    const feed = await Array.fromAsync(createNodeClient(node).outcomes({ follow: false, signal }));
    const earlier = feed.filter(({ key }) => expected.has(key));
    const facts = earlier.map(({ kind, txId, value }) => `${kind} ${txId} ${value}`);
    stage.problems.push(...differences(`${node.name}'s feed`, [...expected.values()], facts));
    return feed;
  };
  let beforeRollback: readonly OutcomeEntry[] = [];
  return {
    whileMixed: async () => {
      [beforeRollback] = await Promise.all(nodes.slice(0, 2).map(expectListed));
    },
    afterUpgrade: async () => {
      const [afterRollback] = await Promise.all(nodes.map(expectListed));
      assert.deepEqual(afterRollback.slice(0, beforeRollback.length), beforeRollback);
      stage.figures["earlier outcomes in each feed"] = expected.size;
    },
  };
}
