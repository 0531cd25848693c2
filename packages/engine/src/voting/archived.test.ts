import { isArchived, LIMITS, onlySet, statusWrites, type TxId } from "@quorate/core";
import type { PurgeLevel } from "@quorate/ports";
import {
  MemoryGossip,
  MemoryNetwork,
  memoryLogger,
  memoryMetrics,
  memoryVoteJournal,
  nodeAt,
  valueOf,
} from "@quorate/testkit";
import { afterEach, expect, test } from "vitest";
import { nodeMetrics } from "../telemetry/metrics.ts";
import { peek, tx, World } from "../testing/node-world.ts";
import { VotePublisher } from "./vote-publisher.ts";

let world: World;
afterEach(() => world?.close());

/** Split over four values, and so aborted with nobody to blame. */
async function abort(id: string): Promise<void> {
  for (let i = 0; i < 4; i++) world.node.hear(id, [i], 7 + i);
  await world.clock.advance(1_000);
  expect((await world.snapshot(id)).status).toBe("ABORTED_BYZANTINE");
}

async function purge(id: string, level: PurgeLevel): Promise<void> {
  const throughRevision = await world.store.revision();
  expect(await world.store.purge([{ txId: tx(id), level, throughRevision }])).toEqual(["purged"]);
}

test("a vote on an archived transaction is refused for that reason, by a node that saw it and by one that did not", async () => {
  // A view of two forgets the transaction before it is purged.
  for (const level of ["votes", "all"] as const)
    for (const viewEntriesMax of [2, LIMITS.viewTransactionsMax]) {
      world = await World.open({ running: 2, viewEntriesMax });
      await abort("tx");
      for (const id of ["x", "y", "z"]) await abort(id);
      await purge("tx", level);
      await world.clock.advance(100);
      for (const node of world.nodes) {
        const late = peek(node.record("tx", 4));
        await world.clock.advance(2_000);
        expect(late.value()).toEqual({ kind: "ARCHIVED" });
        expect(node.refusals.at(-1)).toMatchObject({ code: "ARCHIVED" });
        expect(node.pipeline.pendingVotes).toBe(0);
      }
      const snapshot = await world.snapshot("tx");
      expect(isArchived(snapshot)).toBe(true);
      expect(snapshot.status).toBe(level === "votes" ? "ABORTED_BYZANTINE" : null);
      await world.close();
    }
});

test("two different votes on an archived transaction are a proof all the same", async () => {
  world = await World.open({ running: 1 });
  await abort("tx");
  await purge("tx", "all");
  await world.hear("tx", [4], 1_000, 7);
  await world.hear("tx", [4], 2_000, 8);
  expect(world.node.bans).toMatchObject([{ nodeId: "node-005", grade: "PROOF" }]);
});

test("nobody is called silent in a transaction whose votes are archived", async () => {
  world = await World.open({ running: 1, rules: { deadlineMs: 5_000 } });
  const { node } = world;
  const monitor = node.monitor();
  const id = "tx";
  await world.hear(id, [0, 1, 2, 3], 100);
  // Decided and purged before its deadline, as only a mistaken configuration would.
  const { snapshot, version } = await world.store.read(tx(id));
  const { epochVersion } = await world.store.readConfig();
  const decision = { kind: "SUBMIT", value: valueOf(7) } as const;
  const writes = statusWrites(tx(id), "CONFIRMED", { record: snapshot.record, decision });
  await world.store.commit([{ version, writes }], epochVersion);
  await purge(id, "votes");
  monitor.onView([tx(id)]);
  await world.clock.advance(10_000);
  const operations = node.operations.filter((name) => name !== "lease").length;
  await world.clock.advance(10_000);
  // It is not asked about again and again either.
  expect(node.operations.filter((name) => name !== "lease")).toHaveLength(operations);
  expect((await world.snapshot(id)).record?.absent).toBeNull();
  expect(node.pipeline.pendingVotes).toBe(0);
});

test("a trustee does not sign again for a transaction that it knows to be archived, or that etcd says is", async () => {
  world = await World.open({ running: 1 });
  const { node, cluster, clock } = world;
  const signed: TxId[] = [];
  const publisher = new VotePublisher(
    { nodeId: nodeAt(cluster, 0).nodeId, windowMs: 4, intervalMs: 0, frameVotesMax: 256 },
    {
      set: () => cluster.set,
      sets: () => onlySet(cluster.set),
      signer: nodeAt(cluster, 0).signer,
      charters: { closedAt: () => null },
      verify: cluster.verify,
      gossip: new MemoryGossip(nodeAt(cluster, 0), new MemoryNetwork({ clock })),
      view: node.view,
      clock,
      logger: memoryLogger(),
      metrics: nodeMetrics(memoryMetrics()),
      journal: memoryVoteJournal(),
      record: (v) => {
        signed.push(v.vote.txId);
        return node.pipeline.record(v);
      },
      store: node.store,
    },
  );
  const castOwn = async (): Promise<unknown> => {
    const outcome = peek(publisher.cast(tx("tx"), valueOf(7)));
    await clock.advance(2_000);
    return outcome.value();
  };
  expect(await castOwn()).toEqual({ kind: "RECORDED" });
  for (let i = 1; i < 4; i++) node.hear("tx", [i], 7 + i);
  await clock.advance(100);
  await purge("tx", "votes");
  await clock.advance(100);
  expect(node.view.isArchived(tx("tx"))).toBe(true);
  expect(await castOwn()).toEqual({ kind: "ARCHIVED" });
  expect(node.operations).not.toContain("read");
  await purge("tx", "all");
  // Out of view: only etcd knows.
  node.view.distrust(tx("tx"));
  expect(node.view.isArchived(tx("tx"))).toBe(false);
  expect(await castOwn()).toEqual({ kind: "ARCHIVED" });
  expect(signed).toEqual([tx("tx")]);
});
