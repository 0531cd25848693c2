import { toBase64, unwrap } from "@quorate/core";
import type { Change } from "@quorate/core/ports";
import { type Claim, claimsOf, createMemoryLedgerStore, LedgerCopy } from "@quorate/ledger";
import { addressOf, SimClock, testCluster, txIdOf, valueOf, vote } from "@quorate/testkit";
import { expect, test } from "vitest";
import { testScope } from "../../../../engine/src/testing/fixtures.ts";
import { hasLostLastCommit } from "./last-commit.ts";

const cluster = testCluster({ trustees: 3, threshold: 2 });
const { set, verify } = cluster;

function voteOn(id: string, trustee: number): Change {
  const one = vote(cluster, trustee, id, 7);
  return { kind: "vote", txId: txIdOf(id), vote: one, peerId: one.peerId };
}

const resultOf = (id: string): Change => ({ kind: "claim", txId: txIdOf(id), value: valueOf(7) });

/** A ledger that has two votes on the id "a", and then the commit `last` at revision 3. */
async function ledgerEndingWith(last: readonly Change[]) {
  const files = createMemoryLedgerStore();
  const copy = await LedgerCopy.load(files, cluster);
  const domain = { chainId: set.chainId, contract: addressOf("11") };
  const shard = { year: 2020, clusterId: set.clusterId, charter: set.fingerprint, ...domain };
  const opening: Claim[] = [
    { type: "shard", ...shard, lineage: "etcd", timeMs: 0, previous: null, before: 0 },
    { type: "writer", key: toBase64(new Uint8Array(32)) },
    { type: "charter", charter: { charter: set, signatures: [] } },
  ];
  for (const claim of opening) unwrap(copy.offer(claim, { revision: 1, step: 0, placed: true }));
  for (const [at, changes] of [[voteOn("a", 0)], [voteOn("a", 1)], last].entries())
    for (const claim of claimsOf(changes, verify))
      unwrap(copy.offer(claim, { revision: at + 1, step: 0, placed: false }));
  await copy.flush();
  return { copy, files };
}

test.each([
  ["the same vote", [voteOn("a", 2)], [voteOn("a", 2)], false],
  ["another vote", [voteOn("a", 2)], [voteOn("b", 2)], true],
  ["a result in place of the vote", [voteOn("a", 2)], [resultOf("a")], true],
  [
    "the result beside one that was left out",
    [resultOf("a")],
    [resultOf("a"), resultOf("b")],
    false,
  ],
  ["another result", [resultOf("a")], [resultOf("b")], true],
  ["a vote in place of the result", [resultOf("a")], [voteOn("a", 2)], true],
  ["nothing for the ledger", [resultOf("a")], [], true],
])(
  "whether the ledger's last commit is lost if etcd has %s there",
  async (_, last, inEtcd, isLost) => {
    const { copy, files } = await ledgerEndingWith(last);
    const dependencies = {
      files,
      verify,
      clock: new SimClock(),
      config: () => ({ set }),
      past: { isCompacted: async () => false },
      store: {
        lineage: async () => ({ id: "etcd", revision: 9n }),
        watch: async (_after, onChanges) => onChanges({ revision: 3n, changes: inEtcd }),
      },
    };
    expect(await hasLostLastCommit(copy, dependencies, testScope())).toBe(isLost);
  },
);
