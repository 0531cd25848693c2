import { parseTxId, unwrap } from "@quorate/core";
import { TrustedCharters, TrusteeNode } from "@quorate/engine";
import type {
  AccusationJournal,
  Chain,
  Ed25519,
  Gossip,
  OutcomeJournal,
  VoteJournal,
} from "@quorate/ports";
import {
  chainError,
  MemoryGossip,
  MemoryNetwork,
  memoryCharterFile,
  memoryOutcomeJournal,
  quietMetrics,
  SimDisk,
  SimLink,
  SimProcess,
  simAccusationJournal,
  simChainClient,
  simEd25519,
  simTallyClient,
  simVoteJournal,
  type TallyClient,
  type TestNode,
  tallyError,
} from "@quorate/testkit";
import { withNodeFaultPoints } from "../../hooks/faults/faulty-ports.ts";
import type { TrusteeNow } from "./laws/trust-law.ts";
import type { NodeMutation } from "./mutants.ts";
import { replacing } from "./replacing.ts";
import { lieOf } from "./rpc-lies.ts";
import { watchingLogger } from "./watching-logger.ts";
import { FINAL_DEPTH, type World } from "./world.ts";

/** The trustee's own ports, as a mutant may spoil them. */
export interface NodePorts {
  readonly store: TallyClient;
  readonly chain: Chain;
  readonly gossip: Gossip;
  readonly journal: VoteJournal;
  readonly outcomes: OutcomeJournal;
  readonly accusations: AccusationJournal;
  readonly bans: AccusationJournal;
  readonly ed25519: Ed25519;
  /** What the node gets in place of its charters. */
  readonly charters: (real: TrustedCharters) => TrustedCharters;
}

const RESTART_MS = 1_200;
const STOP_MS_MAX = 25_000;
const ETCD_TIMEOUT_MS = 2_000;

/** A trustee's place: its identity, its disk and its clock outlive the processes that sit on it. */
export class NodeSeat {
  readonly index: number;
  readonly identity: TestNode;
  readonly disk = new SimDisk();
  readonly #outcomes = memoryOutcomeJournal();
  readonly #charterFile = memoryCharterFile();
  skewMs: number;
  process: SimProcess | null = null;
  /** Null while it is down or starting. */
  node: TrusteeNode | null = null;
  /** Counts processes. */
  run = 0;
  isRetired = false;
  /** Other seats that have had its key. */
  readonly doubles: NodeSeat[] = [];
  #network: MemoryNetwork;
  readonly #world: World;
  readonly #mutation: NodeMutation | null;
  #armed: { readonly point: string; left: number } | null = null;
  /** Not to be started again before this time of the world's. */
  #downUntilMs = 0;

  constructor(world: World, identity: TestNode, index: number, mutation: NodeMutation | null) {
    this.#world = world;
    this.#network = world.network;
    this.index = index;
    this.identity = identity;
    this.#mutation = mutation;
    this.skewMs = world.plan.clocks[index]?.skewMs ?? 0;
  }

  get name(): string {
    return this.identity.nodeId;
  }

  start(): void {
    const world = this.#world;
    const { plan, clock } = world;
    this.run++;
    const process = new SimProcess(
      {
        name: `${this.name}#${this.run}`,
        drift: plan.clocks[this.index]?.drift ?? 0,
        skewMs: () => this.skewMs,
      },
      { clock },
    );
    this.process = process;
    const random = world.stream(`etcd/${this.name}`);
    const places = plan.trustees + plan.submitters;
    const link = new SimLink(
      {
        timeoutMs: ETCD_TIMEOUT_MS,
        fate: (operation) => world.weather.etcd(random, this.index, places, operation),
        isCut: () => world.weather.isEtcdCut(this.index, places),
        errorOf: tallyError,
      },
      { clock, process, server: world.etcd },
    );
    const gossip = new MemoryGossip(this.identity, this.#network, {
      enter: (work) => process.enter(work),
    });
    process.onEnd(() => gossip.crash());
    const client = simTallyClient(link, { shared: world.tally, server: world.etcdServer });
    const honest: NodePorts = {
      store: this.#watched(world.liar?.client(client, this.index) ?? client),
      chain: this.#chain(process),
      gossip,
      journal: simVoteJournal(this.disk, process),
      outcomes: this.#outcomes.restarted(),
      accusations: simAccusationJournal(this.disk, process, "accusations"),
      bans: simAccusationJournal(this.disk, process, "bans"),
      ed25519: simEd25519,
      charters: (real) => real,
    };
    const ports = this.#mutation === null ? honest : this.#mutation(honest, { world, process });
    const finality = { kind: "confirmations", blocks: FINAL_DEPTH } as const;
    const logger = watchingLogger((level, message, fields) => {
      // What was on its way when the process died has no say any more.
      if (process.isAlive) world.witness.logged(process.name, level, message, fields);
    });
    const { set, recover } = world.cluster;
    const common = { recover, clock: process.clock, logger };
    const charters = ports.charters(
      new TrustedCharters(
        { clusterId: set.clusterId, first: set.fingerprint, finality },
        {
          ...common,
          store: ports.store,
          chain: ports.chain,
          addressOf: () => world.chain.contractAddress,
          file: this.#charterFile,
        },
      ),
    );
    world.witness.nodeBegins(this.name, process.clock.nowMs(), process.name);
    const node = new TrusteeNode(
      {
        clusterId: world.cluster.set.clusterId,
        nodeId: this.identity.nodeId,
        chain: { finality, endpoints: 3 },
        pipeline: { windowMs: 4, staggerMs: 150, batchMax: 100, batchesInFlightMax: 4 },
        publisher: { windowMs: 4, intervalMs: 30, frameVotesMax: 256 },
        presenceTtlSeconds: 5,
        apiUrl: null,
        version: "sim",
      },
      {
        ...ports,
        ...withNodeFaultPoints(ports, (point) => this.#atPoint(process, point)),
        ...common,
        charters,
        signer: this.identity.signer,
        certifier: this.identity.certifier,
        metrics: quietMetrics,
        onFatal: (error) => this.#fall(process, `fatal: ${textOf(error)}`),
      },
    );
    world.trace.note(`${process.name} starts`);
    node.start().then(
      () => {
        if (this.process !== process || !process.isAlive) return;
        world.trace.note(`${process.name} is up`);
        this.node = node;
      },
      (error: unknown) => this.#fall(process, `did not start: ${textOf(error)}`),
    );
  }

  /** Starts a second seat with this key. The peers stay with the first, so it votes through etcd. */
  startDouble(): NodeSeat {
    const double = new NodeSeat(this.#world, this.identity, this.index, this.#mutation);
    double.#network = new MemoryNetwork(this.#world);
    double.run = 1_000 * this.doubles.push(double);
    double.start();
    return double;
  }

  retire(): void {
    this.isRetired = true;
    this.crash(0, "retired");
  }

  /** What the node says now; null while there is none. */
  get now(): TrusteeNow | null {
    const { node, name } = this;
    if (node === null) return null;
    return {
      nodeId: name,
      charter: node.set.fingerprint,
      saysOf: (name) => {
        const txId = unwrap(parseTxId(name));
        // Whatever etcd says: it must not be enough.
        for (const claimed of ["CONFIRMED", "ABORTED_BYZANTINE"] as const) {
          const { status, final } = node.standingOf({ txId, status: claimed, claim: null });
          if (final) return status === "CONFIRMED" ? "CONFIRMED" : "aborted";
        }
        return null;
      },
    };
  }

  #watched(store: TallyClient): TallyClient {
    return replacing(store, {
      answer: (batchId, ...rest) => {
        this.#world.witness.trust.answered(this.name, batchId);
        return store.answer(batchId, ...rest);
      },
    });
  }

  #chain(process: SimProcess): Chain {
    const world = this.#world;
    const { trustees } = world.plan;
    const random = world.stream(`rpc/${this.name}`);
    const link = new SimLink(
      {
        timeoutMs: 2_500,
        fate: () => world.weather.rpc(random, this.index, trustees),
        isCut: () => world.weather.isRpcCut(this.index, trustees),
        errorOf: chainError,
      },
      { clock: world.clock, process, server: world.rpc },
    );
    return simChainClient(link, world.chain, {
      pollMs: 300,
      lie: () => {
        const fault = world.weather.lying(this.index, trustees);
        return fault === undefined ? null : lieOf(fault, world, random);
      },
      othersAgree: () => random.next() < 0.5,
      forgets: () => false,
    });
  }

  /** Ends the present process, as `kill -9` does, and has the supervisor start the next. @returns whether there was one */
  crash(downMs: number, why: string): boolean {
    this.#downUntilMs = Math.max(this.#downUntilMs, this.#world.clock.monotonicMs() + downMs);
    if (this.process === null) return false;
    this.#fall(this.process, why);
    return true;
  }

  /** The same after SIGTERM: the node may finish its work first. @returns whether it was up */
  async stop(downMs: number): Promise<boolean> {
    const { node, process } = this;
    if (node === null || process === null) return false;
    this.node = null;
    await new Promise<void>((resolve) => {
      process.enter(() => void node.stop().then(resolve));
      process.onEnd(resolve);
      this.#world.clock.schedule(STOP_MS_MAX, resolve);
    });
    return process.isAlive && this.crash(downMs, "stopped");
  }

  /** The process dies when it passes a point for the nth time. */
  arm(point: string, nth: number): void {
    this.#armed = { point, left: nth };
  }

  disarm(): void {
    this.#armed = null;
  }

  #atPoint(process: SimProcess, point: string): void {
    if (this.#armed === null || this.#armed.point !== point || this.process !== process) return;
    if (--this.#armed.left > 0) return;
    this.#armed = null;
    this.#world.weather.strike("node-crash-at-point");
    this.#fall(process, `killed at ${point}`);
    throw new Error(`killed at ${point}`);
  }

  #fall(process: SimProcess, why: string): void {
    if (!process.isAlive) return;
    const world = this.#world;
    world.trace.note(`${process.name} ends: ${why}`);
    process.kill();
    this.process = null;
    this.node = null;
    world.witness.nodeEnded(process.name);
    const waitMs = Math.max(RESTART_MS, this.#downUntilMs - world.clock.monotonicMs());
    world.clock.schedule(waitMs, () => {
      if (this.process === null && !this.isRetired) this.start();
    });
  }
}

export function textOf(error: unknown): string {
  return error instanceof Error ? `${error.name}: ${error.message}` : String(error);
}
