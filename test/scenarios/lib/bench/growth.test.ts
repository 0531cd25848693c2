import { expect, it } from "vitest";
import { exponentOf } from "./growth.ts";

it.each([0, 1, 2, 2.5])("costs of 3·N^%s have that exponent", (exponent) => {
  const points = [5, 10, 20, 40].map((nodes) => [nodes, 3 * nodes ** exponent] as const);
  expect(exponentOf(points)).toBeCloseTo(exponent);
});
