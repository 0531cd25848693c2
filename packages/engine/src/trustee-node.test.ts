// @module-tag sweeps

import { batchIdOf, encodeFrame, LIMITS, makeCharter, unwrap } from "@quorate/core";
import { noTracer, type Tracer } from "@quorate/core/ports";
import { createMemoryLedgerStore } from "@quorate/ledger";
import {
  MemoryGossip,
  memoryAccusationJournal,
  memoryFeedFile,
  memoryLogger,
  memoryLostFile,
  memoryMetrics,
  memoryOutcomeJournal,
  memoryQuestionStore,
  memoryReviewFile,
  memorySpentIndex,
  memoryVoteJournal,
  minorityOffence,
  nodeAt,
  signedCharter,
  signedFrame,
  memoryStaleMark,
} from "@quorate/testkit";
import { etcdMode, SimCluster } from "@quorate/testkit/cluster";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { CLUSTER, names, nextOf, peek, SEVEN, tx } from "./testing/fixtures.ts";
import { Tally } from "./testing/tally.ts";
import { Announcer } from "./trustee/voting/announcer.ts";

function stage(tracer?: Tracer, { cluster = CLUSTER, openOldIds, morePorts } = {}) {
  const tally = new Tally(cluster);
  const { clock } = tally;
  const etcd = { isAway: false, delayMs: undefined as number | undefined };
  const store = tally.client(() => ({ failBefore: etcd.isAway, delayMs: etcd.delayMs }));
  const simulated = new SimCluster({
    mode: etcdMode,
    keys: cluster,
    clock,
    chain: { finalizedDepth: 1 },
  });
  const { chain, gossipNetwork: network } = simulated;
  const gossip = new MemoryGossip(nodeAt(CLUSTER, 0), network);
  const { calls: banned } = vi.spyOn(gossip, "ban").mock;
  const { calls: authors } = vi.spyOn(gossip, "setAuthors").mock;
  /** Whom the gossip had been told of when its port opened. */
  const told: unknown[] = [];
  const open = gossip.start.bind(gossip);
  gossip.start = () => {
    told.push(
      banned.flat(),
      authors.map(([peers]) => peers.length),
    );
    return open();
  };
  const [journal, metrics] = [memoryVoteJournal(), memoryMetrics()];
  const { spent, ledger, ...more } = morePorts?.(store) ?? {};
  const { node } = simulated.assemble(
    nodeAt(CLUSTER, 0),
    { store, spent, ledger },
    { gossip, journal, metrics, tracer, openOldIds, ...more },
  );
  onTestFinished(async () => {
    await Promise.all([node.stop({ signal: AbortSignal.abort() }), tally.pass(20_000)]);
  });
  return { tally, node, store, chain, network, gossip, etcd, told, banned, journal, metrics };
}

test("who is banned is disconnected, and who may speak is known, before the port opens", async () => {
  const { node, store, told } = stage();
  await store.recordViolation(minorityOffence(CLUSTER, 1));
  await node.start();
  expect(told).toEqual([[nodeAt(CLUSTER, 1).peerId], [5]]);
});

test("a trustee that sends malformed pre-votes is named by an advisory check and a metric", async () => {
  const { tally, node, network, gossip, metrics } = stage();
  await node.start();
  const faulty = nodeAt(CLUSTER, 1);
  const reports = () => [
    node.checks().find(({ name }) => name === "pre-votes"),
    metrics.value("trustee_pre_votes_faulty", { node: faulty.nodeId }),
  ];
  expect(reports()).toEqual([undefined, 0]);
  const peer = new MemoryGossip(faulty, network);
  await peer.start();
  peer.preVoteLink.send(gossip.localPeerId, Uint8Array.of(1));
  await tally.pass(5_100);
  const detail = `${faulty.nodeId} has sent a malformed message (it is cut short)`;
  expect(reports()).toMatchObject([
    { ok: false, advisory: true, alert: "PreVotesFaulty", detail },
    1,
  ]);
});

test("a forged ban that is there at the start disconnects nobody, and holds up no vote", async () => {
  const { tally, node, store, told, banned } = stage();
  const { violation, ban } = minorityOffence(CLUSTER, 0);
  const { evidence } = minorityOffence(CLUSTER, 1).ban;
  await store.recordViolation({ violation, ban: { ...ban, evidence } });
  await node.start();
  expect([told, banned, node.view.bans.size]).toEqual([[[], [5]], [], 0]);
  const cast = peek(node.cast(tx("tx"), SEVEN));
  await tally.pass(100);
  expect(cast.value()).toMatchObject({ kind: "RECORDED" });
});

test("a node that falls behind a compaction learns the bans, ids and batches that it missed", async () => {
  const { tally, node, store, etcd, banned } = stage();
  await node.start();
  const onGap = vi.fn();
  node.subscribeToGaps(onGap);
  await tally.vote("decided", "77...");
  await tally.pass(100);
  etcd.delayMs = 1_000;
  await tally.vote("open", ".7...");
  await tally.vote("open", "..7..");
  await tally.vote("decided", "..77.");
  await tally.claim("decided");
  const items = [{ txId: tx("decided"), value: SEVEN }];
  await tally.store.ask({ kind: "results", charter: CLUSTER.set.fingerprint, items });
  await tally.store.recordViolation(minorityOffence(CLUSTER, 4));
  tally.shared.publish([]);
  tally.shared.compact(tally.shared.revision);
  etcd.delayMs = undefined;
  await tally.pass(3_000);
  expect(onGap).toHaveBeenCalledOnce();
  expect(banned.flat()).toEqual([nodeAt(CLUSTER, 4).peerId]);
  expect(node.view.votes(tx("open")).size).toBe(2);
  expect(node.view.status(tx("decided"))).not.toBe("COLLECTING");
  expect((await store.asked())[0]?.signatures.size).toBe(1);
  // The watch has continued, and the deadline of the id that opened meanwhile is running.
  await tally.pass(CLUSTER.set.rules.deadlineMs + 5_000);
  expect(node.view.status(tx("open"))).toBe("ABORTED_BYZANTINE");
});

test("a node requests a missed abort's certificate at its start, and each time a client asks", async () => {
  const { tally, node, store } = stage();
  const requestAborts = vi.spyOn(store, "requestAborts");
  const requestedWithin = async (ms: number) => {
    requestAborts.mockClear();
    await tally.pass(ms);
    return requestAborts.mock.calls.flatMap(([, txIds]) => txIds);
  };
  await tally.vote("missed", ".0123");
  await node.start();
  expect(await requestedWithin(5_000)).toContain("missed");
  for (let times = 0; times < 2; times++) {
    // The tally lacks this id, so only the client makes the node ask for it.
    node.requestAbortCertificate(tx("archived"));
    expect(await requestedWithin(30_000)).toContain("archived");
    expect(await requestedWithin(5_000)).not.toContain("archived");
  }
});

/** Makes the node's watch lag while `write` runs, and compacts what it has missed. */
async function missRevisions({ tally, etcd }, write: () => unknown): Promise<void> {
  etcd.delayMs = 1_000;
  tally.shared.publish([]);
  await write();
  tally.shared.publish([]);
  tally.shared.compact(tally.shared.revision);
  etcd.delayMs = undefined;
  await tally.pass(3_000);
}

test("behind a compaction a node finds that a result it had followed was removed from etcd", async () => {
  const morePorts = (store) => ({ spent: { index: memorySpentIndex(), mark: store } });
  const staged = stage(undefined, { morePorts });
  const { tally, node, chain } = staged;
  for (const _ of [1, 2, 3]) chain.mine();
  await node.start();
  await tally.pass(15_000);
  await tally.confirm("old");
  chain.plant(tx("old"), SEVEN);
  for (const _ of [1, 2, 3]) chain.mine();
  await tally.pass(15_000);
  await missRevisions(staged, async () => {
    await tally.purge("old", "all");
    await tally.store.moveRetiredThrough(null, (await chain.head()).number - 1n);
    await tally.store.retire([tx("old")]);
  });
  await tally.pass(15_000);
  expect(await node.results.lookUpRetired(tx("old"), {})).toBe(SEVEN);
});

test("behind a compaction a node answers the request of the ledger's writer that it missed", async () => {
  let request: string | null = null;
  const reply = vi.fn(async () => {});
  const exchange = { readRequest: async () => request, reply };
  const ledger = { files: createMemoryLedgerStore(), sources: [], exchange };
  const staged = stage(undefined, { morePorts: () => ({ ledger }) });
  await staged.node.start();
  await staged.tally.pass(100);
  await missRevisions(staged, () => {
    const nothing = { checkpoint: null, certified: null, anchor: false, gap: 0 };
    request = JSON.stringify({ ...nothing, rollCall: "challenge" });
    staged.tally.shared.publish([{ kind: "ledger", nodeId: null, text: request }]);
  });
  expect(reply).toHaveBeenCalledOnce();
});

test("after a rollback a node distrusts its index, and raises no alarm for lost decisions", async () => {
  const index = memorySpentIndex();
  const progress = { floor: 0n, throughBlock: null, lineage: null, lossEpoch: 0, lapsedEpoch: 0 };
  const file = {
    open: () => {},
    progress: () => progress,
    save: (next) => void Object.assign(progress, next),
    holes: () => [],
    cursor: () => ({ trail: [], rewinds: [] }),
    setCursor: () => {},
    list: () => [],
    summary: () => ({ count: 0, lastBlock: 0n }),
    close: () => {},
  };
  const morePorts = (store) => ({ spent: { index, mark: store }, reviewFile: file });
  const { tally, node, store, chain } = stage(undefined, { morePorts });
  for (const _ of [1, 2, 3]) chain.mine();
  await node.start();
  await tally.pass(15_000);
  expect(progress.lossEpoch).toBe(0);
  const add = vi.spyOn(index, "add");
  await store.writeBeacon(tally.clock.nowMs());
  await tally.pass(15_000);
  expect(progress.lossEpoch).toBe(1);
  expect(add).toHaveBeenCalledWith([], expect.objectContaining({ currentAtMs: 0 }));
  expect(node.checks()).toContainEqual(expect.objectContaining({ name: "rollback", ok: false }));
});

describe("after a migration", () => {
  const precharter = { oldIdsSha256: `0x${"ab".repeat(32)}`, banned: [] };
  const cluster = { ...CLUSTER, set: unwrap(makeCharter({ ...CLUSTER.set, precharter })) };
  const openOldIds = async () => new Set(["old"]);

  test("a node does not start without the list of old ids", async () => {
    await expect(stage(undefined, { cluster }).node.start()).rejects.toThrow(/list of old ids/);
  });

  test("it casts no vote on an old id, although its store is empty", async () => {
    const { tally, node } = stage(undefined, { cluster, openOldIds });
    await node.start();
    const casts = ["old", "new"].map((id) => peek(node.cast(tx(id), SEVEN)));
    await tally.pass(100);
    expect(casts.map((cast) => cast.value().kind)).toEqual(["ARCHIVED", "RECORDED"]);
  });

  test("it takes no question under an old id", async () => {
    const { node } = stage(undefined, { cluster, openOldIds });
    await node.start();
    const answers = await node.questions.ask(
      ["old", "new"].map((name) => ({ name, value: SEVEN })),
    );
    expect(answers).toMatchObject([{ kind: "NAME_USED" }, { kind: "ASKED" }]);
  });

  test("it cosigns no old id that the others have decided", async () => {
    const { tally, node } = stage(undefined, { cluster, openOldIds });
    await node.start();
    const signersOf = async (txId: string) => {
      await tally.decide(txId);
      const items = [{ txId, value: SEVEN }];
      const batch = { kind: "results", charter: cluster.set.fingerprint, items };
      await tally.store.ask(batch);
      await tally.pass(2_000);
      const batchId = batchIdOf(batch, cluster.set.clusterId);
      return (await tally.store.asked()).find(({ id }) => id === batchId).signatures.size;
    };
    expect([await signersOf("old"), await signersOf("new")]).toEqual([0, 1]);
  });
});

test("a change of trustees while a node starts is not missed", async () => {
  const { tally, node, store, chain } = stage();
  const { set } = nextOf(CLUSTER, { trustees: CLUSTER.set.trustees.slice(0, 4), threshold: 3 });
  vi.spyOn(store, "readBans").mockImplementationOnce(async () => {
    await tally.putCharter(signedCharter(CLUSTER, set, chain.domain));
    chain.putInForce(set);
    chain.mine(2);
    return tally.store.readBans();
  });
  await node.start();
  await tally.pass(100);
  expect(node.set.epoch).toBe(2);
});

test("an idle node is not ready while its store is away, and ready again when it is back", async () => {
  const { tally, node, etcd } = stage();
  await node.start();
  for (const [isAway, ms, check] of [
    [false, 10_000, { ok: true }],
    [true, 5_000, { ok: false, detail: expect.stringContaining("not answered") }],
    [false, 2_000, { ok: true }],
  ] as const) {
    etcd.isAway = isAway;
    await tally.pass(ms);
    expect(node.checks().find(({ name }) => name === "etcd")).toMatchObject(check);
  }
});

test("a stopped node says so, and does not ask its closed files", async () => {
  const { tally, node } = stage();
  await node.start();
  await Promise.all([node.stop(), tally.pass(20_000)]);
  expect(node.checks()).toMatchObject([{ name: "started", ok: false, detail: "stopping" }]);
});

test("until its charters have loaded, a node says that it is starting, and can be stopped", async () => {
  const { node, etcd, journal } = stage();
  const close = vi.spyOn(journal, "close");
  etcd.isAway = true;
  await expect(node.start()).rejects.toThrow("failed by order");
  expect(node.checks()).toMatchObject([{ name: "started", ok: false, detail: "still starting" }]);
  expect(() => node.cast(tx("tx"), SEVEN)).toThrow("the node has not started");
  await node.stop();
  expect(close).toHaveBeenCalledOnce();
});

test("a start that fails twice after the assembly reuses the parts, under the newest charter", async () => {
  const { tally, node, store, chain } = stage();
  const listOpen = vi.spyOn(store, "listOpen").mockRejectedValue(new Error("etcd is away"));
  await expect(node.start()).rejects.toThrow("etcd is away");
  const { view } = node;
  await expect(node.start()).rejects.toThrow("etcd is away");
  listOpen.mockRestore();
  const { set } = nextOf(CLUSTER, { trustees: CLUSTER.set.trustees.slice(0, 4), threshold: 3 });
  await tally.putCharter(signedCharter(CLUSTER, set, chain.domain));
  chain.putInForce(set);
  chain.mine(2);
  await node.start();
  const cast = peek(node.cast(tx("tx"), SEVEN));
  await tally.pass(100);
  expect([node.view === view, node.set.epoch]).toEqual([true, 2]);
  expect(cast.value()).toEqual({ kind: "RECORDED" });
});

describe("a node's stop", () => {
  /** Each port, and the method that ends its use. */
  const ENDINGS = {
    gossip: "stop",
    accusations: "close",
    questionStore: "close",
    journal: "close",
    index: "close",
    reviewFile: "close",
    feedFile: "close",
    lostFile: "close",
    bans: "close",
    outcomes: "close",
    chain: "stop",
    store: "stop",
  };

  async function stopWith(failing: readonly string[]) {
    const index = memorySpentIndex();
    const files = {
      accusations: memoryAccusationJournal(),
      questionStore: memoryQuestionStore(),
      reviewFile: memoryReviewFile(),
      feedFile: memoryFeedFile(),
      lostFile: memoryLostFile(),
      bans: memoryAccusationJournal(),
      outcomes: memoryOutcomeJournal(),
    };
    const logger = memoryLogger();
    const morePorts = (store) => ({ ...files, logger, spent: { index, mark: store } });
    const staged = stage(undefined, { morePorts });
    const ports = { ...staged, ...files, index };
    await staged.node.start();
    await staged.tally.pass(100);
    const ended = new Set<string>();
    for (const [name, method] of Object.entries(ENDINGS))
      vi.spyOn(ports[name], method).mockImplementationOnce(() => {
        ended.add(name);
        if (failing.includes(name)) throw new Error(`${name} fails`);
      });
    const stopped = staged.node.stop().catch((error) => error);
    await staged.tally.pass(20_000);
    const logged = logger.records.flatMap(({ fields }) => fields.error?.message ?? []);
    return { ended, logged, error: await stopped };
  }

  test.each(Object.keys(ENDINGS))("closes every part, although %s fails", async (name) => {
    const { ended, error } = await stopWith([name]);
    expect(ended).toEqual(new Set(Object.keys(ENDINGS)));
    expect(error.message).toBe(`${name} fails`);
  });

  test("logs each of several failures, and rejects", async () => {
    const { ended, logged, error } = await stopWith(["journal", "chain"]);
    expect(ended).toEqual(new Set(Object.keys(ENDINGS)));
    expect(logged).toEqual(["journal fails", "chain fails"]);
    expect(error).toBeInstanceOf(SuppressedError);
  });
});

test("a node forgets the votes on old ids that the contract holds, and reads them again at need", async () => {
  const { tally, node, chain } = stage();
  await node.start();
  const confirm = async (ids: readonly string[]): Promise<void> => {
    for (const id of ids) {
      await tally.confirm(id);
      chain.plant(tx(id), SEVEN);
    }
    chain.mine(2);
    await tally.pass(2 * CLUSTER.set.rules.deadlineMs);
  };
  await confirm(["old"]);
  await tally.confirm("by-etcd-alone");
  await confirm(names(LIMITS.finishedTransactionsMin));
  const isKept = (id: string): boolean => node.view.votes(tx(id)).size > 0;
  expect(["old", "by-etcd-alone", "tx-0"].map(isKept)).toEqual([false, true, true]);
  const cast = peek(node.cast(tx("old"), SEVEN));
  await tally.pass(100);
  expect([cast.value()?.kind, node.view.status(tx("old"))]).toEqual(["RECORDED", "CONFIRMED"]);
});

test.each([true, false])("a vote has spans only where tracing is on: %s", async (enabled) => {
  const start = vi.fn<Tracer["start"]>((...span) => noTracer.start(...span));
  const { tally, node } = stage({ enabled, samples: () => true, start });
  await node.start();
  void node.cast(tx("tx"), SEVEN);
  await tally.pass(100);
  expect(start.mock.calls.length > 0).toBe(enabled);
});

describe("overload", () => {
  const LEAST = LIMITS.intakeVotesMin.calm;

  async function begin() {
    const parts = stage();
    await parts.node.start();
    /** How many of these votes the node takes. No time passes. */
    const taken = async (ids: readonly string[]): Promise<number> => {
      const outcomes = ids.map((id) => peek(parts.node.cast(tx(id), SEVEN)));
      await parts.tally.pass(0);
      return outcomes.filter((one) => one.value()?.kind !== "OVERLOADED").length;
    };
    const load = () => parts.node.checks().find(({ name }) => name === "load");
    return { ...parts, taken, load };
  }

  test("a node whose votes waited for seconds takes fewer for a while", async () => {
    const { tally, etcd, taken } = await begin();
    const ids = (round: string) => names(LEAST).map((id) => `${round}-${id}`);
    etcd.isAway = true;
    await taken(names(20));
    await tally.pass(10_000);
    etcd.isAway = false;
    await tally.pass(3_000);
    expect(await taken(ids("slow"))).toBe(LIMITS.intakeVotesMin.slow);
    await tally.pass(20_000);
    expect(await taken(ids("again"))).toBe(LEAST);
  });

  test("a stall of five seconds does not lower the limit", async () => {
    const { tally, etcd, taken } = await begin();
    etcd.isAway = true;
    await taken(["first"]);
    await tally.pass(5_000);
    etcd.isAway = false;
    await tally.pass(2_000);
    expect([await tally.status("first"), await taken(names(LEAST))]).toEqual(["COLLECTING", LEAST]);
  });

  test("a node refuses what it can't record, says so, and never casts a refused vote", async () => {
    const { tally, etcd, journal, metrics, taken, load } = await begin();
    etcd.isAway = true;
    expect([await taken(names(LEAST)), load()?.ok]).toEqual([LEAST, true]);
    await tally.pass(10_000);
    expect(await taken(["by-the-least-rate", "refused"])).toBe(1);
    expect(load()).toMatchObject({ ok: false, advisory: true });
    expect(metrics.value("votes_refused_overload_total")).toBe(1);
    etcd.isAway = false;
    await tally.pass(5_000);
    expect([await tally.status("tx-0"), load()?.ok]).toEqual(["COLLECTING", true]);
    await tally.vote("refused", ".77");
    await tally.pass(5_000);
    const { votes } = await tally.snapshot("refused");
    expect([votes.size, journal.get(tx("refused"))]).toEqual([2, undefined]);
  });

  test("a full node takes a vote on an open id, one that it has signed, and a repetition", async () => {
    const { tally, etcd, journal, taken } = await begin();
    await tally.vote("open", ".7");
    await journal.append([{ txId: tx("signed"), value: SEVEN, epoch: CLUSTER.set.epoch }]);
    await tally.pass(100);
    etcd.isAway = true;
    expect(await taken([...names(LEAST + 1), "tx-0"])).toBe(LEAST + 1);
    expect(await taken(["open", "signed"])).toBe(2);
  });

  test("a parked vote is signed only when there is room", async () => {
    const { tally, node, etcd, journal, metrics, taken, load } = await begin();
    await taken(names(LEAST));
    const ids = names(100, "parked").map(tx);
    for (const txId of ids) expect(node.parking.park(txId, SEVEN, true)).toBe(1);
    const signed = () => ids.filter((txId) => journal.get(txId) !== undefined);
    etcd.isAway = true;
    await tally.pass(5_050);
    expect([signed(), metrics.value("parked_votes")]).toEqual([
      ids.slice(0, 10),
      expect.closeTo(90, -1),
    ]);
    expect(load()?.detail).toContain("has parked 90 votes");
    etcd.isAway = false;
    await tally.pass(5_000);
    expect([signed(), await tally.status("parked-99")]).toEqual([ids, "COLLECTING"]);
  });

  test("a parked vote is cast at once when another trustee's vote comes by gossip", async () => {
    const { tally, node, network, etcd, journal, taken } = await begin();
    const peer = new MemoryGossip(nodeAt(CLUSTER, 1), network);
    await peer.start();
    // The tally shows nothing of that vote.
    etcd.isAway = true;
    await taken(names(LEAST));
    const ids = ["older", "opened"].map(tx);
    for (const txId of ids) node.parking.park(txId, SEVEN, true);
    const vote = { txId: "opened", value: 7, issuedAtMs: tally.clock.nowMs() };
    await peer.publish(encodeFrame(signedFrame(CLUSTER, 1, [vote])));
    await tally.pass(100);
    expect(ids.map((txId) => journal.get(txId)?.value)).toEqual([undefined, SEVEN]);
  });

  test.each([
    ["etcd lists none", async () => [], true],
    ["etcd lists one", async () => [{}], false],
  ])("unsigned results leave room only without a submitter: %s", async (_, list, hasRoom) => {
    const { unsignedWindow } = LIMITS;
    onTestFinished(() => void Object.assign(LIMITS, { unsignedWindow }));
    Object.assign(LIMITS, { unsignedWindow: { ...unsignedWindow, min: 2, max: 2 } });
    const { tally, node, store } = await begin();
    store.readSubmitters = list;
    for (const id of names(2)) await tally.vote(id, ".7777");
    await tally.pass(CLUSTER.set.rules.settleMs + 2_000);
    expect(node.intake.hasRoom(1, true)).toBe(false);
    node.parking.park(tx("waits"), SEVEN, true);
    await tally.pass(300);
    // The least rate would cast it only after 500 ms.
    expect(await tally.status("waits")).toBe(hasRoom ? "COLLECTING" : null);
  });

  test("votes on open ids take the place of new ones", async () => {
    const { tally, taken } = await begin();
    await tally.vote("open", ".7");
    await tally.pass(100);
    expect(await taken(["open", ...names(LEAST)])).toBe(LEAST);
  });
});

describe("ids from before the start", () => {
  /** Holds the sweep back, as a store with a million ids would. @returns what lets it go on */
  function holdSweep(store) {
    const held = vi.spyOn(store, "listStored").mockRejectedValue(new Error("not yet"));
    return () => held.mockRestore();
  }

  test("a node starts on the index alone, and signs no second value though its journal is lost", async () => {
    const { tally, node, store, journal } = stage();
    await tally.vote("open", ".7");
    await tally.vote("old", "....7");
    await tally.confirm("old");
    const resume = holdSweep(store);
    await Promise.all([node.start(), tally.pass(200)]);
    expect([node.view.recent(), journal.get(tx("old"))]).toEqual([["open"], undefined]);
    const cast = peek(node.cast(tx("old"), 8n));
    await tally.pass(100);
    expect(cast.value()).toEqual({ kind: "ALREADY_VOTED", value: 7n });
    resume();
    await tally.pass(6_000);
    expect([journal.get(tx("old"))?.value, journal.hasGaps]).toEqual([7n, true]);
  });

  test.each([
    ["is no sign of a lost journal", [], false],
    ["hides no vote that the journal lacks", ["old"], true],
  ])("a vote that is cast while the sweep reads %s", async (_, lost, hasGaps) => {
    const { tally, node, store, journal } = stage();
    await tally.vote("open", ".7");
    const resume = holdSweep(store);
    await Promise.all([node.start(), tally.pass(200)]);
    for (const id of lost) await tally.vote(id, "7");
    const readVotesOf = store.readVotesOf.bind(store);
    const slow = vi.spyOn(store, "readVotesOf").mockImplementationOnce(async (...call) => {
      await node.cast(tx("open"), SEVEN);
      return readVotesOf(...call);
    });
    resume();
    await tally.pass(6_000);
    expect(slow.mock.calls[0][1]).toContain("open");
    expect([journal.get(tx("open"))?.value, journal.hasGaps]).toEqual([SEVEN, hasGaps]);
  });

  const markedStage = () => {
    const parts = stage();
    const stale = () => parts.node.checks().filter(({ name }) => name === "stale journal");
    return { ...parts, stale };
  };
  const FORGOTTEN = {
    ok: false,
    detail: "this key has voted on old, which its vote journal lacks",
  };

  test.each([
    ["a whole journal proves stale files", false, [FORGOTTEN]],
    ["a lost journal proves nothing", true, []],
  ])("an own vote that is missing from %s", async (_, isLost, checks) => {
    const { tally, node, journal, stale } = markedStage();
    if (isLost) journal.noteGaps();
    await tally.vote("old", "7");
    await Promise.all([node.start(), tally.pass(6_000)]);
    expect(stale()).toMatchObject(checks);
  });

  test.each([
    ["after the gap proves stale files", 0, [FORGOTTEN]],
    ["before the gap proves nothing", Number.MAX_SAFE_INTEGER, []],
  ])("a journal has had a gap, and a missing vote from %s", async (_, sinceMs, checks) => {
    const { tally, node, journal, stale } = markedStage();
    journal.setWholeSince(sinceMs);
    journal.noteGaps();
    await tally.vote("old", "7");
    await Promise.all([node.start(), tally.pass(6_000)]);
    expect(stale()).toMatchObject(checks);
    expect(journal.wholeSinceMs()).toBeGreaterThan(0);
  });

  test.each([
    ["has voted", "7", [FORGOTTEN]],
    ["has signed nothing", ".7", []],
  ])("a node checks its journal after a clone that %s", async (_, ballot, checks) => {
    const { tally, node, store, stale } = markedStage();
    await Promise.all([node.start(), tally.pass(6_000)]);
    await tally.vote("old", ballot);
    await tally.pass(1_000);
    expect(stale()).toEqual([]);
    const { nodeId, peerId, signer } = nodeAt(CLUSTER, 0);
    const self = { nodeId, peerId, apiUrl: null, version: "0", startedAtMs: tally.clock.nowMs() };
    const clone = new Announcer(
      { clusterId: CLUSTER.set.clusterId, presenceTtlSeconds: 10, ...self },
      { store, signer, verify: CLUSTER.verify, clock: tally.clock, staleMark: memoryStaleMark() },
    );
    const over = new AbortController();
    const ended = clone.run(["clone"], over).catch(() => {});
    await tally.pass(100);
    over.abort();
    await Promise.all([ended, tally.pass(6_000)]);
    expect(stale()).toMatchObject(checks);
    expect(node.checks()).toContainEqual(
      expect.objectContaining({
        name: "second process",
        detail: expect.stringContaining("at clone"),
      }),
    );
  });

  test("a vote needs a read of its id until the sweep has ended, and none afterwards", async () => {
    const { tally, node, store, journal } = stage();
    const resume = holdSweep(store);
    await Promise.all([node.start(), tally.pass(200)]);
    vi.spyOn(store, "read").mockRejectedValue(new Error("no answer"));
    await expect(node.cast(tx("new"), SEVEN)).rejects.toThrow("no answer");
    expect(journal.get(tx("new"))).toBeUndefined();
    resume();
    await tally.pass(6_000);
    const cast = peek(node.cast(tx("new"), SEVEN));
    await tally.pass(100);
    expect(cast.value()).toMatchObject({ kind: "RECORDED" });
  });

  test.for([
    ["waits for an open id behind a backlog", 100, "COLLECTING"],
    ["waits no longer than 10 s for it", 4_000, null],
  ])("a start %s", async ([, pageMs, known]) => {
    const { tally, node, store } = stage();
    await tally.vote("open", ".7");
    const {
      transactions: [open],
    } = await store.listOpen({ after: null, limit: 1 });
    const backlog = (limit) => names(limit).map((txId) => ({ ...open, txId, status: "SUBMITTED" }));
    vi.spyOn(store, "listOpen").mockImplementation(async ({ after, limit }) => {
      await tally.clock.sleep(pageMs);
      const isLast = after === "xxx";
      const transactions = isLast ? [open] : backlog(limit);
      return { transactions, orphans: [], next: isLast ? null : `${after ?? ""}x` };
    });
    const atStart = node.start().then(() => node.view.status(tx("open")));
    await tally.pass(7 * pageMs);
    expect(await atStart).toBe(known);
    expect(node.view.status(tx("open"))).toBe("COLLECTING");
  });

  test("an open id that the index lacks is added to it, and gets its deadline", async () => {
    const { tally, node } = stage();
    await tally.vote("unindexed", ".77");
    tally.shared.openIndex.clear();
    await node.start();
    await tally.pass(100);
    expect([...tally.shared.openIndex]).toEqual(["unindexed"]);
    await tally.pass(CLUSTER.set.rules.deadlineMs + 5_000);
    expect(await tally.status("unindexed")).toBe("ABORTED_BYZANTINE");
  });
});
