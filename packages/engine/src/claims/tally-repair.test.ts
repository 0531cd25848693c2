import { decideClaim, type TxWrites } from "@quorate/core";
import type { ChangeSet } from "@quorate/ports";
import { valueOf, vote } from "@quorate/testkit";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { ClaimsStage } from "../testing/claims-world.ts";
import { nextOf, tx } from "../testing/node-world.ts";

const HOUR_MS = 3_600_000;

let stage: ClaimsStage;

beforeEach(async () => {
  stage = await ClaimsStage.open();
});

afterEach(() => stage.close());

/** Writes beside the votes as one trustee could. */
async function scribble(txId: string, what: Partial<TxWrites>): Promise<void> {
  const { store } = stage.world;
  const { snapshot, version } = await store.read(tx(txId));
  const writes: TxWrites = {
    txId: tx(txId),
    newVotes: [],
    counts: new Map(),
    status: snapshot.status ?? "COLLECTING",
    record: null,
    decision: null,
    violations: [],
    bans: [],
    ...what,
  };
  const { epochVersion } = await stage.world.config();
  expect(await store.commit([{ version, writes }], epochVersion)).toMatchObject([
    { kind: "committed" },
  ]);
}

const isKept = async (txId: string): Promise<boolean> =>
  (await stage.submissions.abortedAmong([tx(txId)])).has(tx(txId));

describe("what t trustees voted is paid, whatever one of them writes beside the votes", () => {
  test("an abort and a record that names an older charter", async () => {
    const next = nextOf(stage.world.cluster, { threshold: 3 });
    await stage.world.advance(next);
    const { queued } = await stage.start();
    for (const i of [0, 1, 2]) stage.world.nodes[0]?.pipeline.offer(vote(next, i, "a", 7));
    await stage.world.clock.advance(20);
    expect(await stage.status("a")).toBe("THRESHOLD_REACHED");
    // The record that it writes names charter 1.
    await stage.forge("a", { status: "ABORTED_BYZANTINE", value: 7 });
    await stage.world.clock.advance(60_000);
    expect([queued, await isKept("a")]).toEqual([["a"], false]);
  });

  test("the word CONFIRMED", async () => {
    const { queued } = await stage.start();
    await stage.votes("a", [7, 7, 7, 7, null]);
    await stage.forge("a", { status: "CONFIRMED", value: 7 });
    await stage.world.clock.advance(HOUR_MS);
    expect([queued, await stage.status("a")]).toEqual([["a"], "SUBMITTED"]);
  });

  test("the word CONFIRMED, written before this process led", async () => {
    await stage.votes("a", [7, 7, 7, 7, null]);
    await stage.forge("a", { status: "CONFIRMED", value: 7 });
    const { queued } = await stage.start();
    await stage.world.clock.advance(HOUR_MS);
    expect(queued).toEqual(["a"]);
  });

  test("a claim for another value, where etcd lets trustees past their roles", async () => {
    const { queued } = await stage.start();
    await stage.votes("a", [7, 7, null, null, null]);
    await scribble("a", { decision: { kind: "SUBMIT", value: valueOf(9) } });
    await stage.votes("a", [null, null, 7, 7, 7]);
    await stage.world.clock.advance(HOUR_MS);
    const { status, claim, decision, votes } = (await stage.world.store.read(tx("a"))).snapshot;
    expect([queued, status, claim, votes.size]).toEqual([["a"], "SUBMITTED", 7n, 5]);
    expect(decision).toEqual({ kind: "SUBMIT", value: 7n });
  });

  test("a decision alone", async () => {
    const { queued } = await stage.start();
    await stage.votes("a", [7, 7, 7, 7, null]);
    await scribble("a", { decision: { kind: "ABORT", reason: "SPLIT_VOTE" } });
    await stage.world.clock.advance(HOUR_MS);
    expect([queued, await stage.status("a")]).toEqual([["a"], "SUBMITTED"]);
  });

  test("the word CONFIRMED before anybody has voted", async () => {
    const { queued } = await stage.start();
    await stage.forge("a", { status: "CONFIRMED", value: 9 });
    await stage.world.clock.advance(100);
    expect(await stage.status("a")).toBe("COLLECTING");
    await stage.votes("a", [7, 7, 7, 7, 7]);
    await stage.world.clock.advance(HOUR_MS);
    expect(queued).toEqual(["a"]);
  });

  test("a claim and its decision before anybody has voted", async () => {
    const { queued, logger } = await stage.start();
    await scribble("a", { status: "SUBMITTED", decision: { kind: "SUBMIT", value: valueOf(9) } });
    await stage.world.clock.advance(100);
    expect([queued, await stage.status("a")]).toEqual([[], "COLLECTING"]);
    expect(logger.records.map(({ message }) => message)).toContain(
      "a status in etcd is not backed by votes; it is not submitted",
    );
    await stage.votes("a", [7, 7, 7, 7, 7]);
    await stage.world.clock.advance(HOUR_MS);
    expect([queued, (await stage.submissions.get(tx("a")))?.value]).toEqual([["a"], 7n]);
  });
});

describe("after the charter has changed twice within a day", () => {
  test("what had reached the threshold under the first is aborted for good", async () => {
    await stage.votes("a", [7, 7, 7, 7, null]);
    expect(await stage.status("a")).toBe("THRESHOLD_REACHED");
    const second = nextOf(stage.world.cluster, { threshold: 3 });
    await stage.world.advance(second);
    await stage.world.advance(nextOf(second, { threshold: 4 }));
    const { queued } = await stage.start();
    await stage.world.clock.advance(2 * 60_000);
    expect([queued, await stage.status("a"), await isKept("a")]).toEqual([
      [],
      "ABORTED_BYZANTINE",
      true,
    ]);
  });
});

describe("a database that was restored to before it knew of them takes nothing back", () => {
  /** Confirmed by an earlier submitter, of which the database has forgotten everything. */
  async function confirmed(): Promise<void> {
    const { store, cluster } = stage.world;
    await stage.votes("a", [7, 7, 7, 7, 7]);
    const claim = decideClaim((await store.read(tx("a"))).snapshot, cluster.set, cluster.verify);
    if (claim.kind !== "claim") throw new Error(claim.kind);
    await scribble("a", claim.writes);
    await scribble("a", { status: "CONFIRMED" });
  }

  test("from confirmed results whose votes are archived", async () => {
    await confirmed();
    const { store } = stage.world;
    const throughRevision = await store.revision();
    expect(await store.purge([{ txId: tx("a"), level: "votes", throughRevision }])).toEqual([
      "purged",
    ]);
    const { queued } = await stage.start();
    await stage.world.clock.advance(HOUR_MS);
    expect([queued, await stage.status("a")]).toEqual([[], "CONFIRMED"]);
  });

  test("from those of a charter that the contract has closed since: they are queued, and found there", async () => {
    await confirmed();
    const second = nextOf(stage.world.cluster, { threshold: 3 });
    await stage.world.advance(second);
    await stage.world.advance(nextOf(second, { threshold: 4 }));
    const { queued } = await stage.start();
    await stage.world.clock.advance(HOUR_MS);
    expect([queued, await stage.status("a")]).toEqual([["a"], "CONFIRMED"]);
  });
});

test("what was claimed and not queued is queued though no endpoint tells which charters count", async () => {
  const { world } = stage;
  await stage.votes("a", [7, 7, 7, 7, 7]);
  const { snapshot, version } = await world.store.read(tx("a"));
  const claim = decideClaim(snapshot, world.cluster.set, world.cluster.verify);
  if (claim.kind !== "claim") throw new Error(claim.kind);
  const { epochVersion } = await world.config();
  await world.store.commit([{ version, writes: claim.writes }], epochVersion);
  await world.advance(nextOf(world.cluster, { threshold: 3 }));
  stage.counting = ([current]) => (current === undefined ? [] : [current]);
  const { queued } = await stage.start();
  await world.clock.advance(5_000);
  expect(queued).toEqual(["a"]);
});

test("a claim under a charter that is not adopted yet waits, and holds up no other", async () => {
  const { cluster, clock } = stage.world;
  stage.isBehind = true;
  const { queued } = await stage.start();
  await stage.forge("ahead", { status: "SUBMITTED", value: 7, under: nextOf(cluster).set });
  await stage.votes("tx", [7, 7, 7, 7, 7]);
  await clock.advance(20_000);
  expect([queued, await stage.status("ahead")]).toEqual([["tx"], "SUBMITTED"]);
  stage.isBehind = false;
  await clock.advance(20_000);
  expect(await stage.status("ahead")).toBe("COLLECTING");
});

test.each(["THRESHOLD_REACHED", "ABORTED_BYZANTINE"] as const)(
  "a vote that is forged over is put back: %s",
  async (status) => {
    const { queued } = await stage.start();
    await stage.votes("tx", [7, 7, 7, 7]);
    await stage.forge("tx", { status, value: 7 }, stage.copied("other", "tx", 7).slice(0, 1));
    await stage.world.clock.advance(5_000);
    expect(queued).toEqual(["tx"]);
  },
);

test("a repair that fails is tried again", async () => {
  const submitter = await stage.start();
  await stage.votes("tx", [7, 7, 7, 7]);
  submitter.fault = (operation) => (operation === "commit" ? { failBefore: true } : null);
  const forged = stage.copied("other", "tx", 7).slice(0, 1);
  await stage.forge("tx", { status: "THRESHOLD_REACHED", value: 7 }, forged);
  await stage.world.clock.advance(5_000);
  expect(submitter.queued).toEqual([]);
  submitter.fault = () => null;
  await stage.world.clock.advance(65_000);
  expect(submitter.queued).toEqual(["tx"]);
});

test("repairs that keep failing hold up no other claim", async () => {
  const submitter = await stage.start();
  stage.storeFault = (operation) => {
    if (operation === "knownAmong") throw new Error("only the repair asks this");
  };
  for (let i = 0; i < 20; i++) await stage.forge(`junk-${i}`, { status: "SUBMITTED", value: 7 });
  await stage.votes("tx", [7, 7, 7, 7]);
  await stage.world.clock.advance(10_000);
  expect([submitter.queued, await stage.status("junk-0")]).toEqual([["tx"], "SUBMITTED"]);
  stage.storeFault = () => {};
  await stage.world.clock.advance(20_000);
  expect(await stage.status("junk-0")).toBe("COLLECTING");
});

test("a repair writes only the counters that it changes, or junk would make it too large", async () => {
  const { store, clock } = stage.world;
  const { queued, signal } = await stage.start();
  await stage.votes("tx", [7, 7, 7, 7]);
  const junk = vote(stage.world.cluster, 4, "other", 9);
  const stolen = [
    ...stage.copied("other", "tx", 8).slice(0, 1),
    { ...junk, vote: { ...junk.vote, txId: tx("tx") } },
  ];
  await stage.forge("tx", { status: "THRESHOLD_REACHED", value: 7 }, stolen);
  const counts = new Map<bigint, number>();
  const onChanges = ({ changes }: ChangeSet): void => {
    for (const one of changes) if (one.kind === "count") counts.set(one.value, one.count);
  };
  void store.watch(await store.revision(), onChanges, { signal });
  await clock.advance(5_000);
  expect([queued, Object.fromEntries(counts)]).toEqual([["tx"], { 7: 4, 8: 0 }]);
});

test("an old decided id is not moved to a charter under which nobody voted on it", async () => {
  const { world } = stage;
  await stage.votes("tx", [7, 7, 7, 7]);
  const second = nextOf(world.cluster);
  for (const next of [second, nextOf(second)]) await world.advance(next);
  stage.knowsClosed = false;
  await stage.start();
  await world.clock.advance(5_000);
  expect(await stage.status("tx")).toBe("THRESHOLD_REACHED");
  stage.knowsClosed = true;
  await world.clock.advance(65_000);
  expect(await stage.status("tx")).toBe("ABORTED_BYZANTINE");
});

test("an id with a clock under the charter before stays there, whatever its record says", async () => {
  const { queued } = await stage.start();
  await stage.votes("tx", [7, 7]);
  const next = nextOf(stage.world.cluster);
  await stage.world.advance(next);
  await stage.forge("tx", { status: "COLLECTING", value: 7, under: next.set });
  await stage.votes("tx", [null, null, 7, 7]);
  await stage.world.clock.advance(5_000);
  expect(queued).toEqual(["tx"]);
});
