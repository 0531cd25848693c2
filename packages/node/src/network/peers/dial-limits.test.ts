import { expect, test } from "vitest";
import { dialsAtOnce, SearchPace } from "./dial-limits.ts";

test("ten nodes dial all their peers at once, and a hundred two each", () => {
  expect([9, 49, 99].map((peers) => Math.min(peers, dialsAtOnce(peers)))).toEqual([9, 2, 2]);
});

test.each([
  ["dht", 15, 120, 120],
  ["dht", 49, 2, 4],
  ["circuits", 15, 120, 120],
  ["circuits", 49, 20, 30],
])(
  "%s, asked twice a second among %i peers: %i to %i searches a minute",
  (kind, peers, min, max) => {
    const pace = new SearchPace(kind);
    const taken = Array.from({ length: 120 }, (_, i) => pace.take(peers, 500 * i)).filter(Boolean);
    expect(taken.length).toBeGreaterThanOrEqual(min);
    expect(taken.length).toBeLessThanOrEqual(max);
  },
);
