import { recordKeyOf } from "@quorate/core";
import { TallyView } from "@quorate/engine";
import * as kit from "@quorate/testkit";
import { expect, test } from "vitest";
import { resultsFrom } from "../../../engine/src/testing/known-results.ts";
import { refused, testServer, testTally } from "../testing/test-server.ts";
import { addSearchRoute } from "./search-route.ts";

const cluster = kit.testCluster({ trustees: 3, threshold: 2 });
const keyOf = (txId) => recordKeyOf(cluster.set.clusterId, txId);
const HASH = `0x${"ab".repeat(32)}`;

/** Its tally has the open ids `stored…` and `Cached-N`, and its feed the results `old-N`. */
async function startNode() {
  const { store, etcd, epochVersion } = await testTally(cluster.set);
  const view = new TallyView();
  for (const txId of ["stored", "stored-q:1", "stored-q:2", "Cached-1", "Cached-10", "Cached-2"]) {
    const votes = [kit.vote(cluster, 0, txId, 1)];
    await kit.castVotes(store, cluster.set, epochVersion, { txId, votes, nowMs: 0 });
    if (!txId.startsWith("stored")) view.adopt(await store.read(txId));
  }
  const result = {
    kind: "result",
    value: 7n,
    block: 9n,
    txHash: HASH,
    reason: null,
    forgedAtMs: null,
  };
  const entries = ["old-1", "old-2"].map((txId) => ({ ...result, txId, key: keyOf(txId) }));
  const outcomeFeed = {
    problem: null,
    lost: { withholds: () => false, isDropped: () => false, get: () => undefined },
    entriesOf: (key) => entries.filter((entry) => entry.key === key),
    recordedBy: (hash, limit) => entries.filter(({ txHash }) => txHash === hash).slice(0, limit),
  };
  const node = {
    view,
    outcomeFeed,
    set: cluster.set,
    results: resultsFrom({ lookUpRetired: async (txId) => (txId === "retired" ? 5n : null) }),
  };
  const { app, ask } = testServer();
  addSearchRoute(app, { node, store });
  const search = async (text, limit = 50) =>
    (await ask(`/v1/search?text=${encodeURIComponent(text)}&limit=${limit}`)).json;
  return { ask, search, etcd, outcomeFeed, entries };
}

test.each([
  ["an id that only the store has", "stored", ["id stored COLLECTING"]],
  ["an id that only the feed has", " old-1 ", ["id old-1 CONFIRMED"]],
  [
    "the attempts of a question",
    "stored-q",
    ["part stored-q:1 COLLECTING", "part stored-q:2 COLLECTING"],
  ],
  ["a retired id", "retired", ["id retired CONFIRMED"]],
  [
    "an id, before those that contain it",
    "Cached-1",
    ["id Cached-1 COLLECTING", "part Cached-10 COLLECTING"],
  ],
  ["a part, in any case", "cached-2", ["part Cached-2 COLLECTING"]],
  ["a finished id's key", keyOf("old-2"), ["key old-2 CONFIRMED"]],
  ["an open id's key", keyOf("Cached-2").slice(2).toUpperCase(), ["key Cached-2 COLLECTING"]],
  [
    "a chain transaction",
    HASH,
    ["chainTransaction old-1 CONFIRMED", "chainTransaction old-2 CONFIRMED"],
  ],
  ["nothing for other text", "<b>.*</b>", []],
])("a search finds %s", async (_, text, expected) => {
  const { matches, more, gaps } = await (await startNode()).search(text);
  expect(matches.map(({ matchedBy, txId, status }) => `${matchedBy} ${txId} ${status}`)).toEqual(
    expected,
  );
  expect([more, gaps]).toEqual([false, []]);
});

test("a search says that it is cut", async () => {
  const { search, ask } = await startNode();
  for (const text of [HASH, "cached"])
    expect(await search(text, 1)).toMatchObject({ matches: [{}], more: true });
  expect(await ask("/v1/search?text=%20")).toMatchObject(refused(400, "QUERY_INVALID"));
});

test("a source that fails is named, and the others are still searched", async () => {
  const { search, etcd, outcomeFeed } = await startNode();
  etcd.isAway = true;
  outcomeFeed.entriesOf = () => {
    throw new Error("the file is damaged");
  };
  expect(await search("ached-2")).toMatchObject({
    matches: [{ txId: "Cached-2" }],
    gaps: ["finished ids were not searched: the file is damaged", "etcd does not answer"],
  });
});

test("a result that the chain has lost is not called confirmed", async () => {
  const { search, outcomeFeed } = await startNode();
  outcomeFeed.lost.withholds = () => true;
  expect((await search("old-1")).matches).toMatchObject([{ status: "SUBMITTED", chain: null }]);
});

test("a record that contradicts a final abort is not shown without a warning", async () => {
  const { search, entries } = await startNode();
  entries[1].forgedAtMs = 5;
  expect((await search(HASH)).gaps).toEqual([expect.stringMatching(/^old-2 has both/)]);
});
