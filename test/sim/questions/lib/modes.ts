import { DEFAULT_RETENTION, type TxId, type Value } from "@quorate/core";
import type { Change, CharterProposals } from "@quorate/core/ports";
import { overriding } from "@quorate/engine";
import { GarbageCollector, Retirer, type SubmitterService } from "@quorate/etcd-mode/submitter";
import { submitterInOneThread } from "@quorate/etcd-mode/submitter/testing";
import {
  addressOf,
  createMemoryAuditLog,
  createMemorySubmissionStore,
  type MemoryGossip,
  MemoryRetentionStore,
  type MemorySubmissionStore,
  MemoryTallyStore,
  memoryChainSigner,
  memoryCharterFile,
  memorySpentIndex,
  quietMetrics,
  SharedTally,
  SimLink,
  type SimProcess,
  SimServer,
  simTallyClient,
  type TallyClient,
  tallyError,
} from "@quorate/testkit";
import { bftMode, etcdMode } from "@quorate/testkit/cluster";
import { crashStorage, memoryStorage } from "@quorate/testkit/log";
import { Machine } from "./machine.ts";
import type { Seat } from "./seat.ts";
import type { World } from "./world.ts";

// All that differs between the two ordering modes.

export const FINALITY = { kind: "confirmations", blocks: 1 } as const;
const SENDER = addressOf("aa");
const LEASE_TTL_SECONDS = 4;

/** An ordering mode's servers and storage in one world. */
export interface Servers {
  readonly submitters: readonly Machine<SubmitterService>[];
  /** What `SimCluster.assemble` takes for a new process of this seat. */
  connect(seat: Seat, process: SimProcess, gossip: MemoryGossip): object;
  /** The seat's node hears nothing of the tally. @returns lets it catch up */
  lag(seat: Seat): () => void;
  /** Where the trustees leave their approvals of a charter. */
  proposals(): readonly CharterProposals[];
}

export class EtcdServers implements Servers {
  readonly submitters: readonly Submitter[];
  readonly postgres;
  readonly #world: World;
  readonly #tally: SharedTally;
  readonly #etcd = new SimServer("etcd");
  readonly #store: MemoryTallyStore;
  /** The names of the machines that are cut off from etcd. */
  readonly #lagging = new Set<string>();
  readonly #spent = new Map<Seat, ReturnType<typeof memorySpentIndex>>();

  constructor(world: World) {
    const { clock } = world;
    this.#world = world;
    this.#tally = new SharedTally({ clock });
    this.#tally.setConfig(world.first);
    this.#store = new MemoryTallyStore(this.#tally, { clock }, { name: "server" });
    this.postgres = {
      submissions: this.#newSubmissions(),
      audit: createMemoryAuditLog(),
      retention: new MemoryRetentionStore(clock),
    };
    this.#tally.observe(({ changes }) => changes.forEach((change) => this.#noteAge(change)));
    world.chain.fund(SENDER, 10n ** 21n);
    this.submitters = [new Submitter(world, this)];
  }

  connect(seat: Seat, process: SimProcess) {
    const store = this.clientOf(process);
    const index = this.#spent.get(seat) ?? memorySpentIndex();
    this.#spent.set(seat, index);
    return { store, spent: { index, mark: store } };
  }

  lag(seat: Seat): () => void {
    this.#lagging.add(seat.name);
    return () => void this.#lagging.delete(seat.name);
  }

  proposals(): readonly CharterProposals[] {
    return [this.#store];
  }

  /** Copies etcd's data. @returns stops every machine, and rolls etcd back to the copy */
  copy(): () => void {
    const world = this.#world;
    const rollBack = this.#tally.copyData();
    return () => {
      world.note("rollbacks", "etcd is rolled back");
      for (const machine of world.machines) machine.crash();
      // No request that is under way survives.
      this.#etcd.stop();
      rollBack();
      this.#etcd.start();
    };
  }

  /** PostgreSQL loses the submitter's queue. Call it while the submitter is down. */
  loseSubmissions(): void {
    this.postgres.submissions = this.#newSubmissions();
  }

  /** A writer of etcd changes the value of a stored vote, and keeps its signature. */
  alterVote(txId: TxId, { identity }: Seat, value: Value): void {
    const { votes } = this.#tally.transactions.get(txId)!;
    const stored = votes.get(identity.nodeId)!;
    votes.set(identity.nodeId, { ...stored, vote: { ...stored.vote, value } });
  }

  clientOf(process: SimProcess): TallyClient {
    const { clock, jitter } = this.#world;
    const fate = () => ({ requestMs: 1 + jitter.below(3), replyMs: 1 + jitter.below(3) });
    const link = new SimLink(
      { timeoutMs: 2_000, errorOf: tallyError, fate, isCut: () => this.#lagging.has(process.name) },
      { clock, process, server: this.#etcd },
    );
    return simTallyClient(link, { shared: this.#tally, server: this.#store });
  }

  /** Tells the collector when ids open and abort, which PostgreSQL's history does in production. */
  #noteAge(change: Change): void {
    if (change.kind !== "status") return;
    const { txId, status, created } = change;
    const { retention } = this.postgres;
    const nowMs = this.#world.clock.nowMs();
    if (created) retention.open(txId, this.#tally.transactions.get(txId)!.record!.epoch, nowMs);
    if (status === "ABORTED_BYZANTINE" || status === "CONFIRMED")
      retention.settle(txId, status, nowMs);
  }

  #newSubmissions(): MemorySubmissionStore {
    const store = createMemorySubmissionStore({ nowMs: () => this.#world.clock.nowMs() });
    return overriding(store, {
      certify: (lease, certificate, options) => {
        const { batch } = certificate;
        if (batch.kind === "aborts")
          for (const txId of batch.txIds) this.postgres.retention.certifyAbort(txId);
        return store.certify(lease, certificate, options);
      },
    });
  }
}

class Submitter extends Machine<SubmitterService> {
  readonly #servers: EtcdServers;
  readonly #charterFile = memoryCharterFile();

  constructor(world: World, servers: EtcdServers) {
    super(world, "submitter");
    this.#servers = servers;
  }

  protected build(process: SimProcess): SubmitterService {
    const { world } = this;
    const store = this.#servers.clientOf(process);
    const reader = {
      store,
      clock: process.clock,
      chain: world.chainOf(process),
      recover: world.keys.recover,
      logger: this.loggerOf(process),
    };
    const common = {
      ...reader,
      ...this.#servers.postgres,
      charters: world.chartersOf({ ...reader, repairs: store, file: this.#charterFile }),
      election: store,
      verify: world.keys.verify,
      signer: memoryChainSigner(SENDER),
      metrics: quietMetrics,
      onFatal: (error: unknown) => this.exit(process, error),
    };
    const election = { candidate: this.name, leaseTtlSeconds: LEASE_TTL_SECONDS };
    const retirer = new Retirer({ finality: FINALITY }, common);
    const collector = new GarbageCollector(
      { ...election, retention: DEFAULT_RETENTION, watchIntervalMs: 3_000 },
      { ...common, retirer, random: world.jitter },
    );
    return submitterInOneThread(
      {
        ...election,
        clusterId: world.first.clusterId,
        claims: { windowMs: 10, batchMax: 100 },
        certifier: { batchWindowMs: 100 },
        batchMax: 20,
        sender: {
          windowMax: 4,
          resendMs: 3_000,
          bumpAfterMs: 8_000,
          cancelAfterMs: 60_000,
          feeCapWei: 10n ** 11n,
          requeuesMax: 50,
        },
        finality: FINALITY,
      },
      { ...common, retirer, collector },
    );
  }
}

class TrusteeLogs implements Servers {
  readonly submitters = [];
  readonly #world: World;
  readonly #storage = new Map<Seat, ReturnType<typeof memoryStorage>>();

  constructor(world: World) {
    this.#world = world;
  }

  connect(seat: Seat, process: SimProcess, gossip: MemoryGossip) {
    const { clock, chain, network, jitter, charter } = this.#world;
    const storage = this.#storage.get(seat) ?? memoryStorage(clock);
    if (!this.#storage.has(seat)) chain.fund(seat.identity.certifier.address, 10n ** 21n);
    this.#storage.set(seat, storage);
    process.onEnd(() => crashStorage(storage, (unsynced) => jitter.below(unsynced + 1)));
    const ports = {
      storage,
      link: network.linkOf(seat, process, gossip),
      peers: charter.trustees.map(({ peerId }) => peerId),
      random: jitter,
      directory: seat.disk.path("blocks"),
      senderFile: seat.disk.path("sender.db"),
      turnMs: 1_000,
      delivers: true,
      batchMax: 20,
    };
    return ports;
  }

  lag(seat: Seat): () => void {
    return this.#world.network.cut((one, other) => one === seat && other !== seat);
  }

  proposals(): readonly CharterProposals[] {
    const { seats, charter } = this.#world;
    return seats
      .filter(({ service }) => service?.set.fingerprint === charter.fingerprint)
      .map(({ store }) => store);
  }
}

export const MODES = {
  etcd: { mode: etcdMode, Servers: EtcdServers },
  bft: { mode: bftMode, Servers: TrusteeLogs },
} as const;

export type ModeName = keyof typeof MODES;
