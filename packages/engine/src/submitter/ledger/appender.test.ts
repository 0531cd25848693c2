import type { TxId } from "@quorate/core";
import { type Claim, createMemoryLedgerStore, LedgerCopy } from "@quorate/ledger";
import type { Change } from "@quorate/ports";
import {
  addressOf,
  memoryLogger,
  nodeAt,
  onlySet,
  realClock,
  testCluster,
  txIdOf,
  valueOf,
  vote,
} from "@quorate/testkit";
import { expect, test } from "vitest";
import { Appender, type AppenderDependencies } from "./appender.ts";
import { ClaimFeed } from "../../shared/ledger/claim-feed.ts";

const cluster = testCluster({ trustees: 3, threshold: 2 });
const { set, verify } = cluster;

test("votes that are placed again push others out of the window, and every result still gets its entry", async () => {
  const txIds = Array.from({ length: 200 }, (_, i) => txIdOf(`tx-${i}`));
  const votesOn = (txId: string) => [0, 1].map((i) => vote(cluster, i, txId, 7));
  const store = {
    lineage: async () => ({ id: "etcd", revision: 999n }),
  } as AppenderDependencies["store"];
  const copy = await LedgerCopy.load(createMemoryLedgerStore(), cluster);
  const feed = new ClaimFeed({ store, clock: realClock, verify });
  const appender = new Appender(copy, feed, {
    store,
    verify,
    clock: realClock,
    logger: memoryLogger(),
    logSigner: nodeAt(cluster, 0).signer,
    chain: { domain: { chainId: set.chainId, contract: addressOf("11") } },
    config: () => ({
      set,
      sets: onlySet(set),
      signed: [{ charter: set, signatures: [] }],
      epochVersion: 0n,
    }),
    charters: {
      readConfig: () => expect.fail("it has the charter"),
      follow: () => expect.fail("it has the charter"),
    },
    past: { votesAt: async (txId) => votesOn(txId), isCompacted: async () => false },
  });
  let revision = 0;
  const commit = async (changes: readonly Change[]): Promise<void> => {
    feed.onChanges({ revision: BigInt(++revision), changes });
    while (await appender.advance(revision, { signal: new AbortController().signal }))
      await copy.flush();
  };
  const cast = txIds.flatMap((txId) =>
    votesOn(txId).map((one) => ({ kind: "vote", txId, vote: one, peerId: one.peerId }) as const),
  );
  await commit(cast);
  const filler: Claim = { type: "evidence", data: "" };
  while (copy.fold.state.facts.has(txIdOf("tx-0")))
    copy.offer(filler, { ...copy.fold.cursor, placed: true });
  await copy.flush();
  await commit(txIds.map((txId) => ({ kind: "claim", txId, value: valueOf(7) })));
  const isDecided = (txId: TxId) => copy.fold.state.facts.get(txId)?.at(-1)?.type === "decision";
  expect(txIds.filter((txId) => !isDecided(txId))).toEqual([]);
});
