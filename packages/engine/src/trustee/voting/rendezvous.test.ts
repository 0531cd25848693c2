import { testCluster } from "@quorate/testkit";
import { expect, test } from "vitest";
import { names, tx } from "../../testing/fixtures.ts";
import { rendezvousRank } from "./rendezvous.ts";

test.each([
  [3, 3],
  [5, 5],
  [12, 5],
])("of %i live nodes each has its own rank, %i own ids, and all back up", (trustees, owning) => {
  const live = testCluster({ trustees, threshold: 3 }).set.trustees.map(({ nodeId }) => nodeId);
  const [owners, firstBackups] = [new Set<number>(), new Set<number>()];
  for (const id of names(200)) {
    const ranks = live.map((self) => rendezvousRank(tx(id), self, live));
    expect(ranks.toSorted((a, b) => a - b)).toEqual([...live.keys()]);
    owners.add(ranks.indexOf(0));
    firstBackups.add(ranks.indexOf(1));
  }
  expect([owners.size, firstBackups.size]).toEqual([owning, trustees]);
});
