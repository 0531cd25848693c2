import { LIMITS, makeCharter, unwrap } from "@quorate/core";
import {
  MemoryReports,
  prng,
  SimClock,
  SimNetwork,
  signedCharter,
  simVerify,
  simVoteSigner,
  testCluster,
  vote,
} from "@quorate/testkit";
import { bftMode, guardRun, SimCluster, withLimits } from "@quorate/testkit/cluster";
import { PAYLOAD_MAX } from "../../../../packages/bft-mode/src/ordering/replicated/payload.ts";
import { TALLY_MAX } from "../../../../packages/bft-mode/src/ordering/replicated/tally-state.ts";
import { SNAPSHOT_LIMITS } from "../../../../packages/bft-mode/src/ordering/storage/snapshot-format.ts";
import { COST_MS, SHARES } from "../../../../packages/node/src/network/options.ts";
import { WorkBudget } from "../../../../packages/node/src/network/work-budget.ts";
import { checkFeeds } from "./feed.ts";
import { Laws } from "./laws.ts";
import { FINALITY, Seat } from "./seat.ts";

export const KEYS = {
  ...testCluster({ trustees: 16, threshold: 5, signerOf: simVoteSigner }),
  verify: simVerify,
};
/** The product's tables of limits, which a world may shrink while it runs. */
const TABLES = { LIMITS, PAYLOAD_MAX, TALLY_MAX, SNAPSHOT_LIMITS };
/** Allocating the caches at their full size would take a tenth of a run. */
const SMALL_CACHES = {
  LIMITS: { authorAllowancesMax: 10, validSignaturesMax: 50 },
  TALLY_MAX: { cached: 50 },
};
const BLOCK_MS = 500;
const STEP_MS = 250;
const PATIENCE_MS = 90_000;

export interface WorldOptions {
  readonly seed?: number;
  readonly trustees?: number;
  readonly threshold?: number;
  /** For more trustees than `KEYS` has. */
  readonly keys?: typeof KEYS;
  readonly rules?: object;
  /** For example `{ PAYLOAD_MAX: { votes: 2 } }`. */
  readonly limits?: object;
  /** Further settings of each node, such as `frameIntervalMs`. */
  readonly settings?: object;
  readonly startMs?: number;
  /** Results in one transaction. */
  readonly batchMax?: number;
  /** Between two anchors. Default: the nodes neither anchor nor look up transaction hashes. */
  readonly anchorMs?: number;
  /** How many endpoints each node believes it has. With one, the default, no result is final. */
  readonly endpoints?: number;
  /** If true, the nodes read the chain less often while they are idle. */
  readonly idles?: boolean;
  /** Plants a mistake in each process. */
  readonly mistake?: (now, seat: Seat) => void;
  readonly say?: (line: string) => void;
}

/** Builds a world whose seats have yet to start, and cleans up after `play`. One at a time. */
export async function inWorld(options: WorldOptions, play: (world: World) => Promise<void>) {
  const world = new World(options);
  using _guard = guardRun((error) => world.laws.threw({ name: "a task", isHonest: true }, error));
  using _limits = withLimits(TABLES, SMALL_CACHES, options.limits ?? {});
  try {
    await play(world);
    // What is under way must reach its next wait while its files are open.
    await world.clock.advance(0);
    return world;
  } finally {
    for (const { disk } of world.seats) disk[Symbol.dispose]();
  }
}

/** One seed's run. After `play` comes calm, in which all work must end and all proofs must hold. */
export async function playRun(options: WorldOptions, play: (world: World) => Promise<void>) {
  const { laws, counts, trace } = await inWorld(options, async (world) => {
    world.note(JSON.stringify(options));
    try {
      await play(world);
    } catch (error) {
      // A script may stumble over a cluster that has broken a law.
      if (world.laws.broken.length === 0) throw error;
    }
    await world.settle();
    await world.laws.checkProgress();
    await world.settle();
    await checkFeeds(world);
    if (world.laws.broken.length === 0) await world.laws.checkProofs();
    if (world.laws.broken.length === 0) await world.laws.checkPresence();
  });
  return { seed: options.seed, broken: laws.broken, counts, digest: trace.digest };
}

/** The simulated cluster in BFT mode, with its seats, faults and laws. */
export class World extends SimCluster {
  readonly seats: Seat[] = [];
  /** What has happened how often. */
  readonly counts = {};
  /** While set, no endpoint answers. */
  isChainAway = false;
  readonly #options;
  #stopMining;

  constructor(options: WorldOptions) {
    const { seed = 1, trustees = 4, threshold = trustees - 1, startMs } = options;
    const { keys = KEYS, endpoints = 1 } = options;
    const founders = keys.nodes.slice(0, trustees);
    const rules = { ...keys.set.rules, deadlineMs: 3_000, ...options.rules };
    const members = founders.map(({ trustee }) => trustee);
    const random = prng(seed);
    const clock = new SimClock({ startMs });
    const network = new SimNetwork({
      clock,
      random,
      seatOf: (peer) => this.seatOf(peer),
      budgetOn: (own) => new WorkBudget(SHARES.gossip, own),
      receivingMs: (data) => COST_MS.rpc + COST_MS.chunk + data.length * COST_MS.byte,
    });
    super({
      mode: bftMode,
      keys,
      first: unwrap(makeCharter({ ...keys.set, trustees: members, threshold, rules })),
      settings: { finality: FINALITY, endpoints, ...options.settings },
      clock,
      chain: { fault: () => (this.isChainAway ? { fail: true } : null) },
      gossipNetwork: network.gossip,
      onLine: options.say,
    });
    this.#options = options;
    this.batchMax = options.batchMax ?? 5;
    this.anchorMs = options.anchorMs;
    this.idles = options.idles ?? false;
    this.random = random;
    this.network = network;
    /** The one that the contract has in force. */
    this.charter = this.first;
    this.reports = new MemoryReports({
      chain: this.chain,
      recover: this.keys.recover,
      charterInForce: () => this.charter,
      onTooFewSignatures: (count) =>
        this.laws.accuse("contract", `an anchor is sent with ${count} signatures`),
    });
    this.laws = new Laws(this);
    for (const identity of founders) this.addSeat(identity);
    this.#mine();
  }

  /** The honest seats of the charter in force. */
  get members() {
    return this.seats.filter((seat) => seat.isHonest && this.charter.byPeerId.has(seat.peerId));
  }

  seatOf(peerId) {
    return this.seats.find((seat) => seat.peerId === peerId);
  }

  /** @param identity default: an unused one */
  addSeat(identity = this.keys.nodes.find(({ peerId }) => !this.seatOf(peerId)), options = {}) {
    const seat = new Seat(this, identity, options);
    if (this.#options.mistake) seat.onBuild.push(this.#options.mistake);
    seat.onBuild.push((now) => seat.isHonest && this.laws.watch(seat, now));
    this.chain.fund(identity.certifier.address, 10n ** 21n);
    this.seats.push(seat);
    return seat;
  }

  async start() {
    for (const seat of this.seats) seat.start();
    await this.clock.advance(STEP_MS);
  }

  /** Lets hours pass at no cost: all processes stand still meanwhile, and the chain makes no block. */
  async skip(ms: number) {
    this.note(`${Math.round(ms / 60_000)} minutes pass`);
    const processes = this.seats.flatMap(({ now }) => now?.process ?? []);
    for (const process of processes) process.pause();
    this.#stopMining();
    await this.clock.advance(ms);
    this.#mine();
    for (const process of processes) process.resume();
  }

  /** A client's request. @returns its outcome, whose `kind` is set once the node has answered */
  cast(seat, txId, value) {
    const outcome = { kind: null };
    const { now } = seat;
    if (!now?.isUp) return { kind: "STOPPED" };
    now.process.enter(async () => {
      Object.assign(outcome, await now.node.cast(txId, BigInt(value)));
      this.note(`${seat.name} answers ${outcome.kind} to ${txId}=${value}`);
    });
    return outcome;
  }

  /** Signed with the seat's key, past its node and journal. */
  voteOf(seat, txId, value, set = this.charter) {
    const index = this.keys.nodes.indexOf(seat.identity);
    return vote({ ...this.keys, set }, index, txId, value, Math.floor(this.clock.nowMs()));
  }

  /** All trustees approve the next charter, and leave it with each running node. @returns it, signed */
  async approve(change) {
    const { epoch, fingerprint: previous, trustees } = this.charter;
    const terms = {
      epoch: epoch + 1,
      previous,
      restart: undefined,
      validUntilSeconds: 2_000_000_000,
    };
    const next = unwrap(makeCharter({ ...this.charter, ...terms, ...change }));
    const by = trustees.map(({ peerId }) =>
      this.keys.nodes.findIndex((one) => one.peerId === peerId),
    );
    for (const { log, node } of this.seats.flatMap(({ now }) => (now?.isUp ? now : []))) {
      const { store } = log;
      if (node.set.fingerprint !== previous) continue;
      await store.propose(next);
      for (const index of by) {
        const [signature] = signedCharter(this.keys, next, this.chain.domain, [index]).signatures;
        await store.approve(next.fingerprint, this.keys.nodes[index].certifier.address, signature);
      }
      store.blocks.sync();
    }
    this.approved = signedCharter(this.keys, next, this.chain.domain, by);
    return this.approved;
  }

  /** What the contract holds, also while no endpoint answers. */
  async recordOf(txId) {
    const { isChainAway } = this;
    this.isChainAway = false;
    const records = this.chain.recordsOf([txId], "latest");
    this.isChainAway = isChainAway;
    return (await records)[0];
  }

  putInForce({ charter }) {
    this.note(`the contract takes charter ${charter.epoch}`);
    this.count("charters");
    const previous = this.charter;
    this.charter = charter;
    this.chain.putInForce(charter);
    this.laws.noteReplaced(previous, this.chain.tip);
  }

  /**
   * Lets time pass until `awaited` returns null. What it still names after `patienceMs` breaks a law.
   * @returns whether all laws hold
   */
  async until(awaited, patienceMs = PATIENCE_MS) {
    const { laws, clock } = this;
    for (let ms = 0; laws.broken.length === 0; ms += STEP_MS) {
      await clock.advance(STEP_MS);
      const open = await awaited();
      if (open === null) break;
      if (ms >= patienceMs) laws.accuse("ends", open);
    }
    return laws.broken.length === 0;
  }

  /** Lets time pass until all work has ended, and checks the laws of a cluster at rest. */
  async settle(patienceMs = PATIENCE_MS) {
    if (await this.until(() => this.laws.openWork(), patienceMs)) await this.laws.checkRest();
  }

  note(text: string) {
    this.trace.note(text);
  }

  count(what: string, times = 1) {
    this.counts[what] = (this.counts[what] ?? 0) + times;
  }

  #mine() {
    this.chain.mine();
    // Gossip's bans and authors change who is admitted.
    this.network.reconnect();
    this.laws.checkStatus();
    this.#stopMining = this.clock.schedule(BLOCK_MS, () => this.#mine());
  }
}
