import type { QuestionName } from "@quorate/core";
import { prng } from "@quorate/testkit";
import { pick } from "../../../kit/pick.ts";
import type { Seat } from "./seat.ts";
import { SHAPES } from "./storm.ts";
import { RIGHT, removeCauses, WRONG, waitsIn, whyUntrue } from "./waits.ts";
import { DEADLINE_MS, inWorld, type Run, type World, type WorldOptions } from "./world.ts";

const QUESTIONS = 10;
/** Maximum times that the backends of one question change their minds just as a node votes. */
const WAVES_MAX = 3;

/**
 * A run with no fault but at most one crash. The backends do their worst: they correct and withdraw
 * their values within milliseconds of a vote. No trustee may be banned for that.
 */
export function runFairWeather(options: Pick<WorldOptions, "mode" | "seed" | "say">): Promise<Run> {
  const random = prng(options.seed ^ 0xfa12);
  const [trustees, threshold] = pick(random, SHAPES);
  const policy = random.next() < 0.5 ? "strict-abort" : "quarantine-and-continue";
  return inWorld({ ...options, trustees, threshold, policy }, async (world) => {
    const { laws, seats } = world;
    world.trace.note(`${threshold} of ${trustees} trustees, ${policy}, in fair weather`);
    await world.startAll();
    await world.pass(DEADLINE_MS);
    laws.forbidsBans = true;
    const names = Array.from({ length: QUESTIONS }, (_, i) => laws.newName(`q${i + 1}`));
    const waves = new Map(names.map((name, i) => [name, i % 2 === 0 ? 0 : WAVES_MAX]));
    const steady = names.filter((name) => waves.get(name) === 0);
    for (const name of names) planValues(world, name);
    const crashed = random.next() < 0.4 ? pick(random, seats) : null;
    let votesToCrash = random.below(2 * QUESTIONS);
    laws.onNewVote = (seat, name) => {
      if (seat === crashed && votesToCrash-- === 0)
        world.clock.schedule(random.below(5), () => seat.crash(random.below(2 * DEADLINE_MS)));
      if (waves.get(name)! === 0 || random.next() < 0.4) return;
      waves.set(name, waves.get(name)! - 1);
      changeMinds(world, name, seat);
    };

    await world.pass(5 * DEADLINE_MS);
    await world.until("wait", () => whyUntrue(world));
    await world.until(
      "cause",
      () => {
        removeCauses(world);
        const [open] = waitsIn(world);
        return open ? `${open.view.name} at ${open.seat.name} waits for ${open.wait.kind}` : null;
      },
      40 * DEADLINE_MS,
    );
    const retried = crashed === null ? steady.find((name) => laws.isAborted(name, 1)) : undefined;
    if (retried !== undefined) laws.accuse("oneAttempt", `${retried}:1 is aborted`);
    await laws.checkProgress();
  });
}

/** The backends answer within a second or after several deadlines, and some with another value. */
function planValues(world: World, name: QuestionName): void {
  const { random, seats } = world;
  const startMs = random.below(DEADLINE_MS);
  const spreadMs = pick(random, [10, 1_000, 3 * DEADLINE_MS]);
  const wrongShare = pick(random, [0, 0, 0.3]);
  const absent = random.next() < 0.4 ? pick(random, seats) : null;
  for (const seat of seats.filter((one) => one !== absent)) {
    const value = random.next() < wrongShare ? WRONG : RIGHT;
    act(world, seat, startMs + random.below(spreadMs), () => seat.backend.ask(name, value));
  }
}

/** All backends switch to the other value. The voter's may keep or withdraw its own instead. */
function changeMinds(world: World, name: QuestionName, voter: Seat): void {
  const { random, seats } = world;
  const value = voter.backend.given.get(name) === RIGHT ? WRONG : RIGHT;
  const votersPart = pick(random, ["correct", "correct", "keep", "withdraw"]);
  const spreadMs = pick(random, [1, 1, 20]);
  for (const seat of seats) {
    const part = seat === voter ? votersPart : "correct";
    act(world, seat, random.below(spreadMs), () => {
      if (part === "correct") seat.backend.ask(name, value);
      if (part === "withdraw") seat.backend.withdraw(name);
    });
    act(world, seat, 50, () => seat.backend.confirm(name));
  }
}

function act(world: World, seat: Seat, delayMs: number, request: () => void): void {
  world.clock.schedule(delayMs, () => {
    request();
    seat.step();
  });
}
