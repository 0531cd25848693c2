import { LIMITS, parseEvmAddress, unwrap } from "@quorate/core";
import {
  createMemoryAuditLog,
  createMemorySubmissionStore,
  type MemoryAuditLog,
  type MemoryGossip,
  MemoryNetwork,
  MemoryRetentionStore,
  type MemorySubmissionStore,
  MemoryTallyStore,
  prng,
  type SeededRandom,
  SharedTally,
  SimClock,
  SimServer,
  simVerify,
  simVoteSigner,
  testCluster,
} from "@quorate/testkit";
import { etcdMode, SimCluster } from "@quorate/testkit/cluster";
import type { Client } from "./client.ts";
import { Liar } from "./faults/liar.ts";
import { LedgerServers } from "./ledger.ts";
import type { Mutant } from "./mutants.ts";
import type { NodeSeat } from "./node-seat.ts";
import type { Plan } from "./plan.ts";
import type { SubmitterSeat } from "./submitter-seat.ts";
import { Weather } from "./faults/weather.ts";
import { Witness } from "./witness.ts";

const ETHER = 10n ** 18n;
/** Longer than a replaced charter stays valid. */
const DAY_MS = (LIMITS.charterGraceSeconds + 3_600) * 1_000;
export const SENDER_ADDRESS = unwrap(parseEvmAddress(`0x${"aa".repeat(20)}`));
/** Blocks after which the submitters take one for final. Reorgs are shallower. */
export const FINAL_DEPTH = 4;
export const FINALITY = { kind: "confirmations", blocks: FINAL_DEPTH } as const;

export interface WorldOptions {
  readonly onLine?: ((line: string) => void) | null;
  readonly mutant?: Mutant | null;
  /** False: a message reaches only those to whom its author sends it, and may do so twice. */
  readonly forwards?: boolean;
  /** The submitters write a ledger, and the trustees cosign it. */
  readonly hasLedger?: boolean;
  /** Whether the nodes' outcome feeds are on lossy disks, and are read. */
  readonly hasFeeds?: boolean;
}

/** The simulated cluster in etcd mode, with its servers, seats, faults and laws. */
export class World extends SimCluster {
  readonly plan: Plan;
  readonly mutant: Mutant | null;
  readonly weather = new Weather();
  readonly witness: Witness;
  readonly tally: SharedTally;
  readonly etcd = new SimServer("etcd");
  /** A client without faults, which carries out what arrives at the server. */
  readonly etcdServer: MemoryTallyStore;
  readonly pg = new SimServer("postgres");
  readonly submissions: MemorySubmissionStore;
  readonly audit: MemoryAuditLog;
  readonly ledger: LedgerServers | null;
  /** How often the last laws have had something to check. */
  readonly proofs = { audits: 0, exports: 0 };
  readonly retention = new MemoryRetentionStore(this.clock);
  /** While set, reopened ids stay in etcd, as behind a long backlog of the sweep. */
  isSweepHeld = false;
  /** Clients ask nothing before this time of the monotonic clock. */
  clientsRestUntilMs = 0;
  readonly rpc = new SimServer("rpc");
  /** Who sits where; filled when the run begins. */
  nodes: readonly NodeSeat[] = [];
  submitters: readonly SubmitterSeat[] = [];
  clients: Client[] = [];
  /** Each trustee's newest, by its place. */
  readonly gossips: MemoryGossip[] = [];
  /** Null when etcd is honest. */
  readonly liar: Liar | null;
  stopMining = (): void => {};
  readonly #streams = new Map<string, SeededRandom>();

  readonly hasFeeds: boolean;

  constructor(plan: Plan, options: WorldOptions = {}) {
    const { onLine, mutant = null, forwards = true, hasLedger = false } = options;
    const clock = new SimClock();
    const keys = testCluster({
      trustees: plan.trustees,
      threshold: plan.threshold,
      clusterId: "sim",
      signerOf: simVoteSigner,
      rules: {
        version: plan.rulesVersion,
        policy: plan.policy,
        deadlineMs: plan.deadlineMs,
        ...(plan.settleMs && { settleMs: plan.settleMs }),
      },
    });
    const gossipNetwork = new MemoryNetwork(
      { clock },
      {
        forwards,
        fault: ({ from, to }) => {
          const random = this.stream(`gossip/${from}/${to}`);
          return this.weather.gossip(random, this.placeOf(from), this.placeOf(to), plan.trustees);
        },
        preVoteFault: ({ from, to }) => {
          const random = this.stream(`pre-votes/${from}/${to}`);
          return this.weather.gossip(random, this.placeOf(from), this.placeOf(to), plan.trustees);
        },
        onVerdict: (delivery, message) => this.witness.judged(delivery, message),
      },
    );
    super({
      mode: etcdMode,
      keys: { ...keys, verify: simVerify },
      settings: { finality: FINALITY, endpoints: 3, frameIntervalMs: 50, presenceTtlSeconds: 5 },
      clock,
      chain: { onSend: (raw) => this.witness.sent(raw), finalizedDepth: 64 },
      gossipNetwork,
      onLine: onLine ?? undefined,
    });
    this.plan = plan;
    this.mutant = mutant;
    this.hasFeeds = options.hasFeeds ?? false;
    this.witness = new Witness(this);
    const { witness } = this;
    this.tally = new SharedTally({ clock });
    this.tally.observe((set) => witness.published(set));
    this.etcdServer = new MemoryTallyStore(
      this.tally,
      { clock },
      { name: "server", forgets: new Set(mutant?.forgottenGuards) },
    );
    this.submissions = witness.watchingSubmissions(
      createMemorySubmissionStore({ nowMs: () => clock.nowMs(), unfenced: !!mutant?.isUnfenced }),
    );
    this.ledger = hasLedger ? new LedgerServers(this) : null;
    const history = createMemoryAuditLog();
    this.audit = witness.watchingAudit(this.ledger?.beside(history) ?? history);
    this.chain.fund(SENDER_ADDRESS, 1_000n * ETHER);
    this.liar = plan.storeLies ? new Liar(this) : null;
  }

  /** Blocks come at their own pace, whatever happens, until `stopMining`. */
  mine(): void {
    const { clock, chain, plan, trace, witness, weather } = this;
    this.stopMining = clock.schedule(plan.blockMs * (0.5 + this.stream("blocks").next()), () => {
      const before = chain.poolSize;
      if (chain.poolHeld && before > 0) weather.strike("chain-full-blocks");
      chain.mine();
      if (before > 0) trace.note(`block ${chain.tip.number}, pool ${before} to ${chain.poolSize}`);
      void witness.lookAtChain();
      this.mine();
    });
  }

  /** Lets a day pass at no cost: all processes and clients stand still meanwhile, and the chain makes no block. */
  async skipDay(): Promise<void> {
    const processes = [...this.nodes, ...this.submitters].flatMap(({ process }) => process ?? []);
    this.trace.note("25 hours pass");
    for (const process of processes) process.pause();
    this.clientsRestUntilMs = this.clock.monotonicMs() + DAY_MS + 1;
    this.stopMining();
    await this.clock.advance(DAY_MS);
    this.mine();
    for (const process of processes) process.resume();
    this.witness.endGrace();
  }

  /** A stream of draws of its own for each purpose, so that one more draw here changes nothing there. */
  stream(name: string): SeededRandom {
    if (!this.#streams.has(name)) this.#streams.set(name, prng(mix(this.plan.seed, name)));
    return this.#streams.get(name)!;
  }

  placeOf(peer: string): number {
    return this.keys.nodes.findIndex(({ peerId }) => peerId === peer);
  }

  nameOf(peer: string): string {
    return this.keys.nodes[this.placeOf(peer)]?.nodeId ?? peer;
  }

  /** The process that sits at a trustee's place now. */
  processAt(place: number): string | null {
    return this.nodes.find(({ index }) => index === place)?.process?.name ?? null;
  }

  isByzantine(index: number): boolean {
    return this.plan.byzantine.some((bad) => bad.index === index);
  }
}

/** FNV-1a over the name, mixed with the seed. */
function mix(seed: number, name: string): number {
  let hash = 0x811c9dc5 ^ seed;
  for (const byte of Buffer.from(name)) hash = Math.imul(hash ^ byte, 0x01000193);
  return hash >>> 0;
}
