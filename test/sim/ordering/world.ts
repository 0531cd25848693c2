import { LogOrdering } from "@quorate/bft-mode/ordering";
import { NodeCourier, TrustedCharters, TrusteeNode } from "@quorate/engine";
import { wireEtcd } from "@quorate/etcd-mode/ordering";
import {
  MemoryChain,
  MemoryGossip,
  MemoryLinks,
  MemoryNetwork,
  MemoryTallyStore,
  memoryAccusationJournal,
  memoryChainSigner,
  memoryCharterFile,
  memoryLogger,
  memoryMetrics,
  memoryOutcomeJournal,
  memoryVoteJournal,
  prng,
  SharedTally,
  SimClock,
  simVerify,
  simVoteSigner,
  testCluster,
  txIdOf,
  valueOf,
} from "@quorate/testkit";
import { memoryStorage } from "@quorate/testkit/log";
import { expect, onTestFinished, vi } from "vitest";
import { openSenderStore } from "../../../packages/bft-mode/src/sender-store/sqlite-sender-store.ts";
import { FINALIZED } from "../../../packages/engine/src/testing/fixtures.ts";
import { EtcdOrdering } from "../../../packages/etcd-mode/src/ordering/etcd-ordering.ts";

export const RULES = { settleMs: 3_000, deadlineMs: 6_000 };
export const CLUSTER = {
  ...testCluster({ trustees: 4, threshold: 3, rules: RULES, signerOf: simVoteSigner }),
  verify: simVerify,
};
/** The couriers only have aborts signed. The tests put results into the contract themselves. */
const COURIER = {
  delivers: false,
  finality: FINALIZED,
  batchMax: 200,
  batchWindowMs: 100,
  windowMax: 4,
  resendMs: 3_000,
  bumpAfterMs: 8_000,
  cancelAfterMs: 60_000,
  feeCapWei: 10n ** 11n,
  requeuesMax: 50,
  resetAdvice: "",
};

export function etcdOrder(clock: SimClock) {
  const shared = new SharedTally({ clock });
  shared.setConfig(CLUSTER.set);
  const away = new Set();
  return {
    implementation: EtcdOrdering,
    cutOff: (index: number) => away.add(index),
    portsOf: (index: number) => {
      away.delete(index);
      const fault = () => ({ failBefore: away.has(index) });
      const store = new MemoryTallyStore(shared, { clock }, { name: `${index}`, fault });
      return { store, repairs: store, wireOrdering: wireEtcd({ store }) };
    },
  };
}

/** @param more further dependencies of each log */
export function trusteesOrder(clock: SimClock, seed = 1, cluster = CLUSTER, more = {}) {
  const links = new MemoryLinks(clock);
  const disks = cluster.nodes.map(() => memoryStorage(clock));
  const random = prng(seed);
  return {
    implementation: LogOrdering,
    links,
    disks,
    cutOff: (index: number) => links.disconnect(cluster.nodes[index].peerId),
    portsOf: (index: number, shared) => {
      const { peerId: self, certifier } = cluster.nodes[index];
      const order = new LogOrdering({
        ...shared,
        self,
        directory: "memory",
        storage: disks[index],
        randomBytes: (length) => random.bytes(length),
        yieldTurn: () => clock.sleep(0),
        gossip: { link: links.linkOf(self), setAddresses: () => {} },
        first: cluster.set,
        peers: new Map(),
        domain: shared.chain.domain,
        signerOf: simVoteSigner,
        turnMs: 1_000,
        ...more,
        ...more.sourcesOf?.(index, { ...shared, ...cluster.nodes[index] }),
      });
      const options = { ...COURIER, clusterId: cluster.set.clusterId };
      const delivery = {
        ...shared,
        signer: memoryChainSigner(certifier.address),
        openStore: () => openSenderStore(":memory:", clock),
      };
      const createCourier = (ports) => new NodeCourier(options, { ...delivery, ...ports });
      return { log: order.ports, store: order.store, repairs: null, createCourier };
    },
  };
}

/** No node keeps its vote journal across a restart here. As in production, it then knows that. */
function newVoteJournal(hasRunBefore: boolean) {
  const journal = memoryVoteJournal();
  if (hasRunBefore) journal.noteGaps();
  return journal;
}

/**
 * Real nodes over one ordering, under a simulated clock. They stop with the test.
 * @param cluster may have further nodes after the founders, which `start` starts
 * @param chainOf what a node's endpoint shows of the chain
 * @param feedOf the ports of a node's outcome feed, if it keeps one
 */
export async function openWorld(
  makeOrder,
  {
    cluster = CLUSTER,
    endpoints = 1,
    chainOf = (chain, _index) => chain,
    feedOf = (_store, _index) => undefined,
  } = {},
) {
  const founders = [...cluster.set.trustees.keys()];
  const clock = new SimClock();
  const order = makeOrder(clock);
  const network = new MemoryNetwork({ clock });
  const chain = new MemoryChain({ cluster, finalizedDepth: 1 }, { clock });
  // All nodes share this client, so one that stops must leave it open.
  chain.stop = async () => {};
  const seats = [];
  const fatal = [];
  /** Proofs of stale journals. A test that expects one takes it out. */
  const staleProofs = [];

  /** Lets time pass until the promise has settled. */
  async function finish<T>(promise: Promise<T>): Promise<T> {
    const state = { isSettled: false };
    void Promise.allSettled([promise]).then(() => (state.isSettled = true));
    for (let ms = 0; !state.isSettled; ms += 50) {
      if (ms > 30_000) expect.fail("it has not ended within 30 simulated seconds");
      await clock.advance(50);
    }
    return promise;
  }

  async function start(index: number) {
    const { nodeId, signer, certifier } = cluster.nodes[index];
    const { verify, recover, set } = cluster;
    const { clusterId } = set;
    const shared = {
      clock,
      chain: chainOf(chain, index),
      signer,
      verify,
      recover,
      logger: memoryLogger(),
      metrics: memoryMetrics(),
    };
    const ports = order.portsOf(index, shared);
    const charters = new TrustedCharters(
      { clusterId, first: set.fingerprint, finality: FINALIZED },
      { ...shared, ...ports, addressOf: () => chain.contractAddress, file: memoryCharterFile() },
    );
    const node = new TrusteeNode(
      {
        clusterId,
        nodeId,
        chain: { finality: FINALIZED, endpoints },
        publisher: { windowMs: 4, intervalMs: 30, frameVotesMax: 256 },
        presenceTtlSeconds: 10,
        apiUrl: null,
        version: "0",
      },
      {
        ...shared,
        ...ports,
        charters,
        certifier,
        feed: feedOf(ports.store, index),
        gossip: new MemoryGossip(cluster.nodes[index], network),
        journal: newVoteJournal(seats[index] !== undefined),
        outcomes: memoryOutcomeJournal(),
        accusations: memoryAccusationJournal(),
        bans: memoryAccusationJournal(),
        staleMark: { read: () => null, set: (proof) => staleProofs.push(proof) },
        onFatal: (error) => fatal.push(error),
      },
    );
    const changes = [];
    node.committed.subscribe((one) => changes.push(...one.changes));
    // A node keeps its ordering and its vote queue to itself.
    const wire = vi.spyOn(order.implementation.prototype, "wire");
    await finish(node.start());
    const { contexts, results } = wire.mock;
    seats[index] = {
      node,
      changes,
      logger: shared.logger,
      metrics: shared.metrics,
      store: ports.store,
      ordering: contexts[0],
      recorder: results[0].value,
    };
    wire.mockRestore();
  }

  async function stop(index: number) {
    await finish(seats[index].node.stop({ signal: AbortSignal.abort() }));
    order.cutOff(index);
  }

  onTestFinished(async () => {
    for (const index of seats.keys()) if (seats[index]) await stop(index);
    expect([...fatal, ...staleProofs]).toEqual([]);
  });
  for (const index of founders) await start(index);
  await clock.advance(500);
  return {
    clock,
    chain,
    order,
    seats,
    staleProofs,
    finish,
    start,
    stop,
    /** @returns the kind of each vote's outcome */
    cast: async (id: string, value: number, by = founders) => {
      const casts = by.map((index) => seats[index].node.cast(txIdOf(id), valueOf(value)));
      const outcomes = await finish(Promise.all(casts));
      await clock.advance(100);
      return outcomes.map(({ kind }) => kind);
    },
    /** The id's snapshot, on which these nodes must agree. */
    agreed: async (id: string, among = founders) => {
      const reads = await finish(Promise.all(among.map((i) => seats[i].store.read(txIdOf(id)))));
      for (const { snapshot } of reads) expect(snapshot).toEqual(reads[0].snapshot);
      return reads[0].snapshot;
    },
  };
}
