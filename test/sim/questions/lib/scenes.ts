import {
  attemptId,
  type QuestionName,
  type QuestionState,
  type Value,
  type WaitKind,
} from "@quorate/core";
import { ALL_ATTEMPTS, forgeVotes } from "./faulty.ts";
import { type LAWS, RECORD_LAG_BLOCKS } from "./laws.ts";
import type { EtcdServers } from "./modes.ts";
import { Recipe } from "./recipe.ts";
import type { Seat } from "./seat.ts";
import { RIGHT, timedWaitMs, WRONG, waitsIn, whyUntrue } from "./waits.ts";
import {
  DAY_MS,
  DEADLINE_MS,
  HOUR_MS,
  inWorld,
  type Run,
  type World,
  type WorldOptions,
} from "./world.ts";

// Fixed scripts, most for four trustees and a threshold of three. Each reaches a rule that a storm seldom
// does, and expects more than the laws can. The seed draws the latencies, and who has which part.

/** Long enough for a node that wrongly retries to do so. */
const RETRY_MS = 3 * DEADLINE_MS;

type Four = readonly [Seat, Seat, Seat, Seat];

const COMMON_SCENES = {
  /** Two backends answer at once. The third follows ten deadlines, new keys and a power cut. */
  async "late backends"(world: World, [a, b, c, d]: Four) {
    const names = await begin(world);
    ask([a, b], names, RIGHT);
    await world.pass(10 * DEADLINE_MS);
    await untilWait(world, [a, b], names, "values");
    const newcomer = world.addSeat();
    await world.changeCharter([a, b, c, newcomer]);
    for (const machine of world.machines) machine.crash();
    d.crash(Infinity);
    await world.pass(DEADLINE_MS);
    ask([c], names, RIGHT);
    await untilState(world, "result", [a, b, c], names, "answered");
    expectAttempt(world, names, 1);
    ask([newcomer], names, RIGHT);
    await untilState(world, "result", [newcomer], names, "answered");
  },

  /** The third value is at a node that is down. The others must not vote and time out meanwhile. */
  async "offline supporter"(world: World, [a, b, c, d]: Four) {
    const names = await begin(world);
    ask([d], names, WRONG);
    ask([a, b, c], names, RIGHT);
    await untilWait(world, [a, b, c], names, "hold");
    confirm([c], names);
    await untilWait(world, [c], names, "readiness");
    c.crash(Infinity);
    await world.pass(5 * DEADLINE_MS);
    confirm([a, b], names);
    await untilWait(world, [a, b], names, "connection");
    await world.pass(RETRY_MS);
    await world.startAll();
    await untilState(world, "result", [a, b, c], names, "answered");
    expectAttempt(world, names, 1);
  },

  /** Attempt 1 times out, and then gets its third vote. Two nodes restart meanwhile, and one lags. */
  async "late vote"(world: World, [a, b, c, d]: Four) {
    const names = await begin(world);
    const catchUp = world.servers.lag(d);
    vote([a, b], names, 1, RIGHT);
    await world.pass(DEADLINE_MS / 2);
    for (const seat of [a, b]) seat.crash(Infinity);
    await world.pass(2 * DEADLINE_MS);
    vote([c], names, 1, RIGHT);
    await world.pass(DEADLINE_MS);
    ask([a, b, c], names, RIGHT);
    catchUp();
    await world.startAll();
    await world.laws.checkProgress();
    await untilState(world, "result", [a, b, c], names, "answered");
  },

  /** One trustee has voted, and two charters follow each other before the others answer. */
  async "two charters"(world: World, [a, b, c, d]: Four) {
    const names = await begin(world);
    vote([a], names, 1, RIGHT);
    await world.pass(DEADLINE_MS);
    await world.changeCharter();
    await world.changeCharter();
    ask([a, b, c, d], names, RIGHT);
    await world.pass(DEADLINE_MS);
    await world.laws.checkProgress();
    await untilState(world, "result", [a, b, c, d], names, "answered");
  },

  /** One backend is wrong, and no node may vote. Its correction or withdrawal is all that it takes. */
  async correction(world: World, [a, b, c, d]: Four) {
    const [corrected, withdrawn] = (await begin(world)).map((name) => [name]);
    const names = [...corrected, ...withdrawn];
    world.laws.forbidsBans = true;
    // The wrong value comes last, within the settle window.
    ask([a, b, c], names, RIGHT);
    for (const seat of [a, b, c]) seat.step();
    await world.clock.advance(200);
    ask([d], names, WRONG);
    await untilWait(world, [a, b, c], names, "hold");
    await untilWait(world, [d], names, "correction");

    // The hold outlasts the dissenter's absence and everyone's restart.
    for (const machine of world.machines) machine.crash();
    d.crash(Infinity);
    await world.pass(RETRY_MS);
    await untilWait(world, [a, b, c], names, "hold");

    // The dissenter restarts again before the third node is back, so that node must ask for its news.
    await world.startAll();
    c.crash(Infinity);
    ask([d], corrected, RIGHT);
    d.backend.withdraw(withdrawn[0]!);
    await untilState(world, "result", [a, b, d], corrected, "answered");
    d.backend.repeat(corrected[0]!, WRONG);
    await world.pass(DEADLINE_MS);
    d.crash();
    await world.startAll();
    await untilState(world, "result", [a, b, c], names, "answered");
    expectAttempt(world, names, 1);
    await untilQuiet(world, [a, b, c]);
  },

  /** The dissenter withdraws while it is cut off, and restarts before any other node has heard that. */
  async "unheard withdrawal"(world: World, [a, b, c, d]: Four) {
    const names = await begin(world);
    ask([d], names, WRONG);
    ask([a, b, c], names, RIGHT);
    await untilWait(world, [a, b, c], names, "hold");
    await world.pass(DEADLINE_MS);
    const heal = world.network.cut((one, other) => one === d && other !== d);
    for (const name of names) d.backend.withdraw(name);
    await world.pass(DEADLINE_MS);
    d.crash();
    heal();
    await untilState(world, "result", [a, b, c], names, "answered");
  },

  /** The wrong backend does nothing. Three confirmations overrule it, and two do not. */
  async confirmations(world: World, [a, b, c, d]: Four) {
    const names = await begin(world);
    world.laws.forbidsBans = true;
    ask([d], names, WRONG);
    ask([a, b, c], names, RIGHT);
    await untilWait(world, [a, b, c], names, "hold");
    confirm([a, b], names);
    await world.pass(RETRY_MS);
    await untilWait(world, [a, b], names, "readiness");
    confirm([c], names);
    await untilState(world, "result", [a, b, c], names, "answered");
    await untilState(world, "answer", [d], names, "overruled");
    expectAttempt(world, names, 1);
  },

  /** One backend is wrong every time. It holds only the first questions, until it has corrected them. */
  async outlier(world: World, [a, b, c, d]: Four) {
    const names = await begin(world);
    const [later, agreed, last] = ["later", "agreed", "last"].map((text) => [
      world.laws.newName(text),
    ]);
    ask([d], [...names, ...later], WRONG);
    ask([a, b, c], names, RIGHT);
    await untilWait(world, [a, b, c], names, "hold");
    await untilOutliers(world, [d]);
    for (const seat of [a, b, c]) seat.crash();
    await world.startAll();
    ask([a, b, c], later, RIGHT);
    await untilState(world, "result", [a, b, c], later, "answered");

    // Its equal values count. But it stays an outlier while it holds a question.
    ask([a, b, d], agreed, RIGHT);
    await untilState(world, "result", [a, b, d], agreed, "answered");
    await world.pass(RETRY_MS);
    await untilOutliers(world, [d]);
    await untilWait(world, [a, b, c], names, "hold");
    ask([d], names, RIGHT);
    await untilOutliers(world, []);
    ask([d], last, WRONG);
    ask([a, b, c], last, RIGHT);
    await untilWait(world, [a, b, c], last, "hold");
  },

  /** A value that differs comes after the result. Every node reports it, until it is corrected. */
  async "late dissent"(world: World, [a, b, c, d]: Four) {
    const names = await begin(world);
    ask([a, b, c], names, RIGHT);
    await untilState(world, "result", [a, b, c], names, "answered");
    ask([d], names, WRONG);
    for (const seat of [a, b, c, d]) await untilAlarms(world, seat, names);
    ask([d], names, RIGHT);
    await untilQuiet(world, [a, b, c, d]);
  },

  /** A program has voted for another value. The others overrule it, and it is not banned. */
  async "early vote"(world: World, [a, b, c, d]: Four) {
    const names = await begin(world);
    world.laws.forbidsBans = true;
    vote([d], names, 1, WRONG);
    await world.pass(DEADLINE_MS);
    ask([a, b, c], names, RIGHT);
    await untilWait(world, [a, b, c], names, "hold");
    confirm([a, b, c], names);
    await untilState(world, "result", [a, b, c], names, "answered");
    expectAttempt(world, names, 2);
  },

  /** A trustee is replaced, so an abort becomes final only after a day, when its votes are purged. */
  async "purged votes"(world: World, [a, b, c, d]: Four) {
    const names = await begin(world);
    const newcomer = world.addSeat();
    await world.changeCharter([a, b, c, newcomer]);
    d.crash(Infinity);
    vote([a, b], names, 1, RIGHT);
    await untilAborted(world, names, 1);
    ask([a, b, newcomer], names, RIGHT);
    await world.pass(RETRY_MS);
    await untilWait(world, [a, b, newcomer], names, "abort");
    newcomer.crash(Infinity);
    await world.pass(5 * DEADLINE_MS);
    await world.skip(DAY_MS);
    const unpurged = (): string | null =>
      names.every((name) => world.laws.isPurged(name, 1)) ? null : "the votes are not purged";
    // The collector of etcd mode runs once an hour.
    if ((await world.wait(unpurged, RETRY_MS)) !== null) await world.skip(HOUR_MS);
    await world.until("ends", unpurged);
    // No process may remember the votes.
    for (const seat of [a, b, c]) seat.crash();
    ask([c], names, RIGHT);
    await untilState(world, "result", [a, b, c], names, "answered");
    expectAttempt(world, names, 2);
  },

  /** The other value of a proven double voter holds nothing. */
  async "double voter"(world: World, [a, b, c, d]: Four) {
    d.isHonest = false;
    const names = await begin(world);
    forgeVotes(world, d, names, WRONG, [1]);
    ask([a, b, c], names, RIGHT);
    await untilWait(world, [a, b, c], names, "hold");
    forgeVotes(world, d, names, RIGHT, [1]);
    await untilState(world, "result", [a, b, c], names, "answered");
  },

  /** A faulty trustee says that it is ready and never votes, for a month. Then an honest one is back. */
  async "false readiness"(world: World, [a, b, c, d]: Four) {
    const [kept, expiring] = (await begin(world)).map((name) => [name]);
    // Its node has started as an honest one, so it follows the aborts.
    d.isHonest = false;
    d.isMute = true;
    ask([a, b, d], [...kept, ...expiring], RIGHT);
    const startMs = world.clock.nowMs();
    const passUntil = async (days: number): Promise<void> => {
      for (let round = 0; world.clock.nowMs() < startMs + days * 24 * HOUR_MS; round++) {
        if (round > 200)
          return world.laws.accuse("attempts", "the attempts follow without a pause");
        await world.pass(2 * DEADLINE_MS);
        if (world.laws.broken.length > 0) return;
        await world.skip(timedWaitMs(world) ?? (waitsIn(world).length > 0 ? 0 : HOUR_MS));
      }
    };
    await passUntil(2);
    await untilWait(world, [a, b], kept, "pause");
    ask([c], kept, RIGHT);
    await untilState(world, "result", [a, b, c], kept, "answered");
    await passUntil(30);
    await untilState(world, "attempts", [a, b], expiring, "expired");
    await untilAlarms(world, a, expiring);
  },

  /** Three trustees ignore the rules, and record first a later attempt and then an earlier one. */
  async "plain votes"(world: World, [a, b, c, d]: Four) {
    const names = await begin(world);
    const [agreed, overruled] = names.map((name) => [name]);
    // Only an earlier abort makes a later record count as a retry.
    const hour = world.laws.newName("rate-T12");
    vote([a, b], names, 2, RIGHT);
    await untilAborted(world, names, 2);
    vote([a, b, c], [...names, hour], 3, RIGHT);
    await world.pass((RECORD_LAG_BLOCKS + 5) * 1_000);
    ask([d], [hour], RIGHT);
    ask([d], agreed, RIGHT);
    ask([d], overruled, WRONG);
    await untilState(world, "answer", [d], agreed, "answered");
    await untilState(world, "answer", [d], overruled, "overruled");
    await untilAlarms(world, d, overruled);
    if (d.backend.accepted.has(hour))
      world.laws.accuse("answer", `${d.name} takes the plain id ${hour}:3 for a result`);

    for (const name of names) world.laws.exempt.add(name);
    vote([a, b, c], names, 1, WRONG);
    await untilAlarms(world, d, names);
  },

  /** Two trustees run the recipe. One moves to questions, and its node adopts the earlier votes. */
  async recipes(world: World, [a, b, c]: Four) {
    for (const seat of [a, b]) seat.recipe = new Recipe(seat);
    const names = await begin(world);
    ask([a, b], names, RIGHT);
    await untilAborted(world, names, 1);
    a.recipe = null;
    a.crash();
    ask([c], names, RIGHT);
    await untilState(world, "result", [a, c], names, "answered");
  },

  /** Of three trustees, one is banned while an attempt is lone. After its ban, it can't complete it. */
  async "excluded supporter"(world: World, [a, b, c]: Four) {
    const [joined, dropped] = (await begin(world)).map((name) => [name]);
    const names = [...joined, ...dropped];
    const other = [world.laws.newName("other")];
    vote([a], names, 1, RIGHT);
    await world.pass(DEADLINE_MS);
    vote([a, b], other, 1, RIGHT);
    vote([c], other, 1, WRONG);
    await world.until("ends", () => (a.service?.view.bans.has(c.peerId) ? null : "no ban"));
    await world.changeCharter();
    ask([a, c], names, RIGHT);
    await world.pass(RETRY_MS);
    await untilWait(world, [a, c], names, "charter");
    ask([b], joined, RIGHT);
    await untilState(world, "result", [a, b, c], joined, "answered");
    await world.changeCharter();
    await untilState(world, "result", [a, c], dropped, "answered");
  },

  /** A faulty trustee votes on every attempt, and on names that no backend has asked. */
  async "malicious trustee"(world: World, [a, b, c, d]: Four) {
    d.isHonest = false;
    const names = await begin(world);
    const unasked = world.laws.newName("unasked");
    forgeVotes(world, d, [...names, unasked], RIGHT, ALL_ATTEMPTS);
    ask([a], names, RIGHT);
    await world.pass(10 * DEADLINE_MS);
    ask([b, c], names, RIGHT);
    await untilState(world, "result", [a, b, c], names, "answered");
    expectAttempt(world, names, 1);
  },

  /** A faulty trustee votes twice on all attempts of a name before it is asked. That uses up none. */
  async "double votes on every attempt"(world: World, [a, b, c, d]: Four) {
    d.isHonest = false;
    const [target, other] = (await begin(world)).map((name) => [name]);
    for (const value of [RIGHT, WRONG]) {
      forgeVotes(world, d, target, value, ALL_ATTEMPTS);
      await world.pass(DEADLINE_MS);
    }
    forgeVotes(world, d, other, WRONG, ALL_ATTEMPTS);
    ask([a, b, c], [...target, ...other], RIGHT);
    await untilState(world, "result", [a, b, c], [...target, ...other], "answered");
    expectAttempt(world, [...target, ...other], 1);
  },
};

const ETCD_SCENES = {
  /** An aborted attempt is open again after its successor's result, and a faulty vote completes it. */
  async rollback(world: World, [a, b, c, d]: Four) {
    d.isHonest = false;
    const names = await begin(world);
    vote([a, b], names, 1, RIGHT);
    await world.pass(1_000);
    const servers = world.servers as EtcdServers;
    const rollBack = servers.copy();
    await untilAborted(world, names, 1);
    ask([a, b, c], names, RIGHT);
    await untilState(world, "result", [a, b, c], names, "answered");
    rollBack();
    // Only the trustees' journals still know of the abort.
    servers.loseSubmissions();
    await world.startAll();
    forgeVotes(world, d, names, RIGHT, [1]);
    await world.pass(RETRY_MS);
    const next = [world.laws.newName("next")];
    ask([a, b, c], next, RIGHT);
    await untilState(world, "result", [a, b, c], next, "answered");
  },

  /** A writer of etcd makes a program's vote differ, before an offline node has seen it. */
  async "altered vote"(world: World, [a, b, c, d]: Four) {
    const names = await begin(world);
    c.crash(Infinity);
    vote([b], names, 1, RIGHT);
    await world.pass(DEADLINE_MS);
    b.crash(Infinity);
    for (const name of names)
      (world.servers as EtcdServers).alterVote(attemptId(name, 1), b, WRONG);
    c.release();
    ask([a, c, d], names, RIGHT);
    await untilState(world, "result", [a, c, d], names, "answered");
    expectAttempt(world, names, 1);
  },
};

/** The scenes of each ordering mode. */
export const SCENES = { etcd: { ...COMMON_SCENES, ...ETCD_SCENES }, bft: COMMON_SCENES };

/** The scenes that need another size than 3 of 4. */
const SIZES = { "excluded supporter": { trustees: 3, threshold: 2 } };

export function runScene(
  scene: string,
  options: Pick<WorldOptions, "mode" | "seed" | "version" | "say">,
): Promise<Run> {
  const script = SCENES[options.mode][scene];
  return inWorld({ ...options, ...SIZES[scene] }, async (world) => {
    await script(world, world.random.shuffled(world.seats));
    await world.until("wait", () => whyUntrue(world));
    await world.laws.checkProgress();
  });
}

async function begin(world: World): Promise<QuestionName[]> {
  await world.startAll();
  return ["first", "second"].map((text) => world.laws.newName(text));
}

function ask(seats: readonly Seat[], names: readonly QuestionName[], value: Value): void {
  for (const { backend } of seats) for (const name of names) backend.ask(name, value);
}

function confirm(seats: readonly Seat[], names: readonly QuestionName[]): void {
  for (const { backend } of seats) for (const name of names) backend.confirm(name);
}

/** Casts plain votes, as a program may on a name that its backend has not asked. */
function vote(
  seats: readonly Seat[],
  names: readonly QuestionName[],
  attempt: number,
  value: Value,
) {
  for (const { service } of seats)
    for (const name of names) void service?.cast(attemptId(name, attempt), value);
}

async function untilWait(
  world: World,
  seats: readonly Seat[],
  names: readonly QuestionName[],
  expected: WaitKind,
): Promise<void> {
  for (const seat of seats)
    for (const name of names)
      await world.until("wait", () => {
        const kind = seat.backend.view(name)?.wait?.kind;
        return kind === expected
          ? null
          : `${name} waits for ${kind} at ${seat.name}, not ${expected}`;
      });
  await world.until("wait", () => whyUntrue(world));
}

async function untilOutliers(world: World, expected: readonly Seat[]): Promise<void> {
  for (const { name, service } of world.members)
    await world.until("seen", () => {
      const outliers = service?.questions
        .outliers()
        .map(({ nodeId }) => nodeId)
        .join();
      const isRight = outliers === expected.map(({ identity }) => identity.nodeId).join();
      return isRight ? null : `the outliers at ${name} are "${outliers}"`;
    });
}

async function untilQuiet(world: World, seats: readonly Seat[]): Promise<void> {
  for (const { name, service } of seats)
    await world.until("seen", () => {
      const [alarm] = service?.questions.alarmsSince(0, 1) ?? [];
      return alarm === undefined ? null : `${name} still raises an alarm for ${alarm.name}`;
    });
}

async function untilState(
  world: World,
  law: keyof typeof LAWS,
  seats: readonly Seat[],
  names: readonly QuestionName[],
  expected: QuestionState,
): Promise<void> {
  for (const seat of seats)
    for (const name of names)
      await world.until(law, () => {
        const state = seat.backend.view(name)?.state;
        return state === expected ? null : `${name} is ${state} at ${seat.name}, not ${expected}`;
      });
}

async function untilAborted(world: World, names: readonly QuestionName[], attempt: number) {
  await world.until("ends", () => {
    const name = names.find((one) => !world.laws.isAborted(one, attempt));
    return name === undefined ? null : `${name}:${attempt} is not aborted`;
  });
}

async function untilAlarms(world: World, seat: Seat, names: readonly QuestionName[]) {
  await world.until("seen", () => {
    const alarms = seat.service?.questions?.alarmsSince(0, 10) ?? [];
    const name = names.find((one) => !alarms.some((alarm) => alarm.name === one));
    return name === undefined ? null : `${seat.name} raises no alarm for ${name}`;
  });
}

function expectAttempt({ laws }: World, names: readonly QuestionName[], expected: number): void {
  for (const name of names) {
    const attempt = laws.resultOf(name)?.attempt;
    if (attempt !== expected && laws.broken.length === 0)
      laws.accuse("attempts", `${name} has its result on attempt ${attempt}, not ${expected}`);
  }
}
