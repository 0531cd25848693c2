import {
  type Charters,
  type CharterTerms,
  doubleVotingEvidence,
  LIMITS,
  makeCharter,
  type NodeId,
  onlySet,
  parseEpoch,
  type RefusedByRules,
  type Rules,
  type TxId,
  type TxSnapshot,
  unwrap,
  type VerifiedVote,
} from "@quorate/core";
import type {
  BanEntry,
  Chain,
  Change,
  ChangeSet,
  ClusterConfig,
  StandaloneViolation,
  Tracer,
} from "@quorate/ports";
import {
  type MemoryAccusationJournal,
  memoryAccusationJournal,
  memoryCharterFile,
  memoryLogger,
  memoryMetrics,
  memoryOutcomeJournal,
  MemoryTallyStore,
  nodeAt,
  SharedTally,
  SimClock,
  type TallyFault,
  type TallyOperation,
  type TestCluster,
  testCluster,
  txIdOf,
  vote,
} from "@quorate/testkit";
import { Accusations } from "../byzantine/accusations.ts";
import { nodeMetrics } from "../telemetry/metrics.ts";
import { Muted } from "../byzantine/muted.ts";
import { rendezvousRank } from "../voting/rendezvous.ts";
import { TallyView } from "../tally/tally-view.ts";
import { type TrustDependencies, TrustedCharters } from "../contract/trusted-charters.ts";
import type { TrusteeNodeDependencies } from "../trustee-node.ts";
import { VotePipeline } from "../voting/vote-pipeline.ts";
import type { PipelineOptions } from "../voting/vote-pipeline-options.ts";
import { VoteSpans } from "../telemetry/vote-spans.ts";
import { provenOffence } from "../byzantine/verify-violation.ts";
import { type DeadlineDependencies, DeadlineMonitor } from "../voting/deadline-monitor.ts";

export interface WorldOptions {
  readonly trustees?: number;
  readonly threshold?: number;
  readonly rules?: Partial<Rules>;
  readonly pipeline?: Partial<Omit<PipelineOptions, "nodeId">>;
  /** How many of the trustees run a node here. */
  readonly running?: number;
  readonly viewEntriesMax?: number;
  /** Given to every node. */
  readonly tracer?: Tracer;
}

/** One trustee's pipeline with its view, fed by the change stream as a node does it. */
export class WorldNode {
  readonly name: NodeId;
  readonly store: MemoryTallyStore;
  readonly view: TallyView;
  readonly muted: Muted;
  readonly pipeline: VotePipeline;
  readonly accusations: Accusations;
  readonly spans: VoteSpans | undefined;
  readonly metrics = memoryMetrics();
  readonly logger = memoryLogger();
  readonly bans: BanEntry[] = [];
  readonly accusationJournal = memoryAccusationJournal();
  /** What the rules refused, with why. */
  readonly refusals: { readonly vote: VerifiedVote; readonly code: RefusedByRules }[] = [];
  /** What it asked the store, oldest first. */
  readonly operations: TallyOperation[] = [];
  /** Faults of its calls, taken from the front; then `fault`. */
  readonly faults: { readonly operation: TallyOperation; readonly fault: TallyFault }[] = [];
  fault: (operation: TallyOperation) => TallyFault | null = () => null;
  readonly #world: World;

  constructor(world: World, index: number, first: ClusterConfig, options: WorldOptions) {
    const { clock, signal, cluster } = world;
    const { nodeId, peerId } = nodeAt(cluster, index);
    const { tracer, viewEntriesMax: entriesMax = LIMITS.viewTransactionsMax } = options;
    let config = first;
    this.#world = world;
    this.name = nodeId;
    this.view = new TallyView({ entriesMax });
    this.store = new MemoryTallyStore(
      world.shared,
      { clock },
      { name: nodeId, fault: ({ operation }) => this.#faultOf(operation) },
    );
    this.spans = tracer && new VoteSpans({ tracer, clock, nodeId });
    this.muted = new Muted({ ...this.#parts(), config: () => config });
    this.pipeline = new VotePipeline(
      config,
      { nodeId, ...PIPELINE, ...options.pipeline },
      {
        ...this.#parts(),
        metrics: nodeMetrics(this.metrics),
        charters: { closedAt: () => null },
        onConflict: (one, other) => this.accusations.conflict(one, other),
        onRefused: (refused, code) => {
          this.refusals.push({ vote: refused, code });
          if (code !== "EQUIVOCATION") this.accusations.refused(refused);
        },
      },
    );
    this.accusations = this.accusationsOver(this.accusationJournal);
    const onChanges = async (set: ChangeSet): Promise<void> => {
      const touched = this.view.apply(set);
      if (set.changes.some((change) => change.kind === "config")) {
        config = await this.store.readConfig();
        world.sets = config.sets;
        this.pipeline.setConfig(config);
      }
      this.muted.onChanges(set);
      this.pipeline.onView(touched);
    };
    void this.store.watch(0n, onChanges, { signal });
    const presence = { peerId, nodeId, addresses: [], apiUrl: null, version: "0", startedAtMs: 0 };
    void this.store.announce(presence, 3_600, { signal });
  }

  /** Hears these trustees' votes. */
  hear(txId: string, voters: readonly number[], value = 7, under = this.#world.cluster): void {
    for (const voter of voters) this.pipeline.offer(vote(under, voter, txId, value));
  }

  /** Hands a trustee's vote in, and waits for its outcome. */
  record(txId: string, voter: number, value = 7, under = this.#world.cluster) {
    return this.pipeline.record(vote(under, voter, txId, value));
  }

  /** From now on, until `fault` is set again. */
  failCommits(): void {
    this.fault = (operation) => (operation === "commit" ? { failBefore: true } : null);
  }

  accusationsOver(journal: MemoryAccusationJournal): Accusations {
    const record = (one: VerifiedVote) => this.pipeline.record(one);
    const metrics = nodeMetrics(memoryMetrics());
    return new Accusations({ ...this.#parts(), journal, metrics, record });
  }

  /** Runs a deadline monitor until the world ends. The caller tells it of changes. */
  monitor(more: Partial<DeadlineDependencies> = {}): DeadlineMonitor {
    const options = { nodeId: this.name, staggerMs: 250, intervalMs: 200 };
    const monitor = new DeadlineMonitor(options, { ...this.#parts(), ...more });
    void monitor.run(this.#world);
    return monitor;
  }

  #parts() {
    const { store, view, muted, pipeline, logger, spans } = this;
    const { clock, cluster } = this.#world;
    const onBan = (ban: BanEntry): void => {
      view.setBan(ban.peerId, ban);
      this.bans.push(ban);
    };
    const shared = { clock, verify: cluster.verify, sets: () => this.#world.sets };
    return { ...shared, store, view, muted, pipeline, logger, spans, onBan };
  }

  #faultOf(operation: TallyOperation): TallyFault | null {
    this.operations.push(operation);
    const at = this.faults.findIndex((f) => f.operation === operation);
    return at >= 0 ? (this.faults.splice(at, 1)[0]?.fault ?? null) : this.fault(operation);
  }
}

export const PIPELINE = { windowMs: 4, staggerMs: 150, batchMax: 100, batchesInFlightMax: 4 };

/** Several pipelines over one tally in memory, under one simulated clock. */
export class World {
  readonly clock = new SimClock();
  readonly shared: SharedTally = new SharedTally({ clock: this.clock });
  readonly cluster: TestCluster;
  readonly nodes: WorldNode[] = [];
  sets: Charters;
  /** A client without faults, for the test itself. */
  readonly store: MemoryTallyStore = new MemoryTallyStore(this.shared, { clock: this.clock });
  readonly history: ChangeSet[] = [];
  readonly #ended = new AbortController();
  readonly signal = this.#ended.signal;

  private constructor(options: WorldOptions) {
    this.cluster = testCluster({
      trustees: options.trustees ?? 5,
      threshold: options.threshold ?? 4,
      rules: options.rules ?? {},
    });
    this.sets = onlySet(this.cluster.set);
  }

  static async open(options: WorldOptions = {}): Promise<World> {
    const world = new World(options);
    await world.store.initCluster(world.cluster.set);
    void world.store.watch(0n, (set) => void world.history.push(set), world);
    const running = options.running ?? world.cluster.nodes.length;
    for (let i = 0; i < running; i++)
      world.nodes.push(new WorldNode(world, i, await world.config(), options));
    await world.clock.advance(1);
    return world;
  }

  /** The first node. */
  get node(): WorldNode {
    return this.at(0);
  }

  at(index: number): WorldNode {
    const node = this.nodes[index];
    if (node === undefined) throw new Error(`no node ${index} runs`);
    return node;
  }

  /** Every node hears these trustees' votes. Then so much time passes. */
  async hear(txId: string, voters: readonly number[], ms: number, value = 7): Promise<void> {
    for (const node of this.nodes) node.hear(txId, voters, value);
    await this.clock.advance(ms);
  }

  async config(): Promise<ClusterConfig> {
    return this.store.readConfig();
  }

  /** Puts the next charter in force. */
  async advance({ set }: TestCluster): Promise<void> {
    const { epochVersion } = await this.config();
    await this.store.advanceCharter({ charter: set, signatures: [] }, epochVersion);
    await this.clock.advance(10);
  }

  async snapshot(txId: string): Promise<TxSnapshot> {
    return (await this.store.read(txIdOf(txId))).snapshot;
  }

  /** The nodes in the order in which they write a transaction: its owner first. */
  byRank(txId: string): readonly WorldNode[] {
    const live = this.nodes.map(({ name }) => name);
    const rank = ({ name }: WorldNode): number => rendezvousRank(txIdOf(txId), name, live);
    return this.nodes.toSorted((a, b) => rank(a) - rank(b));
  }

  /** The changes of one kind, over all of history. */
  changes<Kind extends Change["kind"]>(kind: Kind): readonly Extract<Change, { kind: Kind }>[] {
    return this.history
      .flatMap((set) => set.changes)
      .filter((change): change is Extract<Change, { kind: Kind }> => change.kind === kind);
  }

  sum(metric: string, labels: Readonly<Record<string, string>> = {}): number {
    return this.nodes.reduce((sum, node) => sum + (node.metrics.value(metric, labels) ?? 0), 0);
  }

  async close(): Promise<void> {
    this.#ended.abort();
    for (const node of this.nodes) node.pipeline.stop();
    await Promise.all(this.nodes.map((node) => node.store.stop()));
    await this.store.stop();
  }
}

/** What is recorded when a trustee has voted 7 and 8. */
export function doubleOffence(
  cluster: TestCluster,
  index: number,
  txId = "tx",
): StandaloneViolation {
  const evidence = doubleVotingEvidence(
    vote(cluster, index, txId, 7),
    vote(cluster, index, txId, 8),
  );
  return provenOffence({ ...nodeAt(cluster, index), txId: tx(txId) }, evidence, 0);
}

/** What a node knows of its cluster's contract, with a disk that is empty at first. */
export function contractOf(
  cluster: TestCluster,
  { clock, store, chain }: Pick<TrustDependencies, "store" | "clock"> & { readonly chain: Chain },
): Pick<TrusteeNodeDependencies, "chain" | "charters" | "recover" | "outcomes"> {
  const { clusterId, fingerprint: first } = cluster.set;
  const { recover } = cluster;
  const charters = new TrustedCharters(
    { clusterId, first, finality: { kind: "finalized" } },
    {
      store,
      chain,
      addressOf: () => chain.contractAddress,
      file: memoryCharterFile(),
      recover,
      clock,
      logger: memoryLogger(),
    },
  );
  return { chain, charters, recover, outcomes: memoryOutcomeJournal() };
}

/** The same nodes under the charter that follows, with what differs. */
export function nextOf(cluster: TestCluster, terms: Partial<CharterTerms> = {}): TestCluster {
  const { set } = cluster;
  const epoch = unwrap(parseEpoch(set.epoch + 1));
  const next = makeCharter({ ...set, ...terms, epoch, previous: set.fingerprint });
  return { ...cluster, set: unwrap(next) };
}

/** Lets a promise be looked at without waiting for it. */
export function peek<T>(promise: Promise<T>): { readonly value: () => T | null } {
  let value: T | null = null;
  void promise.then((settled) => {
    value = settled;
  });
  return { value: () => value };
}

export const tx = (id: string): TxId => txIdOf(id);
