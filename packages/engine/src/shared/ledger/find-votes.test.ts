import { toBase64, unwrap } from "@quorate/core";
import { createMemoryLedgerStore, LedgerCopy, voteClaims } from "@quorate/ledger";
import { addressOf, simVerify, simVoteSigner, testCluster, vote } from "@quorate/testkit";
import { expect, test } from "vitest";
import { findVotes } from "./find-votes.ts";

const cluster = {
  ...testCluster({ trustees: 3, threshold: 2, signerOf: simVoteSigner }),
  verify: simVerify,
};
const { set } = cluster;
const IDS = 700;
const timeOf = (id: number) => 1_000_000 + 1_000 * id;

/** Nine bundles. The third trustee's clock stands still. */
async function writeLedger() {
  const ledger = createMemoryLedgerStore();
  const copy = await LedgerCopy.load(ledger, cluster);
  const domain = { chainId: set.chainId, contract: addressOf("11") };
  const shard = { year: 2020, clusterId: set.clusterId, charter: set.fingerprint, ...domain };
  const opening = [
    { type: "shard", ...shard, lineage: "etcd", timeMs: 0, previous: null, before: 0 },
    { type: "writer", key: toBase64(cluster.nodes[0].signer.publicKey) },
    { type: "charter", charter: { charter: set, signatures: [] } },
  ];
  for (const claim of opening) unwrap(copy.offer(claim, { revision: 1, step: 0, placed: true }));
  for (let id = 0; id < IDS; id++) {
    const votes = [0, 1, 2].map((i) => vote(cluster, i, `id-${id}`, 7, i === 2 ? 1 : timeOf(id)));
    for (const [step, claim] of voteClaims(votes, simVerify).entries())
      unwrap(copy.offer(claim, { revision: 2 + id, step, placed: false }));
  }
  await copy.flush();
  return ledger;
}
const ledger = await writeLedger();

/** Searches until it has three votes. */
async function search(txId: string, nearMs: number[], options = {}) {
  const found = [];
  let bundles = 1;
  const yieldTurn = async () => void bundles++;
  for await (const { vote } of findVotes({ txId, nearMs }, { ledger, yieldTurn }, options))
    if (found.push(vote.txId) === 3) break;
  return { found, bundles };
}

test.for([0, 84, 300, IDS - 1])("the votes on id %i are found at their time", async (id) => {
  const { found, bundles } = await search(`id-${id}`, [timeOf(id)]);
  expect(found).toEqual(Array(3).fill(`id-${id}`));
  expect(bundles).toBeLessThanOrEqual(3);
});

test("a false time only makes the search longer, which reads each bundle once", async () => {
  expect((await search("id-0", [timeOf(IDS)])).found).toHaveLength(3);
  expect(await search("none", [0, timeOf(300)])).toEqual({ found: [], bundles: 10 });
});

test("the search ends with its signal", async () => {
  await expect(search("none", [0], { signal: AbortSignal.abort() })).rejects.toThrow("aborted");
});
