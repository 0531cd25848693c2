import { addTrustee, readCertificate, signingDigest, txIdsOf, unwrap } from "@quorate/core";
import { createIdlePace } from "@quorate/core/runtime";
import { NodeCourier } from "@quorate/engine";
import {
  MemoryChain,
  memoryChainSigner,
  memoryLogger,
  memoryMetrics,
  SimClock,
  testCluster,
  txIdOf,
  valueOf,
} from "@quorate/testkit";
import { onTestFinished } from "vitest";
import { openSenderStore } from "../../../packages/bft-mode/src/sender-store/sqlite-sender-store.ts";
import { Deliverer } from "../../../packages/bft-mode/src/ordering/delivery/deliverer.ts";
import { Exchange } from "../../../packages/bft-mode/src/ordering/delivery/exchange.ts";

export const GWEI = 10n ** 9n;

const OPTIONS = {
  finality: { kind: "confirmations", blocks: 2 },
  batchMax: 200,
  batchWindowMs: 100,
  windowMax: 8,
  resendMs: 15_000,
  bumpAfterMs: 15_000,
  cancelAfterMs: 900_000,
  feeCapWei: 100n * GWEI,
  requeuesMax: 5,
  delivers: true,
  resetAdvice: "reset it",
};

/**
 * Four trustees' deliverers, exchanges, couriers and stores on a chain in memory, with turns of 30 s.
 * The test decides in the log's place, and signs in the cosigners'.
 */
export class DeliveryWorld {
  clock = new SimClock();
  cluster = testCluster({ trustees: 4, threshold: 3 });
  isChainDown = false;
  chain = new MemoryChain(
    { cluster: this.cluster, fault: () => ({ fail: this.isChainDown }) },
    this,
  );
  charters = [this.cluster.set];
  /** No trustee signs a batch with one of these ids. */
  refused = new Set();
  /** What the first trustee's courier has asked its node to watch. */
  watched = new Set();
  /** The signers of aborts that the last trustee has heard of. */
  abortSigners = new Set();
  openStore = () => openSenderStore(":memory:", this.clock);
  probeFirstSigner = async () => {};
  /** A trustee's funded account. */
  payerOf = (address) => {
    this.chain.fund(address, 10n ** 18n);
    return memoryChainSigner(address);
  };
  seats = [];
  /** Those who have said that they can't deliver. */
  #unable = new Set();
  #seen = new Set();
  #snapshots = new Map();

  async start(options = {}) {
    const stop = new AbortController();
    this.seats = this.cluster.nodes.map((node, i) => this.#seat(node, i, options));
    const running = this.seats.flatMap(({ deliverer, courier }) => [
      deliverer.run(stop),
      courier.run(stop),
    ]);
    onTestFinished(async () => {
      stop.abort();
      await Promise.all(running);
    });
    await this.clock.advance(1);
    return this;
  }

  decide(ids, kind = "SUBMIT") {
    const decision = { kind, value: valueOf(7) };
    for (const id of ids)
      this.#snapshots.set(id, { decision, claim: decision.value, record: { epoch: 1 } });
    const changes = ids.map((id) => ({ kind: "decision", txId: txIdOf(id), decision }));
    for (const { deliverer } of this.seats) deliverer.onChanges(changes);
  }

  /** The first trustee has seen them at a final block. The log has not confirmed them yet. */
  confirm(ids) {
    for (const id of ids) this.#seen.add(id);
  }

  expire(id) {
    this.#snapshots.set(id, { status: "ABORTED_BYZANTINE", claim: null });
    for (const { deliverer } of this.seats)
      deliverer.onChanges([{ kind: "claim", txId: id, value: null }]);
  }

  /** The next charter needs all five trustees, and its newcomer signs nothing that was voted before. */
  addNewcomer() {
    const { trustee } = testCluster({ trustees: 5, threshold: 5 }).nodes[4];
    const next = unwrap(
      addTrustee(this.cluster.set, trustee, { threshold: 5, validUntilSeconds: 0 }),
    );
    this.charters.push(next);
    this.chain.putInForce(next);
  }

  /** With a block each second. */
  async pass(seconds) {
    for (let i = 0; i < seconds; i++) {
      await this.clock.advance(1_000);
      this.chain.mine();
    }
  }

  /** Results in the contract, results paid again, and the mined transactions of each trustee. */
  async paid() {
    const { chain, seats } = this;
    return {
      recorded: (await chain.recordedEvents(0n, chain.tip.number)).length,
      again: chain.duplicates().length,
      by: await Promise.all(
        seats.map(({ address }) => chain.transactionCount(address, "latest").then(Number)),
      ),
    };
  }

  problems() {
    return this.seats[0].courier
      .checks()
      .flatMap(({ ok, name, detail }) => (ok ? [] : `${name}: ${detail}`))
      .join("\n");
  }

  #seat({ peerId: self, certifier }, index, options) {
    const { clock, chain, charters } = this;
    const { address } = certifier;
    const tally = {
      get charter() {
        return charters.at(-1);
      },
      get head() {
        return { charters: charters.map((charter) => ({ charter })) };
      },
      peek: (txId) => ({ snapshot: this.#snapshots.get(txId) }),
    };
    const store = {
      tally,
      blocks: { notes: () => [] },
      isOnline: () => true,
      roster: {
        canDeliver: (peer) => !this.#unable.has(peer),
        noteAbility: (can) => (can ? this.#unable.delete(self) : this.#unable.add(self)),
      },
      state: { withStatus: () => [], pageAfter: () => [] },
    };
    const shared = {
      self,
      clock,
      chain,
      store,
      logger: memoryLogger(),
      recover: this.cluster.recover,
    };
    const tell = (to, note) => clock.schedule(5, () => this.#carry(self, to, note));
    const exchange = new Exchange({ ...shared, tell, domain: chain.domain });
    exchange.listen({
      onAsked: (id, batch) => {
        if (txIdsOf(batch).some((txId) => this.refused.has(txId))) return;
        const signature = certifier.sign(signingDigest(id, chain.domain));
        clock.schedule(20, () => void exchange.answer(id, address, signature));
      },
      onWithdrawn: () => {},
      onSignature: (_, signer) => index === 3 && this.abortSigners.add(signer),
    });
    const delivery = {
      ...shared,
      exchange,
      turnMs: 30_000,
      isDone: (id) => index === 0 && this.#seen.has(id),
    };
    const deliverer = new Deliverer(delivery);
    const parts = {
      ...shared,
      metrics: memoryMetrics(),
      signer: this.payerOf(address),
      charters: { counting: () => charters.toReversed() },
      openStore: () => this.openStore(),
      isPresent: () => true,
      probeSigner: async () => (index === 0 ? this.probeFirstSigner() : undefined),
      watchResult: (txId) => index === 0 && this.watched.add(txId),
    };
    const all = { ...OPTIONS, clusterId: this.cluster.set.clusterId, ...options };
    const { outcomes } = deliverer;
    const idlePace =
      options.idlePollMs && createIdlePace({ pollMs: 1_000, ...options }, this.clock);
    const heads = { onHead: () => {}, idlePace };
    const courier = new NodeCourier(all, { ...heads, ...parts, outcomes, requests: exchange });
    deliverer.onDecided(() => courier.wake());
    return { self, address, exchange, deliverer, courier, idlePace, metrics: parts.metrics };
  }

  #carry(from, to, note) {
    for (const { self, exchange } of this.seats) {
      if (self === from || (to ?? self) !== self) continue;
      if (note.kind === "answer") exchange.onAnswer(from, note.batchId, note.signature);
      else exchange.onAsk(from, unwrap(readCertificate(note.certificate, "")));
    }
  }
}
