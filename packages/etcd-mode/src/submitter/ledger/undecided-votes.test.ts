import { WINDOW } from "@quorate/ledger";
import { expect, test } from "vitest";
import { UndecidedVotes } from "./undecided-votes.ts";

const THRESHOLD = 2;
const partOn = (txId, count = 1, nodeId = "a") => ({ votes: Array(count).fill({ txId, nodeId }) });

test("one trustee's votes are kept for one window, and those that can decide an id for four", () => {
  const undecided = new UndecidedVotes(() => true);
  for (const txId of ["lone", "double", "double", "decidable"])
    undecided.add(partOn(txId), THRESHOLD);
  undecided.add(partOn("decidable", 1, "b"), THRESHOLD);
  const keptAfter = (windows) => {
    undecided.add(partOn("other", windows * WINDOW), THRESHOLD);
    return ["lone", "double", "decidable"].map((txId) => undecided.partsOn([txId]).length);
  };
  expect([0.5, 0.5, 2.5, 0.5].map(keptAfter)).toEqual([
    [1, 2, 2],
    [0, 0, 2],
    [0, 0, 2],
    [0, 0, 0],
  ]);
});

test("an id with more votes than a charter has trustees is left to etcd", () => {
  const undecided = new UndecidedVotes(() => true);
  for (let i = 0; i < 101; i++) undecided.add(partOn("a"), THRESHOLD);
  expect(undecided.partsOn(["a"])).toEqual([]);
});
