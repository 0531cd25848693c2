import assert from "node:assert/strict";
import { createNodeClient, type OutcomeEntry } from "@quorate/api";
import type { LocalNode } from "@quorate/dev/cluster";
import { recordKey } from "../check/judge.ts";
import { differences } from "../soak/outcomes.ts";
import type { AdditionSteps } from "./addition.ts";
import { ABORTED, RESULT } from "./history.ts";
import type { OldCluster } from "./old-cluster.ts";

const TIMEOUT_MS = 120_000;

/** An upgraded node's outcome feed must list the old release's results and its abort, each once. */
export async function earlierOutcomes(drill: OldCluster): Promise<AdditionSteps> {
  const { stage, cluster, nodes } = drill;
  const keyOf = (txId: string) => recordKey(cluster.clusterId, txId);
  const offered = stage.loads.flatMap((load) => load.offered);
  const expected = new Map([[keyOf(ABORTED), `abort ${ABORTED} null`]]);
  for (const { txId, value } of offered)
    if (stage.progress.courses.get(txId)?.confirmed)
      expected.set(keyOf(txId), `result ${txId} ${value}`);
  assert.ok(expected.has(keyOf(RESULT.txId)), "the old release has confirmed no result");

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
