import {
  type Certified,
  type Committee,
  type Context,
  type Effect,
  type Event,
  emptyJournal,
  faultsOf,
  hashOf,
  type Journal,
  type Packet,
  quorumSizeOf,
  type Replica,
  restore,
  step,
} from "@quorate/bft-mode/consensus";
import type { PeerId } from "@quorate/core";
import { prng, type SeededRandom } from "@quorate/testkit";

/** Mistakes around the protocol. The laws must notice each. */
export const MISTAKES = ["one-twin-more", "lock-forgotten", "lost-disk-signs"] as const;

export interface RunOptions {
  readonly mistake?: (typeof MISTAKES)[number] | undefined;
  /** A calm run in which only this happens: at the run's so-many-th sync, one trustee crashes, or all do. */
  readonly crash?: { readonly sync: number; readonly isWritten: boolean; readonly all: boolean };
  /** So many trustees, without twins or faults. `measure` runs them. */
  readonly trustees?: number;
  /** So many trustees, from the first on, keep the fixed round timer of release 0.4.0. */
  readonly fixedTimers?: number;
  readonly say?: ((line: string) => void) | undefined;
}

/** Steady conditions, in which a block is always wanted. Trustees are named by their index. */
export interface Stretch {
  readonly blocks: number;
  /** A packet takes between half of this time and all of it. */
  readonly delayMs: number;
  /** If set, no trustee has work, and a faulty one keeps asking a single peer for a block. */
  readonly asking?: { readonly from: number; readonly to: number };
  readonly offline?: readonly number[];
  /**
   * How long a faulty sender holds a packet back, as a share of the longest first-round timeout
   * that any trustee has at that moment. Infinity drops the packet.
   */
  readonly hold?: (from: number, to: number, packet: Packet) => number;
}

export type Run = ReturnType<World["run"]>;

/** After the network is whole, everything must be final everywhere within so long, in ms. */
const RECOVERY_MS = 30_000;

/** A process and its disk. Twins are two of these with one key. */
interface Machine {
  readonly name: string;
  readonly peer: PeerId;
  readonly isTwin: boolean;
  readonly hasFixedTimer: boolean;
  journal: Journal | null;
  blocks: Certified[];
  /** So many blocks survive a crash. */
  synced: number;
  /** Its clients repeat their entries until a block has them. */
  readonly given: Set<string>;
  waiting: Set<string>;
  /** Null while it is down. */
  state: Replica | null;
  dueMs: number;
  side: number;
}

/** Trustees under virtual time. One seed decides the cluster, the work, each fault and each delay. */
export class World {
  readonly #random: SeededRandom;
  readonly #options: RunOptions;
  readonly #committee: Committee;
  readonly #machines: Machine[];
  /** The latest is first. */
  readonly #agenda: { atMs: number; act: () => void }[] = [];
  readonly #history: string[] = [];
  readonly #signed = new Map<string, string>();
  readonly #broken: string[] = [];
  readonly #seen = { syncs: 0, crashes: 0, lostDisks: 0, equivocations: 0, fetches: 0, round: 1 };
  #weather = { loss: new Map<string, number>(), delayMs: 20, crashRate: 0 };
  readonly #proposals = new Set<string>();
  #stretch: Stretch | null = null;
  #nowMs = 0;
  #entries = 0;
  #starts = 0;

  constructor(seed: number, options: RunOptions = {}) {
    this.#random = prng(seed);
    this.#options = options;
    const size = options.trustees ?? (options.crash ? 4 : this.#pick([4, 4, 4, 5, 5, 6, 7]));
    const peers = Array.from({ length: size }, (_, i) => `peer-${i}` as PeerId);
    this.#committee = peers;
    const isCalm = options.crash !== undefined || options.trustees !== undefined;
    // Each third random run mixes both kinds of timer.
    const fixedTimers =
      options.fixedTimers ?? (isCalm || seed % 3 > 0 ? 0 : 1 + (seed % (size - 1)));
    const liars = isCalm ? 0 : faultsOf(size) + Number(options.mistake === "one-twin-more");
    const twins = this.#random.shuffled(peers).slice(0, liars);
    this.#machines = [...peers, ...twins].map((peer, i) => ({
      name: i < size ? peer : `${peer}'`,
      peer,
      isTwin: twins.includes(peer),
      hasFixedTimer: i < fixedTimers,
      journal: emptyJournal(0),
      blocks: [],
      synced: 0,
      given: new Set(),
      waiting: new Set(),
      state: null,
      dueMs: Infinity,
      side: 0,
    }));
  }

  run() {
    for (const machine of this.#machines) this.#start(machine);
    const phases = this.#options.crash ? 2 : 3 + this.#random.below(10);
    for (let phase = 0; phase < phases && this.#broken.length === 0; phase++) {
      if (!this.#options.crash && (phase > 0 || this.#chance(0.2))) this.#changeWeather();
      const ms = this.#pick([300, 1_200, 2_500, 4_000, 9_000]);
      for (let n = 1 + this.#random.below(4); n > 0; n--)
        this.#in(this.#random.below(ms), () => this.#give());
      this.#until(this.#nowMs + ms, () => false);
    }
    const healedMs = this.#nowMs;
    this.#heal();
    const honest = this.#machines.filter(({ isTwin }) => !isTwin);
    const isDone = (one: Machine): boolean =>
      one.state?.standing === "signing" &&
      one.waiting.size === 0 &&
      one.blocks.length >= Math.max(...honest.map(({ blocks }) => blocks.length));
    if (!this.#until(healedMs + RECOVERY_MS, () => honest.every(isDone))) {
      const late = honest.filter((one) => !isDone(one)).map(({ name }) => name);
      this.#broken.push(`everything is decided: not at ${late.join(", ")}`);
    }
    const figures = { blocks: this.#history.length, recoveryMs: this.#nowMs - healedMs };
    return { broken: this.#broken, trustees: this.#committee.length, ...figures, ...this.#seen };
  }

  /** Runs until so many more blocks are final. It continues where the previous call ended. */
  measure(stretch: Stretch) {
    const { blocks, offline = [] } = stretch;
    this.#stretch = stretch;
    for (const [i, machine] of this.#machines.entries()) {
      if (offline.includes(i)) machine.state = null;
      else if (machine.state === null) this.#start(machine);
    }
    this.#keepAsking(stretch);
    const [startMs, proposals] = [this.#nowMs, this.#proposals.size];
    const height = this.#history.length + blocks;
    let longestTimeoutMs = 0;
    const isDone = (): boolean => {
      longestTimeoutMs = Math.max(longestTimeoutMs, this.#timeoutMs);
      return this.#history.length >= height;
    };
    if (!this.#until(startMs + blocks * 2 * RECOVERY_MS, isDone) || this.#broken.length > 0)
      throw new Error(this.#broken[0] ?? `block ${this.#history.length + 1} is not final`);
    return {
      proposalsPerBlock: (this.#proposals.size - proposals) / blocks,
      msPerBlock: (this.#nowMs - startMs) / blocks,
      timeoutMs: this.#timeoutMs,
      longestTimeoutMs,
    };
  }

  #keepAsking(stretch: Stretch): void {
    if (stretch !== this.#stretch || !stretch.asking) return;
    const [from, to] = [this.#machines[stretch.asking.from], this.#machines[stretch.asking.to]];
    const { height, standing, nonce } = from.state;
    const packet = { kind: "head", height, wants: true, standing, nonce } as const;
    this.#feed(to, { kind: "packet", from: from.peer, packet });
    this.#in(100, () => this.#keepAsking(stretch));
  }

  /** The longest first-round timeout that any trustee has. */
  get #timeoutMs(): number {
    return Math.max(...this.#machines.map(({ state }) => state?.blockTimes?.timeoutMs ?? 1_000));
  }

  #changeWeather(): void {
    const kinds = ["proposal", "PREPARE", "COMMIT", "CHANGE", "head", "recall", "fetch", "finals"];
    const rate = this.#pick([0, 0, 0.1, 0.3]);
    const loss = new Map(kinds.map((kind) => [kind, rate]));
    // A block that few have prepared, or that few know to be final, is the hard case.
    if (this.#chance(0.6)) loss.set(this.#pick(["PREPARE", "COMMIT"]), this.#pick([0.4, 0.7]));
    if (this.#chance(0.5)) loss.set("finals", 1);
    const [delayMs, crashRate] = [this.#pick([5, 50, 400, 1_500]), this.#pick([0, 0, 0.02, 0.2])];
    this.#weather = { loss, delayMs, crashRate };
    const sides = this.#pick([1, 1, 2, 2, 2, 3]);
    for (const machine of this.#machines) {
      const twin = this.#machines.find(({ peer }) => peer === machine.peer);
      machine.side = twin === machine ? this.#random.below(sides) : ((twin?.side ?? 0) + 1) % sides;
    }
    this.#say(`weather ${delayMs} ms, sides ${this.#machines.map(({ side }) => side).join("")}`);
    if (this.#chance(0.1)) for (const machine of this.#machines) this.#crash(machine);
    if (this.#chance(0.3)) this.#in(this.#random.below(1_000), () => this.#loseDisk());
  }

  /** A trustee without a journal counts as away. Twins stay twins, or die, while the others are c without them. */
  #heal(): void {
    this.#weather = { loss: new Map(), delayMs: 50, crashRate: 0 };
    for (const machine of this.#machines) machine.side = 0;
    this.#entries = Infinity;
    const signers = this.#machines.filter(({ isTwin, journal }) => !isTwin && journal !== null);
    const areNeeded = signers.length < quorumSizeOf(this.#committee.length);
    const twins = this.#machines.filter(({ isTwin }) => isTwin);
    const gone = areNeeded
      ? twins.filter(({ name, peer }) => name !== peer)
      : this.#pick([twins, []]);
    for (const machine of gone) {
      machine.state = null;
      this.#machines.splice(this.#machines.indexOf(machine), 1);
    }
    this.#say(`whole again, without ${gone.map(({ name }) => name).join(", ") || "no one"}`);
  }

  #loseDisk(): void {
    const size = this.#committee.length;
    const lost = this.#machines.filter(({ journal }) => journal === null).length;
    if (lost >= size - quorumSizeOf(size) || this.#entries === Infinity) return;
    const machine = this.#pick(this.#machines.filter(({ isTwin }) => !isTwin));
    this.#say(`${machine.name} loses its disk`);
    this.#seen.lostDisks++;
    this.#crash(machine);
    const journal = this.#options.mistake === "lost-disk-signs" ? emptyJournal(0) : null;
    Object.assign(machine, { journal, blocks: [], synced: 0 });
  }

  #give(): void {
    const entry = `e${this.#entries++}`;
    const some = this.#random
      .shuffled(this.#machines)
      .slice(this.#random.below(this.#machines.length));
    for (const machine of some) {
      machine.given.add(entry);
      machine.waiting.add(entry);
      this.#feed(machine, { kind: "tick" });
    }
  }

  #start(machine: Machine): void {
    if (!this.#machines.includes(machine)) return;
    const { peer: self, blocks } = machine;
    const done = new Set(blocks.flatMap(({ block }) => block.payload.split(" ")));
    const last = blocks.at(-1)?.block;
    const forgets = this.#options.mistake === "lock-forgotten" && machine.journal;
    const journal = forgets ? { ...forgets, lock: null } : machine.journal;
    const at = { height: blocks.length + 1, parent: last ? hashOf(last) : "" };
    const nonce = `nonce-${this.#starts++}`;
    machine.waiting = machine.given.difference(done);
    machine.state = restore({
      log: "log",
      self,
      nonce,
      journal,
      committee: this.#committee,
      ...at,
    });
    machine.dueMs = Infinity;
    this.#in(0, () => this.#feed(machine, { kind: "tick" }));
  }

  #crash(machine: Machine): void {
    if (machine.state === null) return;
    this.#say(`${machine.name} crashes`);
    this.#seen.crashes++;
    machine.state = null;
    const { blocks, synced } = machine;
    blocks.length = synced + this.#random.below(blocks.length - synced + 1);
    this.#in(this.#pick([1, 100, 1_000, 3_000]), () => this.#start(machine));
  }

  #feed(machine: Machine, event: Event): void {
    if (machine.state === null) return;
    const { state, effects, dueMs } = step(machine.state, event, this.#contextOf(machine));
    // A twin that notices the other one would stop signing. These are liars, and go on.
    const isLiar = machine.isTwin && state.standing === "rejoining";
    machine.state = isLiar
      ? { ...state, standing: "signing", journal: machine.state.journal }
      : state;
    if (machine.hasFixedTimer) machine.state = { ...machine.state, blockTimes: undefined };
    this.#seen.round = Math.max(this.#seen.round, state.round);
    for (const effect of effects) if (machine.state !== null) this.#carryOut(machine, effect);
    if (machine.state?.committee === null)
      return this.#feed(machine, { kind: "executed", committee: this.#committee });
    if (dueMs >= machine.dueMs) return;
    machine.dueMs = dueMs;
    this.#in(dueMs - this.#nowMs + 1, () => {
      if (machine.dueMs !== dueMs) return;
      machine.dueMs = Infinity;
      this.#feed(machine, { kind: "tick" });
    });
  }

  #contextOf(machine: Machine): Context {
    return {
      nowMs: this.#nowMs,
      sign: (text) => `${machine.peer} ${text}`,
      verify: (signer, text, signature) => signature === `${signer} ${text}`,
      // A cut cable closes no connection, and a crash does.
      isConnected: (peer) => this.#machines.some((one) => one.peer === peer && one.state !== null),
      hasWork: () => machine.waiting.size > 0 || (this.#stretch !== null && !this.#stretch.asking),
      isUrgent: () => false,
      payload: () => [machine.name, ...machine.waiting].join(" "),
      isValid: () => true,
    };
  }

  #carryOut(machine: Machine, effect: Effect): void {
    if (effect.kind === "persist") this.#sync(machine, effect.journal);
    else if (effect.kind === "send") this.#send(machine, effect.to, effect.packet);
    else if (effect.kind === "serve") {
      this.#seen.fetches++;
      const finals = machine.blocks.slice(effect.height - 1, effect.height + 3);
      this.#send(machine, effect.to, { kind: "finals", finals });
    } else if (effect.kind === "final") {
      const { height, payload } = effect.final.block;
      this.#say(`${machine.name} finalizes ${height}: ${payload}`);
      machine.blocks.push(effect.final);
      for (const entry of payload.split(" ")) machine.waiting.delete(entry);
      const [own, isNext] = [JSON.stringify(effect.final.block), height === machine.blocks.length];
      if (!isNext || (this.#history[height - 1] ??= own) !== own)
        this.#broken.push(`one history: ${machine.name} has another block ${height}`);
    } else if (effect.kind === "equivocation") this.#seen.equivocations++;
  }

  #sync(machine: Machine, journal: Journal | null): void {
    if (journal === null && machine.isTwin) return;
    const { crash } = this.#options;
    const strikes = ++this.#seen.syncs === crash?.sync || this.#chance(this.#weather.crashRate);
    if (!strikes || (crash?.isWritten ?? this.#chance(0.5)))
      [machine.journal, machine.synced] = [journal, machine.blocks.length];
    if (strikes) for (const one of crash?.all ? this.#machines : [machine]) this.#crash(one);
  }

  #send(from: Machine, to: PeerId | null, packet: Packet): void {
    const kind = packet.kind === "statement" ? packet.statement.type : packet.kind;
    if ("statement" in packet) {
      const { type, height, round, hash, prepared } = packet.statement;
      const [at, said] = [`${from.name} ${type} ${height}/${round}`, `${prepared} ${hash}`];
      if (!this.#signed.has(at)) this.#say(`${at} ${said.slice(0, 8)}`);
      if ((this.#signed.get(at) ?? said) !== said && !from.isTwin)
        this.#broken.push(`no honest trustee contradicts itself: ${at}`);
      this.#signed.set(at, said);
      if (packet.kind === "proposal") this.#proposals.add(at);
    }
    for (const machine of this.#machines) {
      if (machine.peer === from.peer || (to ?? machine.peer) !== machine.peer) continue;
      if (machine.side !== from.side || this.#chance(this.#weather.loss.get(kind) ?? 0)) continue;
      const deliver = () => this.#feed(machine, { kind: "packet", from: from.peer, packet });
      const delayMs = this.#delayMs(from, machine, packet);
      if (delayMs < Infinity) this.#in(delayMs, deliver);
    }
  }

  #delayMs(from: Machine, to: Machine, packet: Packet): number {
    if (this.#stretch === null) return 1 + this.#random.below(this.#weather.delayMs);
    const { delayMs, hold } = this.#stretch;
    const share = hold?.(this.#machines.indexOf(from), this.#machines.indexOf(to), packet) ?? 0;
    return share * this.#timeoutMs + delayMs - this.#random.below(delayMs / 2);
  }

  #in(ms: number, act: () => void): void {
    const atMs = this.#nowMs + ms;
    this.#agenda.splice(this.#agenda.findLastIndex((one) => one.atMs > atMs) + 1, 0, { atMs, act });
  }

  /** @returns false when the time is over first */
  #until(endMs: number, isReached: () => boolean): boolean {
    while (this.#broken.length === 0 && !isReached()) {
      const next = this.#agenda.at(-1);
      this.#nowMs = Math.min(next?.atMs ?? endMs, endMs);
      if (next === undefined || next.atMs > endMs) return false;
      this.#agenda.pop()?.act();
    }
    return true;
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)]!;
  }

  #chance(probability: number): boolean {
    return probability > 0 && this.#random.next() < probability;
  }

  #say(line: string): void {
    this.#options.say?.(`${(this.#nowMs / 1_000).toFixed(3).padStart(8)}  ${line}`);
  }
}
