import * as fc from "fast-check";
import { expect, test } from "vitest";
import { forAll } from "../testing/fixtures.ts";
import { signed, words } from "../testing/votes.ts";
import { Tally } from "./compact-tally.ts";
import { countVotes } from "./tally.ts";

const VOTES = words("1=7 2=7 3=7 4=7 1=7 2=8 3=8 4=9").map((text) => signed(text));
const named = (entries) => [...entries].map(([nodeId, vote]) => [nodeId, VOTES.indexOf(vote)]);

test("a tally reads like a copied map, however it and its ancestors are continued", async () => {
  const steps = fc.array(fc.tuple(fc.nat(3), fc.constantFrom(...VOTES)), { size: "medium" });
  await forAll(40, steps, (added) => {
    const made = [{ tally: Tally.EMPTY, map: new Map() }];
    for (const [back, vote] of added) {
      const { tally, map } = made.at(-1 - back) ?? made[0];
      made.push({ tally: tally.with(vote), map: new Map(map).set(vote.vote.nodeId, vote) });
    }
    for (const [at, { tally, map }] of made.entries()) {
      const votes = [...map.values()];
      const counts = countVotes(votes);
      expect(named(tally)).toEqual(named(map));
      expect([tally.size, ...tally.keys()]).toEqual([map.size, ...map.keys()]);
      expect([tally.isUniform, ...tally.counts()]).toEqual([counts.size <= 1, ...counts]);
      for (const { vote } of VOTES) {
        expect(tally.get(vote.nodeId)).toBe(map.get(vote.nodeId));
        expect(tally.countOf(vote.value)).toBe(counts.get(vote.value) ?? 0);
      }
      const older = made[Math.max(0, at - 2)];
      const isPrefix = [...older.map.values()].every((vote, i) => vote === votes[i]);
      expect(tally.extends(older.tally)).toBe(isPrefix);
    }
  });
});

test("a filter keeps the order, and makes no copy if all votes pass", () => {
  const tally = Tally.EMPTY.withAll(VOTES.slice(0, 4).toReversed());
  expect([...tally.filter((_, nodeId) => nodeId !== "t-3").keys()]).toEqual(["t-4", "t-2", "t-1"]);
  expect(tally.filter(() => true)).toBe(tally);
  expect(tally.since(2)).toEqual([VOTES[1], VOTES[0]]);
});
