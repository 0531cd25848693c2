import type { QuestionName } from "@quorate/core";
import { prng } from "@quorate/testkit";
import { pick } from "../../../kit/pick.ts";
import { ALL_ATTEMPTS, forgeVotes } from "./faulty.ts";
import { EtcdServers } from "./modes.ts";
import { Recipe } from "./recipe.ts";
import type { Seat } from "./seat.ts";
import { RIGHT, removeCauses, timedWaitMs, WRONG, waitsIn, whyUntrue } from "./waits.ts";
import {
  DAY_MS,
  DEADLINE_MS,
  HOUR_MS,
  inWorld,
  type Run,
  type World,
  type WorldOptions,
} from "./world.ts";

/** Trustees and thresholds. They allow 1, 1, 0, 2 and 2 faulty trustees. */
export const SHAPES = [
  [4, 3],
  [4, 3],
  [5, 3],
  [5, 4],
  [7, 5],
] as const;
const ROUNDS = 3;
const ROUND_MS = 4 * DEADLINE_MS;
const QUESTIONS_A_ROUND = 4;
const FAULTS_A_ROUND = 3;
/** How often the calm lets a pause or an abort pass that a question names. */
const CALM_ROUNDS = 12;
/** The longest back-off of a refused vote. No question names it. */
const BACK_OFF_MS = HOUR_MS / 12;
const CALM_MS = 30_000;

/** One seed's rounds of questions and faults. Then the faults end, and the results must come. */
export function runStorm(options: Pick<WorldOptions, "mode" | "seed" | "say">): Promise<Run> {
  const random = prng(options.seed ^ 0x5eed);
  const [trustees, threshold] = pick(random, SHAPES);
  const policy = random.next() < 0.7 ? "strict-abort" : "quarantine-and-continue";
  return inWorld({ ...options, trustees, threshold, policy }, async (world) => {
    world.trace.note(`${threshold} of ${trustees} trustees, ${policy}`);
    const storm = new Storm(world);
    await world.startAll();
    for (let round = 1; round <= ROUNDS; round++) await storm.runRound(round);
    await storm.calm();
    await world.laws.checkProgress();
  });
}

class Storm {
  readonly #world: World;
  /** What is still to happen, by the time within the storm. */
  #plan: { readonly atMs: number; readonly act: () => unknown }[] = [];
  #nowMs = 0;
  /** What ends each lag. */
  readonly #lags: (() => void)[] = [];
  readonly #names: QuestionName[] = [];
  /** The questions on which no trustee ever has another value. */
  readonly #undisputed = new Set<QuestionName>();

  constructor(world: World) {
    this.#world = world;
    const { random, charter } = world;
    const seats = random.shuffled(world.seats);
    const faultyMax = Math.max(0, 2 * charter.threshold - seats.length - 1);
    const faulty = random.next() < 0.6 ? faultyMax : random.below(faultyMax + 1);
    for (const seat of seats.splice(0, faulty)) seat.isHonest = false;
    for (const seat of seats.slice(0, random.below(3))) seat.recipe = new Recipe(seat);
  }

  get #honest(): Seat[] {
    return this.#world.members.filter(({ isHonest }) => isHonest);
  }

  async runRound(round: number): Promise<void> {
    const { random, laws } = this.#world;
    for (let i = 1; i <= QUESTIONS_A_ROUND; i++) this.#planQuestion(laws.newName(`q${round}.${i}`));
    const faults = Object.values(this.#faults);
    for (let i = 0; i < FAULTS_A_ROUND; i++)
      this.#after(random.below(ROUND_MS), pick(random, faults));
    this.#after(random.below(ROUND_MS), () => this.#endSomeDisputes());
    await this.#follow(ROUND_MS);
    if (random.next() < 0.5) await this.#world.skip(pick(random, [HOUR_MS, HOUR_MS, DAY_MS]));
  }

  /**
   * The faults end. The agreed questions must get their results without any request. The others must
   * say what they wait for, and get their results once the backends remove those causes.
   */
  async calm(): Promise<void> {
    const world = this.#world;
    while (this.#plan.length > 0) await this.#follow(DEADLINE_MS);
    world.trace.note("the faults end");
    await world.startAll();
    const agreed = [...this.#undisputed].filter((name) => this.#hasEnoughValues(name));
    world.counts["agreed questions"] = agreed.length;
    await this.#await(
      "result",
      () => agreed.map((name) => this.#whyNoResult(name)).find(Boolean) ?? null,
    );
    await this.#await("wait", () => whyUntrue(world));
    if (this.#honest.length < world.charter.threshold) return;
    // A plain vote can't be corrected.
    while (world.seats.some(({ recipe }) => recipe !== null)) this.#faults.upgrade();
    await world.startAll();
    await this.#await("cause", () => {
      removeCauses(world);
      const [open] = waitsIn(world);
      return open ? `${open.view.name} at ${open.seat.name} waits for ${open.wait.kind}` : null;
    });
  }

  /** Operators lift bans and raise the recipes' limits, and everyone waits as long as the nodes say. */
  async #await(law: "result" | "wait" | "cause", missing: () => string | null): Promise<void> {
    const world = this.#world;
    for (let round = 0; round < CALM_ROUNDS && world.laws.broken.length === 0; round++) {
      if (this.#isHonestBanned()) await world.changeCharter();
      for (const { recipe } of world.seats) recipe?.resume();
      if ((await world.wait(missing, CALM_MS)) === null) return;
      await world.skip(timedWaitMs(world) ?? BACK_OFF_MS);
    }
    await world.until(law, missing, CALM_MS);
  }

  #after(ms: number, act: () => unknown): void {
    this.#plan.push({ atMs: this.#nowMs + ms, act });
  }

  async #follow(ms: number): Promise<void> {
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs; this.#nowMs += 500) {
      const due = this.#plan.filter(({ atMs }) => atMs <= this.#nowMs);
      this.#plan = this.#plan.filter((one) => !due.includes(one));
      for (const { act } of due) await act();
      await this.#world.pass(500);
    }
  }

  /** Some backends answer at once, others late or never, and some with another value. */
  #planQuestion(name: QuestionName): void {
    const { random, members } = this.#world;
    const startMs = random.below(ROUND_MS / 2);
    const isDisputed = random.next() < 0.3;
    const lateShare = pick(random, [0, 0.5, 0.5]);
    this.#names.push(name);
    if (!isDisputed) this.#undisputed.add(name);
    for (const { backend } of this.#honest) {
      const isLate = random.next() < lateShare;
      if (isLate && random.next() < 0.15) continue;
      const value = isDisputed && random.next() < 0.4 ? WRONG : RIGHT;
      const atMs = startMs + random.below(isLate ? 1.5 * ROUND_MS : 1_000);
      this.#after(atMs, () => backend.ask(name, value));
      // A backend that has restarted repeats its request.
      if (random.next() < 0.3) this.#after(atMs + ROUND_MS, () => backend.repeat(name, value));
    }
    const faulty = members.filter(({ isHonest }) => !isHonest);
    for (const seat of faulty) {
      if (random.next() < 0.6) this.#planFlips(seat, name, isDisputed);
      // Several trustees may be enough to start a deadline, and could then abort every attempt.
      const attempts = ALL_ATTEMPTS.slice(0, seat === faulty[0] ? pick(random, [0, 1, 4, 30]) : 2);
      const values = isDisputed ? pick(random, [[RIGHT], [WRONG], [WRONG, RIGHT]]) : [RIGHT];
      for (const value of attempts.length > 0 ? values : [])
        this.#after(startMs + random.below(DEADLINE_MS), () => {
          const some = values.length > 1 ? attempts.slice(0, 2) : attempts;
          forgeVotes(this.#world, seat, [name], value, some);
        });
    }
  }

  /** A faulty trustee keeps changing and withdrawing its pre-vote. Its node may say "ready" and not vote. */
  #planFlips(seat: Seat, name: QuestionName, isDisputed: boolean): void {
    const { random } = this.#world;
    const { backend } = seat;
    const values = isDisputed ? [RIGHT, WRONG, null] : [RIGHT, RIGHT, null];
    for (let flips = 1 + random.below(6); flips > 0; flips--) {
      const [value, isMute] = [pick(random, values), random.next() < 0.5];
      this.#after(random.below(ROUND_MS), () => {
        seat.isMute = isMute;
        if (value === null) backend.withdraw(name);
        else backend.ask(name, value);
      });
    }
  }

  readonly #faults = {
    crash: (): void => {
      const { random, machines } = this.#world;
      this.#world.note("crashes", "a machine crashes");
      pick(random, machines).crash(random.below(3 * DEADLINE_MS));
    },

    powerCut: (): void => {
      const { random, machines } = this.#world;
      this.#world.note("crashes", "all machines crash");
      for (const machine of machines) machine.crash(random.below(DEADLINE_MS));
    },

    partition: (): void => {
      const { random, seats, network } = this.#world;
      const side = seats.filter(() => random.next() < 0.4);
      this.#world.note("partitions", `${side.map(({ name }) => name).join()} are cut off`);
      const heal = network.cut((one, other) => side.includes(one) && !side.includes(other));
      this.#after(random.below(2 * DEADLINE_MS), heal);
    },

    lag: (): void => {
      const { random, servers } = this.#world;
      const seat = pick(random, this.#honest);
      this.#world.note("lags", `${seat.name} lags behind the tally`);
      const catchUp = servers.lag(seat);
      this.#lags.push(catchUp);
      this.#after(random.below(3 * DEADLINE_MS), catchUp);
    },

    chainOutage: (): void => {
      const world = this.#world;
      if (world.isChainAway) return;
      world.note("chain outages", "no endpoint answers");
      world.isChainAway = true;
      this.#after(world.random.below(2 * DEADLINE_MS), () => (world.isChainAway = false));
    },

    lostFile: (): void => {
      pick(this.#world.random, this.#honest).loseQuestions();
    },

    /** A trustee moves from the recipe to questions, in the middle of its work. */
    upgrade: (): void => {
      const seat = this.#world.seats.find(({ recipe }) => recipe !== null);
      if (seat === undefined) return;
      this.#world.note("upgrades", `${seat.name} moves from the recipe to questions`);
      seat.recipe = null;
      seat.crash();
      seat.backend.askAgain();
    },

    /** The charter is renewed, or a newcomer replaces a trustee and asks all its questions. */
    charter: async (): Promise<void> => {
      const world = this.#world;
      world.isChainAway = false;
      world.network.cuts.clear();
      for (const catchUp of this.#lags.splice(0)) catchUp();
      await world.startAll();
      if (world.random.next() < 0.5) return await world.changeCharter();
      const leaver = pick(world.random, this.#honest);
      const newcomer = world.addSeat();
      for (const [name, value] of leaver.backend.given) newcomer.backend.ask(name, value);
      await world.changeCharter([...world.members.filter((seat) => seat !== leaver), newcomer]);
    },

    rollback: (): void => {
      const { servers, random } = this.#world;
      if (!(servers instanceof EtcdServers)) return this.#faults.crash();
      const rollBack = servers.copy();
      this.#after(random.below(3 * DEADLINE_MS), rollBack);
    },
  };

  #endSomeDisputes(): void {
    const { random } = this.#world;
    for (const name of this.#names.filter((one) => !this.#undisputed.has(one)))
      for (const { backend } of this.#honest.filter((seat) => seat.backend.given.has(name))) {
        const choice = pick(random, [
          "correct",
          "correct",
          "confirm",
          "confirm",
          "withdraw",
          "wait",
        ]);
        if (choice === "correct") backend.ask(name, RIGHT);
        if (choice === "confirm") backend.confirm(name);
        if (choice === "withdraw") backend.withdraw(name);
      }
  }

  #hasEnoughValues(name: QuestionName): boolean {
    const askers = this.#honest.filter(({ backend }) => backend.given.has(name));
    return askers.length >= this.#world.charter.threshold;
  }

  #isHonestBanned(): boolean {
    return this.#honest.some(({ service, peerId }) => service?.view.bans.has(peerId));
  }

  #whyNoResult(name: QuestionName): string | null {
    const askers = this.#honest.filter(({ recipe, backend }) => !recipe && backend.given.has(name));
    const views = askers.map(({ backend }) => backend.view(name));
    const isKnown = views.every((view) => view?.state === "answered");
    if (isKnown && this.#world.laws.resultOf(name)?.value === RIGHT) return null;
    const states = views.map((view, i) => `${askers[i]!.name} ${view?.state} on ${view?.attempt}`);
    return `${name} has ${this.#world.laws.resultOf(name) ? "a" : "no"} record: ${states.join(", ")}`;
  }
}
