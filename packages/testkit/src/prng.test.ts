import { expect, test } from "vitest";
import { range } from "./contracts/laws.ts";
import { prng } from "./prng.ts";

test("a seed gives the same draws in every version, so that it reproduces its failure", () => {
  const draw = (seed: number) => {
    const random = prng(seed);
    return [random.next(), random.next(), random.below(100), ...random.bytes(4)];
  };
  expect(draw(42)).toEqual([0.162016942165792, 0.7093585170805454, 27, 244, 174, 225, 27]);
  expect(draw(43)).not.toEqual(draw(42));
});

test("draws are even enough, from [0, 1) and from below(n)", () => {
  const random = prng(1);
  const draws = range(20_000).map(() => [random.next(), random.below(10)] as const);
  expect(draws.every(([fraction]) => fraction >= 0 && fraction < 1)).toBe(true);
  for (const digit of range(10))
    expect(Math.abs(draws.filter(([, n]) => n === digit).length - 2_000)).toBeLessThan(250);
});

test("a shuffle is a permutation, the same for a seed, and leaves the input alone", () => {
  const items = range(8);
  const shuffled = prng(3).shuffled(items);
  expect(shuffled).not.toEqual(items);
  expect([items, shuffled.toSorted((a, b) => a - b)]).toEqual([range(8), range(8)]);
  expect(prng(3).shuffled(items)).toEqual(shuffled);
});

test("a seed or a limit that is not a whole number in range is refused", () => {
  expect(() => prng(0.5)).toThrow("whole number");
  expect(() => prng(1).below(0)).toThrow("limit");
});
