import {
  memoryAccusationJournal,
  MemoryChain,
  MemoryGossip,
  memoryLogger,
  memoryMetrics,
  MemoryNetwork,
  memoryOutcomeJournal,
  memoryVoteJournal,
  minorityOffence,
  nodeAt,
  nodeEd25519,
  signedCharter,
} from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { chartersOf, CLUSTER, FINALIZED, nextOf, peek, SEVEN, tx } from "./testing/fixtures.ts";
import { PIPELINE } from "./testing/node-world.ts";
import { Tally } from "./testing/tally.ts";
import { TrusteeNode } from "./trustee-node.ts";

function stage() {
  const tally = new Tally();
  const { clock } = tally;
  const { nodeId, signer, certifier } = nodeAt(CLUSTER, 0);
  const etcd = { isAway: false };
  const store = tally.client(() => ({ failBefore: etcd.isAway }));
  const chain = new MemoryChain({ cluster: CLUSTER, finalizedDepth: 1 }, tally);
  const gossip = new MemoryGossip(nodeAt(CLUSTER, 0), new MemoryNetwork({ clock }));
  const { calls: banned } = vi.spyOn(gossip, "ban").mock;
  const { calls: authors } = vi.spyOn(gossip, "setAuthors").mock;
  /** Whom the gossip had been told of when its port opened. */
  const told: unknown[] = [];
  const open = gossip.start.bind(gossip);
  gossip.start = () => {
    told.push(
      banned.flat(),
      authors.map(([peers]) => peers.length),
    );
    return open();
  };
  const node = new TrusteeNode(
    {
      clusterId: CLUSTER.set.clusterId,
      nodeId,
      chain: { finality: FINALIZED, endpoints: 1 },
      pipeline: PIPELINE,
      publisher: { windowMs: 4, intervalMs: 30, frameVotesMax: 256 },
      presenceTtlSeconds: 10,
      apiUrl: null,
      version: "0",
    },
    {
      store,
      chain,
      charters: chartersOf(CLUSTER, { clock, store, chain }),
      recover: CLUSTER.recover,
      outcomes: memoryOutcomeJournal(),
      gossip,
      signer,
      certifier,
      ed25519: nodeEd25519,
      journal: memoryVoteJournal(),
      accusations: memoryAccusationJournal(),
      bans: memoryAccusationJournal(),
      clock,
      logger: memoryLogger(),
      metrics: memoryMetrics(),
      onFatal: () => {},
    },
  );
  onTestFinished(async () => {
    await Promise.all([node.stop({ signal: AbortSignal.abort() }), tally.pass(20_000)]);
  });
  return { tally, node, store, chain, etcd, told, banned };
}

test("who is banned is disconnected, and who may speak is known, before the port opens", async () => {
  const { node, store, told } = stage();
  await store.recordViolation(minorityOffence(CLUSTER, 1));
  await node.start();
  expect(told).toEqual([[nodeAt(CLUSTER, 1).peerId], [5]]);
});

test("a forged ban that is there at the start disconnects nobody, and holds up no vote", async () => {
  const { tally, node, store, told, banned } = stage();
  const { violation, ban } = minorityOffence(CLUSTER, 0);
  const { evidence } = minorityOffence(CLUSTER, 1).ban;
  await store.recordViolation({ violation, ban: { ...ban, evidence } });
  await node.start();
  expect([told, banned, node.view.bans.size]).toEqual([[[], [5]], [], 0]);
  const cast = peek(node.cast(tx("tx"), SEVEN));
  await tally.pass(100);
  expect(cast.value()).toMatchObject({ kind: "RECORDED" });
});

test("a change of trustees while a node starts is not missed", async () => {
  const { tally, node, store, chain } = stage();
  const { set } = nextOf(CLUSTER, { trustees: CLUSTER.set.trustees.slice(0, 4), threshold: 3 });
  vi.spyOn(store, "readBans").mockImplementationOnce(async () => {
    await tally.putCharter(signedCharter(CLUSTER, set, chain.domain));
    chain.putInForce(set);
    chain.mine(2);
    return tally.store.readBans();
  });
  await node.start();
  await tally.pass(100);
  expect(node.set.epoch).toBe(2);
});

test("an idle node is not ready while its store is away, and ready again when it is back", async () => {
  const { tally, node, etcd } = stage();
  await node.start();
  for (const [isAway, ms, check] of [
    [false, 10_000, { ok: true }],
    [true, 5_000, { ok: false, detail: expect.stringContaining("not answered") }],
    [false, 2_000, { ok: true }],
  ] as const) {
    etcd.isAway = isAway;
    await tally.pass(ms);
    expect(node.checks().find(({ name }) => name === "etcd")).toMatchObject(check);
  }
});
