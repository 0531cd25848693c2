import { LIMITS } from "@quorate/core";

// The overloads that both simulators play, with four trustees and t = 3.

export const OVERLOAD_LAWS = {
  timeout: "no id that t running trustees were asked to vote on times out",
  stuck: "no stuck id stops the others",
} as const;

/** A thirty-second of the product's windows, so that a few hundred ids are an overload. */
export const SMALL_WINDOWS = {
  intakeVotesMin: { calm: 16, overloaded: 8, slow: 2 },
  undecidedWindow: { ...LIMITS.undecidedWindow, max: 128 },
  unsignedWindow: { ...LIMITS.unsignedWindow, min: 8, max: 64 },
};

/** Mistakes to plant, as changes of LIMITS, each with a law and an overload that must notice. */
export const OVERLOAD_MISTAKES = {
  "undecided-ids-not-counted": {
    law: OVERLOAD_LAWS.timeout,
    overload: "slow processes",
    limits: { undecidedWindow: { ...SMALL_WINDOWS.undecidedWindow, staysMs: -1 } },
  },
  "no-least-rate": {
    law: OVERLOAD_LAWS.stuck,
    overload: "a route of too few",
    limits: { idsPerSecondMin: 0 },
  },
};

/** An id that nothing holds up is decided within so many ms. A stuck one stays in its window for 30 s. */
const PROMPT_MS = 10_000;
const END_MS = 300_000;
/** The slow trustee signs five votes a second, and a flood offers twenty ids. */
const SLOW_VOTE_MS = 200;
const FLOOD = { ids: 200, everyMs: 50 };
const TRICKLE = { ids: 12, everyMs: 1_000 };

export interface Trustee {
  /** Null while it is down or starting. */
  running(): { node; process } | null;
  /** From now on each own vote takes so many ms. */
  slowDown(voteMs: number): void;
  crash(): void;
  start(): void;
}

/** What a simulator lends to an overload. */
export interface Cluster {
  readonly clock;
  readonly random;
  readonly trustees: readonly Trustee[];
  /** By the simulator's own record. */
  readonly statusOf: (txId: string) => string | null;
  /** Puts the same trustees in force under a new charter. */
  readonly renewCharter: () => Promise<void>;
  readonly accuse: (law: keyof typeof OVERLOAD_LAWS, text: string) => void;
}

/** Clients that follow the manual, and the laws on the ids that they want decided. */
class Load {
  /** By id: when it must be decided, and which law says so. */
  readonly #owed = new Map();
  readonly #cluster: Cluster;
  #isOver = false;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** @param options.withinMs absent: too few trustees are asked, so the ids are stuck */
  offer(name: string, trustees, { ids, everyMs }, { withinMs, fromMs = 0, parks = true } = {}) {
    const { clock } = this.#cluster;
    for (let i = 0; i < ids; i++) {
      const [txId, afterMs] = [`${name}-${i}`, fromMs + i * everyMs];
      if (withinMs) this.#owed.set(txId, clock.monotonicMs() + afterMs + withinMs);
      for (const trustee of trustees)
        clock.schedule(afterMs, () => this.#ask(trustee, txId, parks));
    }
  }

  /** Each process stands still for most of each second. */
  starve(trustees) {
    const { clock, random } = this.#cluster;
    if (this.#isOver) return;
    for (const { process } of trustees.flatMap((trustee) => trustee.running() ?? [])) {
      const pauseMs = 300 + random.below(400);
      clock.schedule(random.below(250), () => {
        process.pause();
        clock.schedule(pauseMs, () => process.resume());
      });
    }
    clock.schedule(1_000, () => this.starve(trustees));
  }

  /** Lets time pass until each owed id is decided, or a law is broken. */
  async judge() {
    const { clock, statusOf, accuse } = this.#cluster;
    while (this.#owed.size > 0) {
      await clock.advance(500);
      for (const [txId, dueMs] of this.#owed) {
        const status = statusOf(txId);
        const isOpen = status === null || status === "COLLECTING";
        if (isOpen && clock.monotonicMs() <= dueMs) continue;
        this.#owed.delete(txId);
        if (status === "ABORTED_BYZANTINE") accuse("timeout", `${txId} is aborted`);
        else if (isOpen) accuse("stuck", `${txId} is still ${status ?? "unopened"}`);
        else continue;
        this.#owed.clear();
      }
    }
    this.#isOver = true;
  }

  #ask(trustee: Trustee, txId: string, parks: boolean) {
    const { clock } = this.#cluster;
    if (this.#isOver) return;
    const askIn = (ms: number) => clock.schedule(ms, () => this.#ask(trustee, txId, parks));
    const running = trustee.running();
    if (running === null) return void askIn(1_000);
    const { node, process } = running;
    let isAnswered = false;
    const answered = (retryMs: number | null) => {
      if (!isAnswered && retryMs !== null) askIn(retryMs);
      isAnswered = true;
    };
    // A crash breaks the connection.
    process.onEnd(() => answered(1_000));
    // As the node's route does it.
    process.enter(async () => {
      let hasRoom = node.intake.hasRoom(1, parks);
      const waits = !parks && !hasRoom && node.intake.isTurnNear([txId]);
      if (waits) hasRoom = await node.intake.waitForTurn(txId);
      const seconds = node.parking.park(txId, 7n, parks && !hasRoom);
      if (seconds !== null) return answered(1_000 * seconds);
      node.cast(txId, 7n, hasRoom).then(
        ({ kind }) => answered(kind === "RECORDED" ? null : 1_000),
        () => answered(1_000),
      );
    });
  }
}

/** One trustee is away, so each id needs the slow one. Half of the time that one also restarts. */
async function floodSlowTrustee(cluster: Cluster, load: Load, meanwhile = async () => {}) {
  const { clock, random } = cluster;
  const [away, ...needed] = random.shuffled(cluster.trustees);
  const [slow] = needed;
  away.crash();
  slow.slowDown(SLOW_VOTE_MS);
  load.starve(needed);
  load.offer("flood", needed, FLOOD, { withinMs: END_MS });
  await clock.advance(2_000 + random.below(6_000));
  await meanwhile();
  if (random.next() < 0.5) {
    slow.crash();
    await clock.advance(2_000);
    slow.start();
  }
  await load.judge();
  slow.slowDown(0);
  away.start();
}

export const OVERLOADS = {
  "slow processes": { rules: { deadlineMs: 25_000 }, play: floodSlowTrustee },

  /** Two trustees flood ids that the others never hear of. Those start their deadline, and stay. */
  "a route of too few": {
    rules: { deadlineMs: 40_000 },
    async play({ trustees, random }: Cluster, load: Load) {
      const parks = random.next() < 0.7;
      load.offer("stuck", random.shuffled(trustees).slice(0, 2), FLOOD, { parks });
      load.offer("good", trustees, TRICKLE, { withinMs: PROMPT_MS, fromMs: 3_000, parks });
      await load.judge();
    },
  },

  /** One trustee has many lone ids. Another starts all their deadlines, and votes on nothing else. */
  "a seconder of lone ids": {
    rules: { deadlineMs: 40_000 },
    async play({ trustees, random }: Cluster, load: Load) {
      const [seconder, ...others] = random.shuffled(trustees);
      load.offer("lone", others.slice(0, 1), { ids: 150, everyMs: 20 });
      load.offer("lone", [seconder], { ids: 150, everyMs: random.below(60) }, { fromMs: 4_000 });
      load.offer("good", others, TRICKLE, { withinMs: PROMPT_MS, fromMs: 4_000 });
      await load.judge();
    },
  },

  /** Results that may not be signed yet are no backlog. */
  "a long settle window": {
    rules: { deadlineMs: 40_000, settleMs: 25_000 },
    async play({ trustees }: Cluster, load: Load) {
      load.offer("flood", trustees, FLOOD, { withinMs: PROMPT_MS });
      await load.judge();
    },
  },

  /** Votes that were parked under one charter are signed under the next. */
  "a change of charter": {
    rules: { deadlineMs: 25_000 },
    play: (cluster: Cluster, load: Load) => floodSlowTrustee(cluster, load, cluster.renewCharter),
  },
};

export type Overload = keyof typeof OVERLOADS;

/** One seed in twenty of either simulator is an overload. */
export const isOverloadSeed = (seed: number): boolean => seed % 20 === 5;

export function overloadOf(seed: number): Overload {
  const names = Object.keys(OVERLOADS) as Overload[];
  return names[(seed + Math.floor(seed / 20)) % names.length];
}

export const playOverload = (name: Overload, cluster: Cluster): Promise<void> =>
  OVERLOADS[name].play(cluster, new Load(cluster));
