import { expect, test } from "vitest";
import { signed } from "../testing/votes.ts";
import { conflictOf } from "./conflict.ts";

const [seven, eight, nine] = ["1=7", "1=8", "1=9"].map((text) => signed(text));

test.for([
  ["a first vote has no rival", undefined, [], null],
  ["a repeat has no rival", seven, [seven], null],
  ["a recorded value is a rival", eight, [], { rival: eight, isSurplus: false }],
  ["a queued value is a rival", undefined, [eight], { rival: eight, isSurplus: false }],
  ["a third value proves nothing new", undefined, [eight, nine], { rival: eight, isSurplus: true }],
])("rule 1: %s", ([, recorded, waiting, expected]) => {
  expect(conflictOf(seven, recorded, waiting)).toEqual(expected);
});
