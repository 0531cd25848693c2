import {
  type Charter,
  LIMITS,
  makeCharter,
  RULES_VERSION,
  type Rules,
  renewCharter,
  unwrap,
} from "@quorate/core";
import type { Chain } from "@quorate/core/ports";
import { overriding } from "@quorate/engine";
import {
  prng,
  type SeededRandom,
  SimClock,
  SimNetwork,
  type SimProcess,
  signaturesOver,
  simVerify,
  simVoteSigner,
  testCluster,
} from "@quorate/testkit";
import { guardRun, SimCluster, withLimits } from "@quorate/testkit/cluster";
import { Laws } from "./laws.ts";
import type { Machine } from "./machine.ts";
import { FINALITY, MODES, type ModeName, type Servers } from "./modes.ts";
import { Seat } from "./seat.ts";

export const DEADLINE_MS = 4_000;
export const HOUR_MS = 3_600_000;
/** Longer than a replaced charter stays valid, and than the tally keeps an id's votes. */
export const DAY_MS = 25 * HOUR_MS;
/** Backends, supervisors and laws act once in each step, and the chain makes a block in every second one. */
const STEP_MS = 500;
const PATIENCE_MS = 60_000;

const KEYS = {
  ...testCluster({ trustees: 12, threshold: 7, signerOf: simVoteSigner }),
  verify: simVerify,
};
/** Allocating the caches at their full size would take much of a run. */
const SMALL_CACHES = { LIMITS: { authorAllowancesMax: 12, validSignaturesMax: 50 } };
const FREE_WORK = { waitMs: () => 0, charge: () => {} };

export interface WorldOptions {
  readonly mode: ModeName;
  readonly seed: number;
  readonly trustees?: number;
  readonly threshold?: number;
  readonly version?: Rules["version"];
  readonly policy?: Rules["policy"];
  readonly say?: ((line: string) => void) | undefined;
}

export interface Run {
  readonly seed: number;
  /** Each is "law: what happened". */
  readonly broken: string[];
  /** What has happened how often. */
  readonly counts: Readonly<Record<string, number>>;
  readonly digest: string;
}

/** Runs a script in a new world, and cleans up. A thread runs one at a time. */
export async function inWorld(
  options: WorldOptions,
  script: (world: World) => Promise<void>,
): Promise<Run> {
  using _limits = withLimits({ LIMITS }, SMALL_CACHES);
  const world = new World(options);
  const { laws, counts, trace } = world;
  using _guard = guardRun((error) => laws.accuse("bug", `${Object(error).stack ?? error}`));
  try {
    await script(world);
  } catch (error) {
    // A script may fail in a cluster that has broken a law.
    if (laws.broken.length === 0) throw error;
  } finally {
    // What is under way must reach its next wait while its files are open.
    await world.clock.advance(0);
    for (const { disk } of world.seats) disk[Symbol.dispose]();
  }
  return { seed: options.seed, broken: laws.broken, counts, digest: trace.digest };
}

/** A whole cluster in either ordering mode, whose trustees have backends that ask questions. */
export class World extends SimCluster<object, never> {
  readonly seats: Seat[] = [];
  readonly counts: Record<string, number> = {};
  readonly laws = new Laws(this);
  readonly network: SimNetwork<Seat>;
  readonly servers: Servers;
  /** Draws the script. */
  readonly random: SeededRandom;
  /** Draws latencies and lost writes, so that one more message does not change the script. */
  readonly jitter: SeededRandom;
  /** The one that the contract has in force. */
  charter: Charter;
  /** While set, no endpoint answers. */
  isChainAway = false;
  #steps = 0;

  constructor(options: WorldOptions) {
    const { seed, trustees = 4, threshold = 3, policy = "strict-abort" } = options;
    const { version = RULES_VERSION } = options;
    const { mode, Servers } = MODES[options.mode];
    const founders = KEYS.nodes.slice(0, trustees).map(({ trustee }) => trustee);
    const rules = { ...KEYS.set.rules, version, deadlineMs: DEADLINE_MS, policy };
    const clock = new SimClock();
    const jitter = prng(~seed);
    const network = new SimNetwork<Seat>({
      clock,
      random: jitter,
      seatOf: (peer) => this.seats.find(({ peerId }) => peerId === peer)!,
      budgetOn: () => FREE_WORK,
      receivingMs: () => 0,
    });
    super({
      mode,
      keys: KEYS,
      first: unwrap(makeCharter({ ...KEYS.set, trustees: founders, threshold, rules })),
      settings: { finality: FINALITY, endpoints: 2 },
      clock,
      chain: { fault: () => (this.isChainAway ? { fail: true } : null) },
      gossipNetwork: network.gossip,
      onLine: options.say,
    });
    this.random = prng(seed);
    this.jitter = jitter;
    this.network = network;
    this.charter = this.first;
    this.servers = new Servers(this);
    for (const _ of founders) this.addSeat();
  }

  /** The seats of the charter in force. */
  get members(): Seat[] {
    return this.seats.filter(({ peerId }) => this.charter.byPeerId.has(peerId));
  }

  get machines(): Machine<{ start(): Promise<void> }>[] {
    return [...this.seats, ...this.servers.submitters];
  }

  addSeat(): Seat {
    const seat = new Seat(this, this.keys.nodes[this.seats.length]!);
    this.seats.push(seat);
    return seat;
  }

  /** A process's client of the chain. */
  chainOf(process: SimProcess): Chain {
    return overriding<Chain>(this.chain, {
      watchHeads: (onHead, call) =>
        this.chain.watchHeads((head) => process.enter(() => void onHead(head)), call),
      // The chain goes on without this client.
      stop: async () => {},
    });
  }

  /** All trustees approve the next charter, and the contract takes it. */
  async changeCharter(members: readonly Seat[] = this.members): Promise<void> {
    const renewed = unwrap(renewCharter(this.charter, { validUntilSeconds: 2_000_000_000 }));
    const trustees = members.map(({ identity }) => identity.trustee);
    const next = unwrap(makeCharter({ ...renewed, trustees }));
    for (const store of this.servers.proposals()) {
      await store.propose(next);
      for (const { identity } of this.members) {
        const signers = { cluster: this.keys, by: [this.keys.nodes.indexOf(identity)] };
        const [signature] = signaturesOver(next.fingerprint, this.chain.domain, signers);
        await store.approve(next.fingerprint, identity.certifier.address, signature!);
      }
    }
    this.note("charters", `the contract takes charter ${next.epoch}`);
    this.charter = next;
    this.chain.putInForce(next);
    await this.until("ends", () => this.#whyUnready());
  }

  /** Ends every downtime, and waits until each trustee has the charter in force. */
  async startAll(): Promise<void> {
    // A node that signs nothing can't complete its journal, and so does not start.
    for (const seat of this.seats) seat.isMute = false;
    for (const machine of this.machines) machine.release();
    await this.until("ends", () => this.#whyUnready());
  }

  /** Lets time pass, unless a law is broken. */
  async pass(ms: number): Promise<void> {
    for (let passedMs = 0; passedMs < ms && this.laws.broken.length === 0; passedMs += STEP_MS) {
      if (this.#steps++ % 2 === 0) this.chain.mine();
      for (const machine of this.machines) machine.supervise();
      // Bans and charters change which peers a node admits.
      this.network.reconnect();
      for (const seat of this.seats) seat.step();
      await this.clock.advance(STEP_MS);
      await this.laws.check();
    }
  }

  /** Lets time pass until `awaited` returns null. @returns what it still names after that time */
  async wait(awaited: () => string | null, patienceMs = PATIENCE_MS): Promise<string | null> {
    for (let ms = 0; ms < patienceMs && awaited() !== null; ms += STEP_MS) await this.pass(STEP_MS);
    return awaited();
  }

  /** As `wait`, but running out of time breaks the law. */
  async until(
    law: Parameters<Laws["accuse"]>[0],
    awaited: () => string | null,
    patienceMs = PATIENCE_MS,
  ): Promise<void> {
    const open = await this.wait(awaited, patienceMs);
    if (open !== null && this.laws.broken.length === 0) this.laws.accuse(law, open);
  }

  /** Lets hours pass at no cost: all processes are paused meanwhile, and the chain makes no block. */
  async skip(ms: number): Promise<void> {
    this.note("skips", `${Math.round(ms / 60_000)} minutes pass`);
    const processes = this.machines.flatMap(({ process }) => process ?? []);
    for (const process of processes) process.pause();
    await this.clock.advance(ms);
    for (const process of processes) process.resume();
  }

  /** Counts an event, and adds a line to the trace. */
  note(event: string, line: string): void {
    this.counts[event] = (this.counts[event] ?? 0) + 1;
    this.trace.note(line);
  }

  #whyUnready(): string | null {
    const { epoch } = this.charter;
    const late = this.members.find(({ service }) => service?.set.epoch !== epoch);
    return late === undefined ? null : `${late.name} does not run under charter ${epoch}`;
  }
}
