import type { PeerId } from "@quorate/core";
import {
  MemoryChain,
  MemoryGossip,
  MemoryNetwork,
  MemoryTallyStore,
  memoryAccusationJournal,
  memoryLogger,
  memoryMetrics,
  memoryVoteJournal,
  minorityOffence,
  nodeAt,
  nodeEd25519,
  SharedTally,
  SimClock,
  signedCharter,
  type TallyFault,
  testCluster,
  txIdOf,
  valueOf,
} from "@quorate/testkit";
import { afterEach, beforeEach, expect, test } from "vitest";
import { contractOf, nextOf, peek, PIPELINE } from "./testing/node-world.ts";
import { TrusteeNode } from "./trustee-node.ts";

const cluster = testCluster({ trustees: 5, threshold: 4 });
const next = nextOf(cluster, { trustees: cluster.set.trustees.slice(0, 4), threshold: 3 });

const FINALITY = { kind: "finalized" } as const;

class Start {
  readonly clock = new SimClock();
  readonly shared = new SharedTally({ clock: this.clock });
  readonly store = new MemoryTallyStore(this.shared, { clock: this.clock });
  /** What happened, in order. */
  readonly steps: string[] = [];
  beforeBansAreRead: () => Promise<void> = async () => {};
  storeIsAway = false;
  readonly chain = new MemoryChain({ cluster, finalizedDepth: 1 }, { clock: this.clock });
  readonly node = this.#make();

  #make(): TrusteeNode {
    const { nodeId, signer, certifier } = nodeAt(cluster, 0);
    const { steps } = this;
    const beforeBansAreRead = async (): Promise<void> => this.beforeBansAreRead();
    class WatchedStore extends MemoryTallyStore {
      override async readBans(): ReturnType<MemoryTallyStore["readBans"]> {
        await beforeBansAreRead();
        return super.readBans();
      }
    }
    class WatchedGossip extends MemoryGossip {
      override ban(peer: PeerId): void {
        steps.push(`ban ${peer}`);
        super.ban(peer);
      }
      override setAuthors(peers: readonly PeerId[]): void {
        steps.push(`authors ${peers.length}`);
        super.setAuthors(peers);
      }
      override async start(): Promise<void> {
        steps.push("port opens");
        await super.start();
      }
    }
    const fault = (): TallyFault => (this.storeIsAway ? { failBefore: true } : {});
    const store = new WatchedStore(this.shared, { clock: this.clock }, { fault });
    const network = new MemoryNetwork({ clock: this.clock });
    const gossip = new WatchedGossip(nodeAt(cluster, 0), network);
    return new TrusteeNode(
      {
        clusterId: cluster.set.clusterId,
        nodeId,
        chain: { finality: FINALITY, endpoints: 1 },
        pipeline: PIPELINE,
        publisher: { windowMs: 4, intervalMs: 30, frameVotesMax: 256 },
        presenceTtlSeconds: 10,
        apiUrl: null,
        version: "0",
      },
      {
        store,
        ...contractOf(cluster, { clock: this.clock, store, chain: this.chain }),
        gossip,
        signer,
        certifier,
        ed25519: nodeEd25519,
        journal: memoryVoteJournal(),
        accusations: memoryAccusationJournal(),
        bans: memoryAccusationJournal(),
        clock: this.clock,
        logger: memoryLogger(),
        metrics: memoryMetrics(),
        onFatal: () => {},
      },
    );
  }
}

let start: Start;

beforeEach(async () => {
  start = new Start();
  await start.store.initCluster(cluster.set);
});

afterEach(async () => {
  const stopped = start.node.stop({ signal: AbortSignal.abort() });
  await start.clock.advance(20_000);
  await stopped;
});

test("who is banned is disconnected, and who may speak is known, before the port opens", async () => {
  await start.store.recordViolation(minorityOffence(cluster, 1));
  await start.node.start();
  expect(start.steps.slice(0, 3).sort()).toEqual(
    [`ban ${nodeAt(cluster, 1).peerId}`, "authors 5", "port opens"].sort(),
  );
  expect(start.steps[2]).toBe("port opens");
});

test("a forged ban that is there at the start disconnects nobody, and holds up no vote", async () => {
  const { violation, ban } = minorityOffence(cluster, 0);
  const { evidence } = minorityOffence(cluster, 1).ban;
  await start.store.recordViolation({ violation, ban: { ...ban, evidence } });
  await start.node.start();
  expect(start.steps).toEqual(["authors 5", "port opens"]);
  expect(start.node.view.bans.size).toBe(0);
  const cast = peek(start.node.cast(txIdOf("tx"), valueOf(7)));
  await start.clock.advance(100);
  expect(cast.value()).toMatchObject({ kind: "RECORDED" });
});

test("a change of trustees while a node starts is not missed", async () => {
  start.beforeBansAreRead = async () => {
    const { epochVersion } = await start.store.readConfig();
    const signed = signedCharter(cluster, next.set, start.chain.domain);
    await start.store.advanceCharter(signed, epochVersion);
    start.chain.putInForce(next.set);
    start.chain.mine(2);
  };
  await start.node.start();
  await start.clock.advance(100);
  expect(start.node.set.epoch).toBe(2);
});

test("an idle node is not ready while its store is away, and ready again when it is back", async () => {
  const etcd = () => start.node.checks().find(({ name }) => name === "etcd");
  await start.node.start();
  await start.clock.advance(10_000);
  expect(etcd()).toMatchObject({ ok: true });
  start.storeIsAway = true;
  await start.clock.advance(5_000);
  expect(etcd()).toMatchObject({ ok: false, detail: expect.stringContaining("not answered") });
  start.storeIsAway = false;
  await start.clock.advance(2_000);
  expect(etcd()).toMatchObject({ ok: true });
});
