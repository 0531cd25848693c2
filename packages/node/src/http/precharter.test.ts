import { changeRules, removeTrustee, unwrap } from "@quorate/core";
import { TallyView } from "@quorate/engine";
import { castVotes, nodeAt, testCluster, txIdOf, vote } from "@quorate/testkit";
import { expect, test } from "vitest";
import { testTally } from "../testing/test-server.ts";
import { liftsOf, nonTrusteesOf, withPolicy } from "./precharter.ts";

const cluster = testCluster({ trustees: 5, threshold: 3 });
const { set: first, verify } = cluster;
const { nodeId, peerId } = nodeAt(cluster, 4);
const terms = { validUntilSeconds: 1 };
const kept = unwrap(changeRules(first, { policy: "quarantine-and-continue" }, terms));
const without = unwrap(removeTrustee(first, nodeId, terms));

function nodeUnder(...charters) {
  const set = charters.at(-1);
  const signed = charters.map((charter) => ({ charter, signatures: [] }));
  return { set, config: { set, signed }, view: new TallyView() };
}

test("a transaction has the policy of its own charter", () => {
  const policies = [1, 2, null].map(
    (epoch) => withPolicy(nodeUnder(first, kept), { epoch }).policy,
  );
  expect(policies).toEqual(["strict-abort", "quarantine-and-continue", null]);
});

test("a removed trustee's node is listed, and drains while an id of its epoch is open", () => {
  const node = nodeUnder(first, without);
  node.view.load(first.trustees.map((one) => ({ ...one, addresses: [], startedAtMs: 0 })));
  node.view.noteExisting(txIdOf("new"), "COLLECTING", { epoch: 2 });
  expect(nonTrusteesOf(node)).toMatchObject([{ nodeId, draining: false }]);
  node.view.noteExisting(txIdOf("old"), "COLLECTING", { epoch: 1 });
  expect(nonTrusteesOf(node)).toMatchObject([{ nodeId, draining: true }]);
});

test("a ban is lifted only if it verifies, is for a minority vote, and the trustee stays", async () => {
  const { store, epochVersion } = await testTally(first);
  const cast = (id, ...votes) => castVotes(store, first, epochVersion, { txId: txIdOf(id), votes });
  await cast("a", vote(cluster, 4, "a", 2), ...[0, 1, 2].map((i) => vote(cluster, i, "a", 1)));
  for (const value of [1, 2]) await cast("b", vote(cluster, 3, "b", value));
  const { bans } = await store.readBans();
  expect(bans.size).toBe(2);
  const { config } = nodeUnder(first, kept);
  expect(liftsOf(bans, config, verify)).toMatchObject([
    { nodeId, banReason: "MINORITY_VOTE", by: "charter 2" },
  ]);
  expect(liftsOf(bans, nodeUnder(first).config, verify)).toEqual([]);
  expect(liftsOf(bans, nodeUnder(first, without).config, verify)).toEqual([]);
  const forged = new Map([[nodeAt(cluster, 0).peerId, bans.get(peerId)]]);
  expect(liftsOf(forged, config, verify)).toEqual([]);
});
