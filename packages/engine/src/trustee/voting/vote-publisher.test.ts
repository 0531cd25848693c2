import {
  decodeFrame,
  emptySnapshot,
  LIMITS,
  openFrame,
  unwrap,
  type VerifiedVote,
} from "@quorate/core";
import type { VoteJournal } from "@quorate/core/ports";
import {
  MemoryGossip,
  MemoryNetwork,
  memoryVoteJournal,
  nodeAt,
  onlySet,
  testCluster,
  valueOf,
  vote,
} from "@quorate/testkit";
import { describe, expect, test, vi } from "vitest";
import { recordOf } from "../../shared/evidence/votes-say.ts";
import { TallyView } from "../../shared/tally/tally-view.ts";
import { overriding } from "../../shared/util/port-overrides.ts";
import {
  CLUSTER,
  misSigned,
  names,
  nextOf,
  peek,
  tx,
  unobserved,
  voted,
} from "../../testing/fixtures.ts";
import { Tally } from "../../testing/tally.ts";
import type { CastOutcome } from "../receipts/refusal.ts";
import { MaySign } from "./may-sign.ts";
import { completeJournal } from "./own-votes.ts";
import { ownerOf } from "./rendezvous.ts";
import { VotePublisher } from "./vote-publisher.ts";

const RECORDED = { kind: "RECORDED" } as const;
const VOTED_SEVEN = { kind: "ALREADY_VOTED", value: 7n };

/** A trustee's publisher between a pipeline that answers to order and a peer that listens. */
async function desk({
  frameVotesMax = 256,
  intervalMs = 0,
  /** How late every timer fires. */
  lateMs = 0,
  key = 0,
  journal = {} as Partial<VoteJournal>,
  charters = [CLUSTER.set],
} = {}) {
  const tally = new Tally();
  const { clock, store } = tally;
  const network = new MemoryNetwork({ clock });
  const gossip = new MemoryGossip(nodeAt(CLUSTER, key), network);
  const listener = new MemoryGossip(nodeAt(CLUSTER, 4), network);
  /** Frames, each as its votes. */
  const heard: (readonly string[])[] = [];
  listener.setValidator(({ data }) => {
    const { votes } = unwrap(openFrame(unwrap(decodeFrame(data))));
    if (data.length <= LIMITS.voteFrameBytesMax)
      heard.push(votes.map((s) => `${s.vote.txId}=${s.vote.value}`));
    return "ACCEPT";
  });
  for (const peer of [gossip, listener]) await peer.start();
  const [view, disk, recorded] = [new TallyView(), memoryVoteJournal(), [] as VerifiedVote[]];
  const append = vi.fn(journal.append ?? disk.append.bind(disk));
  const pipeline = { outcome: RECORDED as CastOutcome };
  const { nodeId } = nodeAt(CLUSTER, 0);
  const parts = {
    set: () => charters.at(-1)!,
    sets: () => new Map(charters.map((charter) => [charter.epoch, charter])),
    signer: nodeAt(CLUSTER, key).signer,
    charters: { closedAt: () => null },
    verify: CLUSTER.verify,
    gossip,
    view,
    store,
    clock: overriding(clock, {
      schedule: (ms, callback) => clock.schedule(ms + lateMs, callback),
    }),
    ...unobserved(),
    journal: { ...disk, ...journal, append },
  };
  const maySign = new MaySign(nodeId, {
    ...parts,
    questions: { isRunning: true, has: (name) => name === "asked" },
    isJournalComplete: () => true,
    screen: async () => new Map(),
  });
  const publisher = new VotePublisher(
    { nodeId, windowMs: 4, intervalMs, frameVotesMax },
    {
      ...parts,
      maySign,
      record: async (one) => {
        recorded.push(one);
        const { epoch } = (await tally.snapshot(one.vote.txId)).record ?? one.vote;
        if (epoch !== one.vote.epoch) return { kind: "WRONG_EPOCH" };
        if (pipeline.outcome === RECORDED) await tally.write(one.vote.txId, { newVotes: [one] });
        return pipeline.outcome;
      },
    },
  );
  const offer = (id: string, value = 7) =>
    publisher.cast({ txId: tx(id), value: valueOf(value), origin: "client" });
  /** Votes 7 on these ids at once, and lets time pass. @returns the outcomes, if all have come */
  const cast = async (ids: Iterable<string>, ms = 10) => {
    const outcomes = peek(Promise.all([...ids].map((id) => offer(id))));
    await clock.advance(ms);
    return outcomes.value();
  };
  const sizes = () => heard.map((frame) => frame.length);
  return { tally, view, disk, append, heard, recorded, pipeline, publisher, offer, cast, sizes };
}

/** Shows a transaction in the view that has opened under the first charter. */
function opened(view: TallyView, id: string): void {
  view.noteExisting(tx(id), "COLLECTING", recordOf(emptySnapshot(tx(id)), CLUSTER.set, null, 0));
}

describe("batching", () => {
  test("votes that come together share one signature and one message", async () => {
    const { cast, heard, recorded } = await desk();
    expect(await cast("abc")).toEqual([RECORDED, RECORDED, RECORDED]);
    expect(heard).toEqual([["a=7", "b=7", "c=7"]]);
    expect(new Set(recorded.map((v) => v.proof.signature)).size).toBe(1);
  });

  test("the votes of one owner stand side by side, and each caller gets its own outcome", async () => {
    const { cast, heard, view } = await desk();
    const live = CLUSTER.set.trustees.map(({ nodeId }) => nodeId);
    const rest = { addresses: [], apiUrl: null, version: "", startedAtMs: 0 };
    view.load(CLUSTER.set.trustees.map(({ nodeId, peerId }) => ({ nodeId, peerId, ...rest })));
    const ids = Array.from({ length: 40 }, (_, i) => `tx-${i}`);
    expect(await cast(ids)).toEqual(ids.map(() => RECORDED));
    const owners = heard.flat().map((one) => ownerOf(tx(one.slice(0, -2)), live));
    expect(owners.filter((owner, i) => owner !== owners[i - 1])).toHaveLength(live.length);
  });

  test("a full frame goes at once, the rest after the window", async () => {
    const { cast, tally, sizes } = await desk({ frameVotesMax: 2 });
    await cast("abc", 0);
    expect(sizes()).toEqual([2]);
    await tally.pass(4);
    expect(sizes()).toEqual([2, 1]);
  });

  test("votes that come soon after a frame wait for the clock's next interval together, one that comes late goes at once", async () => {
    const { cast, tally, sizes } = await desk({ intervalMs: 30 });
    await tally.pass(30 - (tally.clock.nowMs() % 30));
    await cast("a", 4);
    await cast("b", 20);
    await cast("c", 5);
    expect(sizes()).toEqual([1]);
    await tally.pass(1);
    expect(sizes()).toEqual([1, 2]);
    await tally.pass(100);
    await cast("d", 4);
    expect(sizes()).toEqual([1, 2, 1]);
  });

  test("dissent against a reached threshold waits for no interval, whichever of the two comes first", async () => {
    const { cast, tally, view, publisher, heard } = await desk({ intervalMs: 400 });
    const reach = (id: string, value: number) => {
      const record = recordOf(emptySnapshot(tx(id)), CLUSTER.set, null, 0);
      view.noteExisting(tx(id), "THRESHOLD_REACHED", { ...record, value: valueOf(value) });
      publisher.onView([tx(id)]);
    };
    await tally.pass(400 - (tally.clock.nowMs() % 400));
    await cast("a");
    reach("b", 7);
    await cast("bc");
    publisher.onView([tx("b")]);
    await tally.pass(1);
    expect(heard).toHaveLength(1);
    reach("c", 8);
    await tally.pass(1);
    reach("d", 8);
    await cast("d", 1);
    expect(heard).toEqual([["a=7"], ["b=7", "c=7"], ["d=7"]]);
  });

  test("each dissent during a write follows it at once, and later votes wait again", async () => {
    const { cast, tally, view, append, heard } = await desk({ intervalMs: 400 });
    append.mockImplementation(() => tally.clock.sleep(20));
    for (const [first, dissent, last] of ["abc", "def"]) {
      await tally.pass(1_200 - (tally.clock.nowMs() % 400));
      const record = recordOf(emptySnapshot(tx(dissent)), CLUSTER.set, null, 0);
      view.noteExisting(tx(dissent), "THRESHOLD_REACHED", { ...record, value: valueOf(8) });
      await cast(first, 10);
      await cast(dissent, 20);
      await cast(last, 100);
      expect(heard.splice(0)).toEqual([[`${first}=7`], [`${dissent}=7`]]);
      await tally.pass(400);
      expect(heard.splice(0)).toEqual([[`${last}=7`]]);
    }
  });

  test("a busy core, whose timers fire late, makes fewer frames", async () => {
    const lateMs = 60;
    const { cast, sizes } = await desk({ intervalMs: 30, lateMs });
    for (const id of names(400)) await cast([id], 10);
    // With its timers merely late it would send one in 90 ms: at least 40.
    expect(sizes().length).toBeLessThan(4_000 / (lateMs + 100));
    expect(Math.max(...sizes())).toBeGreaterThan(20);
  });

  test.each([
    [5, 30_000, 50],
    [6, 30_000, 100],
    [10, 30_000, 400],
    [40, 30_000, 400],
    [10, 1_000, 250],
  ])(
    "%i trustees with a deadline of %i ms publish every %i ms",
    async (trustees, deadlineMs, ms) => {
      const charters = [testCluster({ trustees, threshold: 4, rules: { deadlineMs } }).set];
      expect((await desk({ intervalMs: 50, charters })).publisher.intervalMs).toBe(ms);
    },
  );

  test("a busy core does not hold back sparse votes", async () => {
    const { cast } = await desk({ intervalMs: 50, lateMs: 100 });
    for (const id of names(30)) expect(await cast([id], 200)).toEqual([RECORDED]);
  });

  test("with batching off every vote has a message of its own", async () => {
    const { cast, sizes, recorded } = await desk({ frameVotesMax: 1 });
    await cast("abc");
    expect(sizes()).toEqual([1, 1, 1]);
    expect(recorded.map((v) => v.proof.size)).toEqual([1, 1, 1]);
  });

  test("256 of the longest ids fit one message, so the count alone cuts frames", async () => {
    const { cast, sizes, recorded } = await desk();
    await cast(names(256).map((id) => id.padEnd(LIMITS.txIdCharsMax, "x")));
    expect([sizes(), recorded.length]).toEqual([[256], 256]);
  });
});

describe("one value a transaction", () => {
  test("the same value again gives the same outcome and is signed once; another is refused, under way and after", async () => {
    const { cast, offer, heard, recorded, append } = await desk();
    const twice = cast("aa");
    expect([await offer("a", 8), await twice]).toEqual([VOTED_SEVEN, [RECORDED, RECORDED]]);
    expect([await offer("a", 8), await offer("a")]).toEqual([VOTED_SEVEN, RECORDED]);
    expect([heard, recorded.length, append.mock.calls.flat(2).length]).toEqual([[["a=7"]], 1, 1]);
  });

  test("what is recorded binds, even when this process did not sign it", async () => {
    const { offer, view } = await desk();
    opened(view, "a");
    view.apply({ revision: 1n, changes: [voted(0, "a")] });
    expect([await offer("a"), await offer("a", 8)]).toEqual([RECORDED, VOTED_SEVEN]);
  });

  test("a value that was refused may be tried again, another one may not", async () => {
    const { cast, offer, pipeline } = await desk();
    pipeline.outcome = { kind: "QUEUE_FULL" };
    expect([await cast("a"), await offer("a", 8)]).toEqual([[pipeline.outcome], VOTED_SEVEN]);
    pipeline.outcome = RECORDED;
    expect(await cast("a")).toEqual([RECORDED]);
  });

  test("what the journal remembers binds after a crash, and may be published again", async () => {
    const { cast, offer, heard, disk, tally } = await desk();
    await disk.append([vote(CLUSTER, 0, "a", 7).vote]);
    expect([await offer("a", 8), await cast("a")]).toEqual([VOTED_SEVEN, [RECORDED]]);
    expect(heard).toEqual([["a=7"]]);
    const read = vi.spyOn(tally.store, "read");
    void offer("new");
    expect(read).not.toHaveBeenCalled();
  });

  test("behind a journal with gaps the store is asked, and two values at once are not both signed", async () => {
    const { offer, tally, heard } = await desk({ journal: { hasGaps: true } });
    await tally.vote("a", "7");
    const outcomes = [offer("a", 8), offer("b", 7), offer("b", 8)];
    await tally.pass(10);
    expect(await Promise.all(outcomes)).toEqual([VOTED_SEVEN, RECORDED, VOTED_SEVEN]);
    expect(heard).toEqual([["b=7"]]);
  });

  test("nothing is signed again for a transaction that the view or etcd knows to be archived", async () => {
    const { cast, tally, view, recorded } = await desk();
    tally.watch((set) => void view.apply(set));
    expect(await cast("a")).toEqual([RECORDED]);
    await tally.write("a", { record: recordOf(await tally.snapshot("a"), CLUSTER.set, null, 0) });
    await tally.forgeAbort("a");
    await tally.purge("a");
    await tally.pass(100);
    const read = vi.spyOn(tally.store, "read");
    expect([await cast("a"), read.mock.calls]).toEqual([[{ kind: "ARCHIVED" }], []]);
    await tally.purge("a", "all");
    // Out of view: only etcd knows.
    vi.spyOn(view, "isArchived").mockReturnValue(false);
    expect([await cast("a"), recorded.length]).toEqual([[{ kind: "ARCHIVED" }], 1]);
  });
});

describe("persist, then emit", () => {
  test("nothing is published or recorded before the journal has it, and what comes meanwhile shares its next write", async () => {
    const { cast, tally, sizes, recorded, append } = await desk();
    append.mockImplementation(() => tally.clock.sleep(1_000));
    for (const id of "abcd") expect(await cast(id)).toBeNull();
    await tally.pass(900);
    expect([sizes(), recorded]).toEqual([[], []]);
    await tally.pass(100);
    expect([sizes(), recorded.length]).toEqual([[1], 1]);
    expect(append.mock.calls.map(([entries]) => entries.length)).toEqual([1, 3]);
    expect([await cast("d", 1_000), sizes()]).toEqual([[RECORDED], [1, 3]]);
  });

  test("without a journal nothing is signed", async () => {
    const { cast, heard, recorded, append } = await desk();
    append.mockRejectedValue(new Error("no space"));
    expect([await cast("a"), heard, recorded]).toEqual([[{ kind: "JOURNAL_FAILED" }], [], []]);
  });

  test("a stopped publisher repeats no vote from the journal", async () => {
    const { publisher, view, disk, tally, heard } = await desk();
    await disk.append([vote(CLUSTER, 0, "a", 7).vote]);
    opened(view, "a");
    await publisher.stop();
    publisher.onView([tx("a")]);
    await tally.pass(10);
    expect(heard).toEqual([]);
  });

  test("stop publishes what waits, and refuses what comes later", async () => {
    const { publisher, offer, cast, tally, sizes } = await desk();
    const waiting = offer("a");
    await tally.pass(0);
    await publisher.stop();
    expect(await cast("b", 0)).toEqual([{ kind: "STOPPED" }]);
    expect([await waiting, sizes()]).toEqual([RECORDED, [1]]);
  });
});

test("a node whose key is not the one that the set names signs nothing", async () => {
  const { cast, heard, append } = await desk({ key: 1 });
  expect([await cast("a"), heard, append.mock.calls]).toEqual([
    [{ kind: "NOT_A_TRUSTEE" }],
    [],
    [],
  ]);
});

const second = nextOf(CLUSTER);

test.for([
  ["its transaction's charter, or the one in force if that opens only now", [second], [1, 2]],
  ["no closed charter that only a record names", [second, nextOf(second)], [3, 3]],
] as const)("a vote is signed under %s", async ([, later, epochs]) => {
  const charters = [CLUSTER, ...later].map(({ set }) => set);
  const { cast, view, recorded } = await desk({ charters });
  opened(view, "open");
  await cast(["open", "new"], 100);
  const under = ["open", "new"].map(
    (id) => recorded.find((one) => one.vote.txId === id)?.vote.charter,
  );
  expect(under).toEqual(epochs.map((epoch) => charters[epoch - 1]?.fingerprint));
});

test.for([1, 2])(
  "a late vote on an id that only the store has is recorded, %i charters later",
  async (later) => {
    const charters = [CLUSTER, second, nextOf(second)].slice(0, 1 + later).map(({ set }) => set);
    const { cast, tally } = await desk({ charters });
    await tally.vote("late", ".7777");
    expect(await cast(["late"], 100)).toEqual([RECORDED]);
    const { votes } = await tally.snapshot("late");
    expect(votes.get(nodeAt(CLUSTER, 0).nodeId).vote).toMatchObject({ epoch: 1, value: 7n });
  },
);

test("a journal is completed by own signatures alone, and its votes are cast again under the same charter alone", async () => {
  const { publisher, view, tally, heard, disk } = await desk({
    charters: [CLUSTER.set, second.set],
  });
  const etcd = new Tally();
  for (const id of ["old", "moved", "forged"]) await etcd.vote(id, "7");
  await etcd.write("forged", { newVotes: [misSigned(vote(CLUSTER, 0, "forged", 7))] });
  const page = await etcd.list();
  const { nodeId, signer } = nodeAt(CLUSTER, 0);
  const parts = { store: etcd.store, sets: () => onlySet(CLUSTER.set), verify: CLUSTER.verify };
  await completeJournal(nodeId, page, { ...parts, signer, journal: disk, ...unobserved() }, {});
  expect([disk.get(tx("moved"))?.value, disk.hasGaps]).toEqual([7n, true]);
  const { epoch } = second.set;
  for (const { txId, status, record } of page)
    view.noteExisting(txId, status, txId === "moved" ? { ...record, epoch } : record);
  publisher.onView(page.map(({ txId }) => txId));
  await tally.pass(10);
  expect(heard).toEqual([["old=7"]]);
});

test("a vote is cast again when a forged one has taken its place, and only then", async () => {
  const { publisher, view, cast, tally, recorded } = await desk();
  opened(view, "a");
  await cast("a");
  const own = recorded[0] ?? expect.fail("it has voted");
  for (const [i, stored] of [own, misSigned(own)].entries()) {
    const changes = [{ kind: "vote", txId: tx("a"), vote: stored, peerId: own.peerId }] as const;
    publisher.onView(view.apply({ revision: BigInt(i + 1), changes }));
    await tally.pass(10);
    expect(recorded).toHaveLength(i + 1);
  }
});

test("a journal's vote is cast again each time that its id is open, and not once it has ended", async () => {
  const { publisher, view, disk, tally, pipeline, recorded } = await desk();
  const record = recordOf(emptySnapshot(tx("a")), CLUSTER.set, null, 0);
  await disk.append([vote(CLUSTER, 0, "a", 7).vote]);
  pipeline.outcome = { kind: "QUEUE_FULL" };
  view.noteExisting(tx("a"), "COLLECTING", record);
  const status = vi.spyOn(view, "status");
  for (const [shown, casts] of [
    ["COLLECTING", 1],
    ["COLLECTING", 2],
    ["ABORTED_BYZANTINE", 2],
  ] as const) {
    status.mockReturnValue(shown);
    publisher.onView([tx("a")]);
    await tally.pass(10);
    expect(recorded).toHaveLength(casts);
  }
});

test("a vote that is refused for its epoch is not signed again under the same charter", async () => {
  const { cast, pipeline, recorded } = await desk();
  pipeline.outcome = { kind: "WRONG_EPOCH" };
  for (const times of [1, 2])
    expect([await cast("a", 100), recorded.length]).toEqual([[pipeline.outcome], times]);
});

test("a question's vote is not cast again from the journal, since the values may have changed", async () => {
  const { publisher, view, disk, tally, recorded } = await desk();
  for (const id of ["asked:1", "other:1"]) {
    await disk.append([vote(CLUSTER, 0, id, 7).vote]);
    view.noteExisting(tx(id), "COLLECTING", recordOf(emptySnapshot(tx(id)), CLUSTER.set, null, 0));
    publisher.onView([tx(id)]);
  }
  await tally.pass(10);
  expect(recorded.map((one) => one.vote.txId)).toEqual(["other:1"]);
});
