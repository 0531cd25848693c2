import { expect, test } from "vitest";
import { agreeing } from "./quorum.ts";

const placesOf = (values, quorum, partOf) =>
  agreeing(
    values.map((value, place) => ({ value, place })),
    quorum,
    partOf,
  ).map(({ place }) => place);

test.each([
  ["a", 1, [0]],
  ["a", 2, []],
  ["ab", 2, []],
  ["baa", 2, [1, 2]],
  ["abaa", 2, [0, 2, 3]],
  ["aabb", 3, []],
])("of the answers %s a quorum of %i is %j", (answers, quorum, places) => {
  expect(placesOf(answers.split(""), quorum)).toEqual(places);
});

test("a later answer never changes what was agreed", () => {
  expect(placesOf("abb".split(""), 2)).toEqual([1, 2]);
  expect(placesOf("abbaa".split(""), 2)).toEqual([1, 2]);
});

test("only the needed fields are compared, in any order", () => {
  const answers = [
    { amount: 1n, to: "x", index: 0 },
    { to: "x", amount: 1n, index: 3 },
  ];
  expect(placesOf(answers, 2)).toEqual([]);
  expect(placesOf(answers, 2, (answer) => ({ ...answer, index: null }))).toEqual([0, 1]);
});
