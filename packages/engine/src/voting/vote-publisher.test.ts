import {
  type Charter,
  decodeFrame,
  emptySnapshot,
  encodeVote,
  FRAME_OVERHEAD_BYTES,
  frameBytesOf,
  LIMITS,
  openFrame,
  type TxId,
  unwrap,
  type VerifiedVote,
} from "@quorate/core";
import type { JournalEntry, VoteJournal } from "@quorate/ports";
import {
  MemoryGossip,
  MemoryNetwork,
  memoryLogger,
  memoryMetrics,
  memoryVoteJournal,
  nodeAt,
  SimClock,
  testCluster,
  txIdOf,
  unsignedVote,
  valueOf,
  vote,
} from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { nodeMetrics } from "../telemetry/metrics.ts";
import { completeJournal } from "./own-votes.ts";
import { TallyView } from "../tally/tally-view.ts";
import { nextOf, peek, World } from "../testing/node-world.ts";
import type { CastOutcome } from "../receipts/refusal.ts";
import { VotePublisher } from "./vote-publisher.ts";
import { recordOf } from "../byzantine/votes-say.ts";

const cluster = testCluster({ trustees: 5, threshold: 4 });

interface DeskOptions {
  readonly frameVotesMax?: number;
  readonly intervalMs?: number;
  /** How late every timer fires. */
  readonly lateMs?: number;
  readonly key?: number;
  readonly journal?: Partial<VoteJournal>;
  readonly recorded?: Readonly<Record<string, number>>;
  /** Default: the cluster's only one. */
  readonly charters?: readonly Charter[];
}

/** A trustee's publisher between a pipeline that answers to order and a peer that listens. */
async function desk({
  frameVotesMax = 256,
  intervalMs = 0,
  lateMs = 0,
  key = 0,
  journal = {},
  recorded: inStore = {},
  charters = [cluster.set],
}: DeskOptions = {}) {
  const clock = new SimClock();
  const network = new MemoryNetwork({ clock });
  const gossip = new MemoryGossip(nodeAt(cluster, key), network);
  const listener = new MemoryGossip(nodeAt(cluster, 4), network);
  /** Frames, each as its votes. */
  const heard: (readonly string[])[] = [];
  const bytes: number[] = [];
  listener.setValidator(({ data }) => {
    bytes.push(data.length);
    const opened = unwrap(openFrame(unwrap(decodeFrame(data))));
    heard.push(opened.votes.map((s) => `${s.vote.txId}=${s.vote.value}`));
    return "ACCEPT";
  });
  await gossip.start();
  await listener.start();
  const recorded: VerifiedVote[] = [];
  const journaled: JournalEntry[] = [];
  const disk = memoryVoteJournal();
  const world = {
    disk,
    clock,
    view: new TallyView(),
    heard,
    bytes,
    recorded,
    journaled,
    looked: [] as string[],
    outcome: { kind: "RECORDED" } as CastOutcome,
  };
  const publisher = new VotePublisher(
    { nodeId: nodeAt(cluster, 0).nodeId, windowMs: 4, intervalMs, frameVotesMax },
    {
      set: () => charters.at(-1) ?? cluster.set,
      sets: () => new Map(charters.map((charter) => [charter.epoch, charter])),
      signer: nodeAt(cluster, key).signer,
      charters: { closedAt: () => null },
      verify: cluster.verify,
      gossip,
      view: world.view,
      clock: {
        nowMs: () => clock.nowMs(),
        monotonicMs: () => clock.monotonicMs(),
        sleep: (ms, options) => clock.sleep(ms, options),
        schedule: (ms, callback) => clock.schedule(ms + lateMs, callback),
      },
      logger: memoryLogger(),
      metrics: nodeMetrics(memoryMetrics()),
      journal: {
        ...disk,
        append: (entries) => {
          journaled.push(...entries);
          return disk.append(entries);
        },
        ...journal,
      },
      record: async (v) => {
        recorded.push(v);
        return world.outcome;
      },
      store: {
        readVotesOf: async () => [],
        read: async (txId) => {
          world.looked.push(txId);
          const value = inStore[txId];
          const all = value === undefined ? recorded : [vote(cluster, 0, txId, value)];
          const own = all.filter((v) => v.vote.txId === txId && world.outcome.kind === "RECORDED");
          const votes = new Map(own.map((v) => [v.vote.nodeId, v]));
          return { snapshot: { ...emptySnapshot(txId), votes }, version: 0n, revision: 0n };
        },
      },
    },
  );
  return { ...world, world, publisher };
}

const cast = (publisher: VotePublisher, txId: string, value = 7) =>
  publisher.cast(txIdOf(txId), valueOf(value));

/** Shows a transaction in the view that has opened under the first charter. */
function opened(view: TallyView, id: string): TxId {
  const txId = txIdOf(id);
  view.noteExisting(txId, "COLLECTING", recordOf(emptySnapshot(txId), cluster.set, null, 0));
  return txId;
}

describe("batching", () => {
  test("votes that come together share one signature and one message", async () => {
    const { publisher, clock, heard, recorded } = await desk();
    const all = ["a", "b", "c"].map((id) => cast(publisher, id));
    await clock.advance(10);
    expect(await Promise.all(all)).toEqual(Array(3).fill({ kind: "RECORDED" }));
    expect(heard).toEqual([["a=7", "b=7", "c=7"]]);
    expect(new Set(recorded.map((v) => v.proof.signature)).size).toBe(1);
  });

  test("a full frame goes at once, the rest after the window", async () => {
    const { publisher, clock, heard } = await desk({ frameVotesMax: 2 });
    for (const id of ["a", "b", "c"]) void cast(publisher, id);
    await clock.advance(0);
    expect(heard.map((f) => f.length)).toEqual([2]);
    await clock.advance(4);
    expect(heard.map((f) => f.length)).toEqual([2, 1]);
  });

  test("votes that come soon after a frame wait out the interval together, one that comes late goes at once", async () => {
    const { publisher, clock, heard } = await desk({ intervalMs: 30 });
    void cast(publisher, "a");
    await clock.advance(4);
    void cast(publisher, "b");
    await clock.advance(20);
    void cast(publisher, "c");
    expect(heard.map((f) => f.length)).toEqual([1]);
    await clock.advance(10);
    expect(heard.map((f) => f.length)).toEqual([1, 2]);
    await clock.advance(100);
    void cast(publisher, "d");
    await clock.advance(4);
    expect(heard.map((f) => f.length)).toEqual([1, 2, 1]);
  });

  test("a busy core, whose timers fire late, makes fewer frames", async () => {
    const lateMs = 60;
    const { publisher, clock, heard } = await desk({ intervalMs: 30, lateMs });
    for (let i = 0; i < 400; i++) {
      void cast(publisher, `t${i}`);
      await clock.advance(10);
    }
    // With its timers merely late it would send one in 90 ms: at least 40.
    expect(heard.length).toBeLessThan(4_000 / (lateMs + 100));
    expect(Math.max(...heard.map((f) => f.length))).toBeGreaterThan(20);
  });

  test("votes that come while the journal is being written share its next write", async () => {
    const writes: number[] = [];
    let finish: () => void = () => {};
    const append: VoteJournal["append"] = (entries) => {
      writes.push(entries.length);
      return new Promise((resolve) => (finish = resolve));
    };
    const { publisher, clock, heard } = await desk({ journal: { append } });
    void cast(publisher, "a");
    await clock.advance(4);
    for (const id of ["b", "c", "d"]) {
      void cast(publisher, id);
      await clock.advance(10);
    }
    expect([writes, heard]).toEqual([[1], []]);
    finish();
    await clock.advance(4);
    expect(writes).toEqual([1, 3]);
    finish();
    await clock.advance(0);
    expect(heard.map((f) => f.length)).toEqual([1, 3]);
  });

  test("with batching off every vote has a message of its own", async () => {
    const { publisher, clock, heard, recorded } = await desk({ frameVotesMax: 1 });
    for (const id of ["a", "b", "c"]) void cast(publisher, id);
    await clock.advance(10);
    expect(heard.map((f) => f.length)).toEqual([1, 1, 1]);
    expect(recorded.map((v) => v.proof.size)).toEqual([1, 1, 1]);
  });

  test("frames are cut before they outgrow a message, and none is smaller than it must be", async () => {
    const { publisher, clock, heard, bytes, recorded } = await desk();
    const long = (i: number): string => `${i}-`.padEnd(LIMITS.txIdCharsMax, "x");
    const all = Array.from({ length: 256 }, (_, i) => cast(publisher, long(i)));
    await clock.advance(10);
    await Promise.all(all);
    const voteBytes = frameBytesOf(
      encodeVote(unsignedVote(cluster, 0, { txId: long(100), value: 7 })),
    );
    // 256 of the longest ids fit by size as well, so the count alone decides.
    expect(FRAME_OVERHEAD_BYTES + 256 * voteBytes).toBeLessThanOrEqual(LIMITS.voteFrameBytesMax);
    expect(heard.map((f) => f.length)).toEqual([256]);
    expect(Math.max(...bytes)).toBeLessThanOrEqual(LIMITS.voteFrameBytesMax);
    expect(recorded).toHaveLength(256);
  });
});

describe("one value a transaction", () => {
  test("the same value again gives the same outcome, and is signed once", async () => {
    const { publisher, clock, recorded, journaled } = await desk();
    const twice = [cast(publisher, "a"), cast(publisher, "a")];
    await clock.advance(10);
    expect(await Promise.all(twice)).toEqual(Array(2).fill({ kind: "RECORDED" }));
    expect(await cast(publisher, "a")).toEqual({ kind: "RECORDED" });
    expect([recorded.length, journaled.length]).toEqual([1, 1]);
  });

  test("a second value is refused while the first is under way, and after", async () => {
    const { publisher, clock, heard } = await desk();
    void cast(publisher, "a", 7);
    expect(await cast(publisher, "a", 8)).toEqual({ kind: "ALREADY_VOTED", value: 7n });
    await clock.advance(10);
    expect(await cast(publisher, "a", 8)).toEqual({ kind: "ALREADY_VOTED", value: 7n });
    expect(heard).toEqual([["a=7"]]);
  });

  test("what is recorded binds, even when this process did not sign it", async () => {
    const { publisher, view } = await desk();
    const own = vote(cluster, 0, "a", 7);
    const txId = opened(view, "a");
    view.apply({ revision: 1n, changes: [{ kind: "vote", txId, vote: own, peerId: own.peerId }] });
    expect(await cast(publisher, "a", 7)).toEqual({ kind: "RECORDED" });
    expect(await cast(publisher, "a", 8)).toEqual({ kind: "ALREADY_VOTED", value: 7n });
  });

  test("a value that was refused may be tried again, another one may not", async () => {
    const { publisher, clock, world } = await desk();
    world.outcome = { kind: "QUEUE_FULL" };
    const refused = cast(publisher, "a");
    await clock.advance(10);
    expect(await refused).toEqual({ kind: "QUEUE_FULL" });
    expect(await cast(publisher, "a", 8)).toEqual({ kind: "ALREADY_VOTED", value: 7n });
    world.outcome = { kind: "RECORDED" };
    const again = cast(publisher, "a");
    await clock.advance(10);
    expect(await again).toEqual({ kind: "RECORDED" });
  });

  test("what the journal remembers binds after a crash, and may be published again", async () => {
    const { publisher, clock, heard, looked, disk } = await desk();
    await disk.append([vote(cluster, 0, "a", 7).vote]);
    expect(await cast(publisher, "a", 8)).toEqual({ kind: "ALREADY_VOTED", value: 7n });
    const again = cast(publisher, "a", 7);
    await clock.advance(10);
    expect(await again).toEqual({ kind: "RECORDED" });
    expect(heard).toEqual([["a=7"]]);
    void cast(publisher, "new");
    expect(looked).not.toContain("new");
  });

  test("behind a journal with gaps the store is asked", async () => {
    const { publisher, clock, heard } = await desk({
      journal: { hasGaps: true },
      recorded: { a: 7 },
    });
    expect(await cast(publisher, "a", 8)).toEqual({ kind: "ALREADY_VOTED", value: 7n });
    const fresh = cast(publisher, "b", 8);
    await clock.advance(10);
    expect(await fresh).toEqual({ kind: "RECORDED" });
    expect(heard).toEqual([["b=8"]]);
  });

  test("two different values at once, with a slow look-up, are not both signed", async () => {
    const { publisher, clock, heard } = await desk({
      journal: { hasGaps: true },
    });
    const both = [cast(publisher, "a", 7), cast(publisher, "a", 8)];
    await clock.advance(10);
    const kinds = (await Promise.all(both)).map((o) => o.kind);
    expect(kinds.toSorted((a, b) => (a < b ? -1 : 1))).toEqual(["ALREADY_VOTED", "RECORDED"]);
    expect(heard.flat()).toHaveLength(1);
  });
});

describe("persist, then emit", () => {
  test("nothing is published or recorded before the journal has it", async () => {
    const durable = Promise.withResolvers<void>();
    const { publisher, clock, heard, recorded } = await desk({
      journal: { append: () => durable.promise },
    });
    const outcome = peek(cast(publisher, "a"));
    await clock.advance(1_000);
    expect([heard.length, recorded.length]).toEqual([0, 0]);
    durable.resolve();
    await clock.advance(10);
    expect([heard.length, recorded.length]).toEqual([1, 1]);
    expect(outcome.value()).toEqual({ kind: "RECORDED" });
  });

  test("without a journal nothing is signed", async () => {
    const { publisher, clock, heard, recorded } = await desk({
      journal: { append: () => Promise.reject(new Error("no space")) },
    });
    const outcome = cast(publisher, "a");
    await clock.advance(10);
    expect(await outcome).toEqual({ kind: "JOURNAL_FAILED" });
    expect([heard.length, recorded.length]).toEqual([0, 0]);
  });

  test("stop publishes what waits, and refuses what comes later", async () => {
    const { publisher, clock, heard } = await desk();
    const waiting = cast(publisher, "a");
    await clock.advance(0);
    await publisher.stop();
    await clock.advance(0);
    expect(await waiting).toEqual({ kind: "RECORDED" });
    expect(heard).toHaveLength(1);
    expect(await cast(publisher, "b")).toEqual({ kind: "STOPPED" });
  });
});

test("a node whose key is not the one that the set names signs nothing", async () => {
  const { publisher, clock, heard, journaled } = await desk({ key: 1 });
  expect(await cast(publisher, "a")).toEqual({ kind: "NOT_A_TRUSTEE" });
  await clock.advance(10);
  expect([heard.length, journaled.length]).toEqual([0, 0]);
});

test("a vote is signed under the charter of its transaction, and under the one in force when that opens only now", async () => {
  const next = nextOf(cluster).set;
  const { publisher, view, recorded, clock } = await desk({ charters: [cluster.set, next] });
  opened(view, "open");
  for (const txId of ["open", "new"]) void publisher.cast(txIdOf(txId), valueOf(7));
  await clock.advance(100);
  expect(recorded.map(({ vote }) => [vote.txId, vote.charter])).toEqual([
    ["open", cluster.set.fingerprint],
    ["new", next.fingerprint],
  ]);
});

test("a journal is completed by own signatures alone, and its votes are cast again under the same charter alone", async () => {
  const world = await World.open({ running: 1 });
  const { nodeId, signer } = nodeAt(cluster, 0);
  const forged = vote(cluster, 0, "forged", 7);
  for (const one of [
    vote(cluster, 0, "old", 7),
    vote(cluster, 0, "moved", 7),
    { ...forged, proof: { ...forged.proof, signature: new Uint8Array(64) } },
  ])
    world.nodes[0]?.pipeline.offer(one);
  await world.clock.advance(100);
  const page = await world.store.listTransactions({ after: null, limit: 9 });
  expect(page).toHaveLength(3);
  const next = nextOf(cluster).set;
  const { publisher, view, clock, heard, disk } = await desk({ charters: [cluster.set, next] });
  const parts = { store: world.store, sets: () => world.sets, verify: cluster.verify, signer };
  await completeJournal(nodeId, page, { ...parts, journal: disk, logger: memoryLogger() }, {});
  await world.close();
  expect([disk.get(txIdOf("moved"))?.value, disk.hasGaps]).toEqual([7n, true]);
  for (const { txId, status, record } of page)
    view.noteExisting(txId, status, txId === "moved" ? { ...record, epoch: next.epoch } : record);
  publisher.onView(page.map(({ txId }) => txId));
  await clock.advance(10);
  expect(heard).toEqual([["old=7"]]);
});

test("nothing is signed under a closed charter that only a record names", async () => {
  const second = nextOf(cluster);
  const charters = [cluster.set, second.set, nextOf(second).set];
  const { publisher, view, clock, recorded } = await desk({ charters });
  opened(view, "a");
  void cast(publisher, "a");
  await clock.advance(10);
  expect(recorded.map((one) => one.vote.epoch)).toEqual([3]);
});

test("a vote is cast again when a forged one has taken its place, and only then", async () => {
  const { publisher, view, clock, recorded } = await desk();
  const txId = opened(view, "a");
  void cast(publisher, "a");
  await clock.advance(10);
  const own = recorded[0] ?? expect.fail("it has voted");
  const forged = { ...own, proof: { ...own.proof, signature: new Uint8Array(64) } };
  for (const [i, stored] of [own, forged].entries()) {
    const changes = [{ kind: "vote", txId, vote: stored, peerId: own.peerId }] as const;
    publisher.onView(view.apply({ revision: BigInt(i + 1), changes }));
    await clock.advance(10);
    expect(recorded).toHaveLength(i + 1);
  }
});
