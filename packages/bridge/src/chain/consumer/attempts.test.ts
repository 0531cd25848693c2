import { expect, test } from "vitest";
import { attemptsToSearch } from "./attempts.ts";

test("a young log costs a few attempts, and an old one at most two pages", () => {
  expect(attemptsToSearch(0, 0)).toEqual([1, 2, 3, 4]);
  expect(attemptsToSearch(1e12, 1e6)).toHaveLength(400);
});

test("each attempt is searched again and again, however late it is recorded", () => {
  for (const attempt of [1, 200, 201, 400, 401, 4_000])
    for (const from of [0, 1_000]) {
      const looks = Array.from({ length: 300 }, (_, index) => from + index);
      const isFound = looks.some((look) => attemptsToSearch(3_600_000, look).includes(attempt));
      expect(isFound, `attempt ${attempt} from look ${from}`).toBe(true);
    }
});
