import { expect, test } from "vitest";
import { charter, storedVotes, THREE_OF_FOUR, TX, verify } from "../testing/votes.ts";
import { clockVoters, hasClock, votersForClock } from "./clock.ts";

test.for([
  [7, 10, 4],
  [3, 10, 3],
  [4, 4, 2],
  [1, 4, 1],
])("rules 4 and 5: with t = %i of %i, they apply from %i voters on", ([t, n, voters]) => {
  expect(votersForClock(charter(t, n))).toBe(voters);
});

test.for([
  ["one voter leaves an id lone", "1=7", ["t-1"], false],
  ["two voters start the deadline, whatever their values", "1=7 2=8", ["t-1", "t-2"], true],
  ["a forgery starts no deadline", "1=7! 2=7", ["t-2"], false],
  ["only the necessary voters are listed", "1=7! 2=7 3=7 4=7", ["t-2", "t-3"], true],
])("rule 5: %s", ([, votes, voters, isStarted]) => {
  const tx = { txId: TX, votes: storedVotes(votes) };
  expect(clockVoters(tx, THREE_OF_FOUR, verify)).toEqual(voters);
  expect(hasClock(tx, THREE_OF_FOUR, verify)).toBe(isStarted);
});
