import { votedUnder } from "@quorate/core";
import { nodeAt, testCluster, txIdOf, valueOf, vote } from "@quorate/testkit";
import { expect, test } from "vitest";
import { HeardVotes } from "./heard-votes.ts";

const CLUSTER = testCluster({ trustees: 3, threshold: 2 });

test("votes that were heard are not verified again, and count for nobody and nothing else", () => {
  const heard = new HeardVotes();
  const votes = [0, 1].map((index) => vote(CLUSTER, index, "a", 7));
  for (const each of votes) heard.note(each);
  let verifications = 0;
  const verify = (): boolean => ++verifications < 0;
  const under = (txId: string, names: readonly number[], charters = [CLUSTER.set]) => {
    const placed = new Map(votes.map((one, i) => [nodeAt(CLUSTER, names[i] ?? 0).nodeId, one]));
    const tx = { txId: txIdOf(txId), votes: placed };
    return votedUnder(tx, valueOf(7), charters, verify, heard.find);
  };
  expect(under("a", [0, 1])).toBe(CLUSTER.set);
  expect(verifications).toBe(0);
  expect(heard.find(vote(CLUSTER, 0, "a", 7))).toMatchObject({ value: valueOf(7) });
  expect(heard.find(vote(CLUSTER, 0, "a", 8))).toBeUndefined();
  // Put under another trustee's name, or into another transaction.
  expect(under("a", [0, 2])).toBeNull();
  expect(under("b", [0, 1])).toBeNull();
  const other = testCluster({ trustees: 3, threshold: 2, clusterId: "other" });
  expect(under("a", [0, 1], [other.set])).toBeNull();
});
