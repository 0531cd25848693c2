import { prng } from "@quorate/testkit";
import { expect, test } from "vitest";
import { ExchangeWorld, preVote } from "../../testing/exchange-world.ts";

const NAMES = Array.from({ length: 40 }, (_, index) => `q-${index}`);
const SEEDS = Array.from({ length: 30 }, (_, index) => index + 1);

/**
 * Backends give, correct and withdraw values, while messages are lost and delayed, connections come and
 * go, and nodes restart. Each value is higher than those before it, so an outdated one is recognized.
 */
async function storm(seed: number) {
  const random = prng(seed);
  const pick = (items) => items[random.below(items.length)];
  const namesMax = pick([9, 21, 200]);
  const bounds = { namesMax, otherNamesMin: 6, endedMax: pick([1, 100]), pageMax: pick([1, 4]) };
  const world = new ExchangeWorld(4, bounds);
  const { seats, clock } = world;
  const lossOf100 = pick([0, 10, 40]);
  const delayMsMax = pick([5, 800]);
  world.fault = () => ({ drop: random.below(100) < lossOf100, delayMs: random.below(delayMsMax) });
  let value = 0;
  const give = (seat, make) =>
    seat.give(
      random
        .shuffled(NAMES)
        .slice(0, pick([1, 8]))
        .map(make),
    );
  const steps = [
    ...Array(8).fill((seat) => give(seat, (name) => preVote(name, ++value))),
    (seat) => give(seat, (name) => preVote(name, null)),
    (seat) => give(seat, (name) => preVote(name, ++value, { hasGivenUp: true })),
    (seat) => world.isolate(seat),
    ...Array(2).fill((seat) => world.isolate(seat, false)),
    (seat) => [true, false].forEach((isIsolated) => world.isolate(seat, isIsolated)),
    (seat) => random.below(3) === 0 && seat.restart(),
    (seat) => seat.record([pick(NAMES.slice(0, 8))], 0),
  ];
  for (let step = 0; step < 200; step++) {
    pick(steps)(pick(seats));
    await clock.advance(pick([0, 0, 20, 300, 2_000]));
    for (const seat of seats)
      expect(seat.exchange.pending(null, 1).total).toBeLessThanOrEqual(namesMax);
  }
  world.fault = () => ({ delayMs: 5 });
  for (const seat of seats) world.isolate(seat, false);
  const recorded = new Set(seats.flatMap(({ records }) => [...records.keys()]));
  for (const seat of seats) seat.record([...recorded], 0);
  await clock.advance(45_000);
  return { seats, namesMax };
}

test.each(SEEDS)(
  "after a storm every node has the others' newest pre-votes, seed %i",
  async (seed) => {
    const { seats, namesMax } = await storm(seed);
    for (const seat of seats) {
      const others = seats.filter((other) => other !== seat);
      const waitingOn = (name) => others.filter((other) => other.isOpen(name));
      for (const author of others) {
        expect(seat.sees(author)).toBe(true);
        for (const name of NAMES) {
          const cached = seat.cached(author, name);
          // Nothing is outdated, and the bound costs no question that both have open.
          if (cached !== undefined || (seat.isOpen(name) && author.isOpen(name)))
            expect(cached, name).toEqual(author.questions.get(name));
          if (seat.records.has(name)) expect(cached).toBeUndefined();
        }
      }
      const { questions, isComplete } = seat.exchange.pending(null, 100);
      const awaited = NAMES.filter(
        (name) => !seat.questions.has(name) && waitingOn(name).length > 0,
      )
        .sort()
        .map((name) => ({ name, trustees: waitingOn(name).map(({ nodeId }) => nodeId) }));
      if (isComplete) expect(questions).toEqual(awaited);
      if (namesMax > 2 * NAMES.length)
        expect([isComplete, seat.exchange.faults().size]).toEqual([true, 0]);
    }
  },
);
