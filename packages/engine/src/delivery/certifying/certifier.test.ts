import { type Charter, checkCertificate, txIdsOf } from "@quorate/core";
import {
  createMemorySubmissionStore,
  MemoryChain,
  memoryLogger,
  memoryMetrics,
  testCluster,
} from "@quorate/testkit";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { submitterMetrics } from "../../shared/monitoring/metrics.ts";
import {
  ADDRESS,
  HOUR_MS,
  logged,
  MINUTE_MS,
  names,
  nextOf,
  queuedRow,
  SEVEN,
  testScope,
  tx,
} from "../../testing/fixtures.ts";
import { ReadableProblems } from "../../testing/readable-problems.ts";
import { Tally } from "../../testing/tally.ts";
import { TestTrustees } from "../../testing/test-trustees.ts";
import { BatchSize } from "./batch-size.ts";
import { BatchCertifier } from "./certifier.ts";

const BATCH_MAX = 4;
const cluster = testCluster({ trustees: 4, threshold: 3 });
const next = nextOf(cluster, { threshold: 4 }).set;

/** A submitter's certifier with its queue, and the trustees that it asks. */
class Stage extends Tally {
  readonly chain = new MemoryChain({ cluster }, this);
  readonly submissions = createMemorySubmissionStore({ nowMs: () => this.clock.nowMs() });
  readonly logger = memoryLogger();
  readonly problems = new ReadableProblems(this);
  readonly trustees = new TestTrustees(this, this.chain);
  readonly recorded: string[] = [];
  counting: readonly Charter[] = [cluster.set];
  certified = 0;
  readonly absent = new Set<string>();
  readonly behind = new Set<string>();

  /** Starts a process that leads. */
  async lead() {
    const { clock, logger, problems, submissions, chain, store } = this;
    const lease = await submissions.becomeLeader({ chainId: chain.chainId, address: ADDRESS }, 0n);
    const parts = { clock, logger, problems, submissions, chain, exchange: store };
    const certifier = new BatchCertifier(
      lease,
      { batchWindowMs: 10 },
      {
        ...parts,
        charters: { counting: () => this.counting },
        recover: cluster.recover,
        batchSize: new BatchSize(BATCH_MAX),
        isPresent: (peerId) => this.trustees.isRunning && !this.absent.has(peerId),
        isBehind: (peerId) => this.behind.has(peerId),
        metrics: submitterMetrics(memoryMetrics()),
        onCertified: () => void this.certified++,
        onRecorded: (txIds) => void this.recorded.push(...txIds),
      },
    );
    const scope = testScope();
    void store.watch(await store.revision(), (set) => certifier.onChanges(set), scope);
    void certifier.run(scope);
    return { lease, scope, certifier };
  }
}

let stage: Stage;
let trustees: TestTrustees;
let leader: Awaited<ReturnType<Stage["lead"]>>;

beforeEach(async () => {
  stage = new Stage(cluster);
  trustees = stage.trustees;
  leader = await stage.lead();
});

/** Queues results, and wakes the certifier. Then so much time passes. */
async function queue(ids: readonly string[], ms = 100): Promise<void> {
  const rows = ids.map((id) => queuedRow(id));
  await stage.submissions.enqueue(rows, leader.lease);
  leader.certifier.wake();
  await stage.pass(ms);
}

async function expectState(state: string, ...ids: readonly string[]): Promise<void> {
  for (const id of ids) expect((await stage.submissions.get(tx(id)))?.state, id).toBe(state);
}

const certificateOf = async (id: string) => (await stage.submissions.certificateOf(tx(id)))!;
/** The ids of the batches that are in etcd now. */
const inEtcd = async () => (await stage.store.asked()).map(({ batch }) => txIdsOf(batch));

describe("queued results", () => {
  test("are certified by as many signatures as the contract needs, and the batch is taken back", async () => {
    await queue(["a", "b"]);
    await expectState("CERTIFIED", "a", "b");
    const signed = await certificateOf("a");
    expect(signed.signatures).toHaveLength(3);
    const checked = checkCertificate(signed, cluster.set, stage.chain.domain, cluster.recover);
    expect([checked.ok, await inEtcd(), stage.certified]).toEqual([true, [], 1]);
  });

  test("that follow each other closely share a batch, and one after a pause goes at once", async () => {
    // As if each certificate were sent at once.
    vi.spyOn(stage.submissions, "peekCertified").mockResolvedValue([]);
    for (const id of ["a", "b", "c"]) await queue([id]);
    await stage.pass(1_100);
    await queue(["d"]);
    const batches = await Promise.all(["a", "b", "d"].map(certificateOf));
    expect(batches.map(({ batch }) => txIdsOf(batch))).toEqual([["a"], ["b", "c"], ["d"]]);
  });

  test("are asked for at once after a pause", async () => {
    await stage.pass(1_000);
    const ask = vi.spyOn(stage.store, "ask");
    await queue(["a"], 1);
    expect(ask).toHaveBeenCalledOnce();
  });

  test("wait for company only until the batch before them has its nonce", async () => {
    await queue(["a"]);
    await queue(["b"], 1_500);
    await expectState("QUEUED", "b");
    vi.spyOn(stage.submissions, "peekCertified").mockResolvedValue([]);
    await stage.pass(600);
    await expectState("CERTIFIED", "b");
  });

  test("are asked for at the sender's pace while it sends, and all at once when it pauses", async () => {
    leader.certifier.noteSent();
    await queue(names(5 * BATCH_MAX), MINUTE_MS);
    expect(stage.certified).toBe(1);
    leader.certifier.noteSent();
    await stage.pass(100);
    expect(stage.certified).toBe(2);
    leader.certifier.notePaused();
    await stage.pass(100);
    expect(stage.certified).toBe(5);
  });

  test("do not wait for an endpoint that does not answer", async () => {
    await stage.pass(MINUTE_MS);
    vi.spyOn(stage.chain, "recordsOf").mockReturnValue(new Promise(() => {}));
    await queue(["a"], 300);
    await expectState("CERTIFIED", "a");
  });

  test("stay before the trustees for a minute after enough have signed, and no longer", async () => {
    trustees.away.add(0);
    await queue(["a"], 30_000);
    await expectState("CERTIFIED", "a");
    expect(await inEtcd()).toEqual([["a"]]);
    // Others are not held up by it, and nothing is said against it.
    await queue(["b"], 10_000);
    await expectState("CERTIFIED", "b");
    expect(stage.problems.text).toBeNull();
    await trustees.answer((await stage.store.asked())[0]!.id, 0);
    await stage.pass(100);
    expect([trustees.asked, await inEtcd()]).toEqual([[["a"], ["b"]], [["b"]]]);
    await stage.pass(MINUTE_MS);
    expect(await inEtcd()).toEqual([]);
  });

  test("that come back while their batch stays are certified again at once", async () => {
    trustees.away.add(0);
    await queue(["a"]);
    const [stored] = await stage.submissions.peekCertified(leader.lease, 1);
    await stage.submissions.uncertify(leader.lease, stored!.id);
    await expectState("QUEUED", "a");
    await queue([], 1_000);
    await expectState("CERTIFIED", "a");
  });

  test("that come later never change a batch that is being signed, and full batches go at once", async () => {
    trustees.isRunning = false;
    await queue(["a"]);
    await queue(names(BATCH_MAX + 1), 200);
    expect(trustees.asked).toEqual([["a"], names(BATCH_MAX)]);
    // The one that is left has waited long enough for company.
    await stage.pass(1_000);
    expect(trustees.asked.slice(2)).toEqual([[`tx-${BATCH_MAX}`]]);
    await trustees.start();
    await stage.pass(100);
    await expectState("CERTIFIED", "a", ...names(BATCH_MAX + 1));
  });

  test("wait for company while certified ones wait for a nonce, but not for ever", async () => {
    await queue(["first"]);
    for (const id of ["a", "b"]) await queue([id], 2_000);
    expect(trustees.asked).toEqual([["first"]]);
    await stage.pass(2_000);
    expect(trustees.asked).toEqual([["first"], ["a", "b"]]);
  });

  test("of nodes that are away for an hour wait in the batches that they were in", async () => {
    trustees.isRunning = false;
    await queue(names(2 * BATCH_MAX), HOUR_MS);
    expect(stage.problems.text).toContain("8 transactions wait for trustees' signatures");
    await trustees.start();
    await stage.pass(20_000);
    await expectState("CERTIFIED", ...names(2 * BATCH_MAX));
    expect([trustees.asked.length, stage.problems.text]).toEqual([2, null]);
  });

  test("are not called refused while a trustee that has returned catches up", async () => {
    trustees.isRunning = false;
    await queue(["a"], MINUTE_MS);
    // They are present, and have yet to reach the batch.
    trustees.isRunning = true;
    await stage.pass(25_000);
    await trustees.start();
    await stage.pass(100);
    await expectState("CERTIFIED", "a");
    expect([trustees.asked.length, logged(stage.logger, "error")]).toEqual([1, []]);
  });

  test("stay whole for as long as trustees say that they are behind", async () => {
    for (const index of [0, 1]) {
      trustees.away.add(index);
      stage.behind.add(cluster.nodes[index].peerId);
    }
    await queue(["a", "b"], 10 * MINUTE_MS);
    expect(stage.problems.text).toContain("2 transactions wait");
    stage.behind.clear();
    await stage.pass(9_000);
    await trustees.answer((await stage.store.asked())[0]!.id, 0);
    await stage.pass(100);
    await expectState("CERTIFIED", "a", "b");
    expect([trustees.asked, logged(stage.logger, "error")]).toEqual([[["a", "b"]], []]);
  });

  test("stay whole while a slow trustee works through the batches before them", async () => {
    for (const index of [0, 1]) trustees.away.add(index);
    const txIds = names(6 * BATCH_MAX);
    for (let at = 0; at < txIds.length; at += BATCH_MAX)
      await queue(txIds.slice(at, at + BATCH_MAX), 100);
    const idOf = new Map((await stage.store.asked()).map((one) => [txIdsOf(one.batch)[0], one.id]));
    for (const [first] of trustees.asked.slice(0, 6)) {
      await stage.pass(8_000);
      await trustees.answer(idOf.get(first), 0);
    }
    await stage.pass(100);
    await expectState("CERTIFIED", ...txIds);
    expect([trustees.asked.length, logged(stage.logger, "error")]).toEqual([6, []]);
  });

  test("that nobody decided hold up no other: a row that was forged in PostgreSQL is never certified", async () => {
    trustees.refused.add("forged");
    await queue(["a", "forged", "b", "c"], MINUTE_MS);
    await expectState("CERTIFIED", "a", "b", "c");
    await queue(["later"], 10 * MINUTE_MS);
    await expectState("CERTIFIED", "later");
    await expectState("QUEUED", "forged");
    expect(stage.problems.text).toContain("1 transactions wait");
    const message = "trustees are online, but do not sign the stored outcome of a transaction";
    expect(logged(stage.logger, "error")).toContain(message);
  });

  test("that newcomers do not sign are certified under the charter before, by as many as that one needs", async () => {
    stage.counting = [next, cluster.set];
    trustees.away.add(0);
    await queue(["a"], MINUTE_MS);
    await expectState("CERTIFIED", "a");
    expect((await certificateOf("a")).batch.charter).toBe(cluster.set.fingerprint);
  });

  const charterOf = async (id: string) => (await certificateOf(id)).batch.charter;

  test("are certified under their own charter at once and in whole batches, while newcomers are late", async () => {
    stage.counting = [next, cluster.set];
    trustees.away.add(0);
    stage.absent.add(cluster.nodes[0].peerId);
    await queue(names(BATCH_MAX));
    await expectState("CERTIFIED", ...names(BATCH_MAX));
    expect(trustees.asked).toEqual([names(BATCH_MAX)]);
    expect(await charterOf(names(1)[0])).toBe(cluster.set.fingerprint);
  });

  test("of two charters go into a batch for each", async () => {
    stage.counting = [next, cluster.set];
    await stage.submissions.enqueue([{ ...queuedRow("new"), epoch: next.epoch }], leader.lease);
    await queue(["old"]);
    expect([await charterOf("old"), await charterOf("new")]).toEqual([
      cluster.set.fingerprint,
      next.fingerprint,
    ]);
  });

  test("go back to their own charter when enough of its trustees have returned", async () => {
    stage.counting = [next, cluster.set];
    trustees.isRunning = false;
    await queue(["a", "b"], MINUTE_MS);
    trustees.away.add(0);
    stage.absent.add(cluster.nodes[0].peerId);
    await trustees.start();
    await stage.pass(20_000);
    await expectState("CERTIFIED", "a", "b");
  });

  test("that the contract holds already are not asked for", async () => {
    stage.chain.plant(tx("a"), SEVEN);
    await queue(["a", "b"]);
    expect([trustees.asked, stage.recorded]).toEqual([[["b"]], ["a"]]);
  });

  test("that the contract has just lacked are not looked up again, but others and later ones are", async () => {
    const recordsOf = vi.spyOn(stage.chain, "recordsOf");
    const lookUps = async (lacking, agoMs, queued) => {
      await stage.pass(10_000);
      leader.certifier.noteLacking(lacking.map(tx), stage.clock.monotonicMs() - agoMs);
      await queue(queued);
      return recordsOf.mock.calls.length;
    };
    vi.spyOn(stage.submissions, "peekCertified").mockResolvedValue([]);
    expect(await lookUps(["a"], 0, ["a"])).toBe(0);
    expect(await lookUps(["b"], 0, ["b", "c"])).toBe(1);
    expect(await lookUps(["d"], 500, ["d"])).toBe(2);
  });

  test("that the contract holds stay out of a new leader's batch, though the endpoint fails once and is slow", async () => {
    stage.chain.plant(tx("a"), SEVEN);
    const recordsOf = stage.chain.recordsOf.bind(stage.chain);
    stage.chain.recordsOf = (...args) => stage.clock.sleep(8_000).then(() => recordsOf(...args));
    vi.spyOn(stage.chain, "recordsOf").mockRejectedValueOnce(new Error("reset"));
    await queue(["a", "b"], 16_100);
    expect(trustees.asked).toEqual([["b"]]);
  });

  test("of a new leader wait only once for a silent endpoint", async () => {
    vi.spyOn(stage.chain, "recordsOf").mockReturnValue(new Promise(() => {}));
    await queue(["a", "b", "c", "d", "e", "f", "g", "h"], 30_400);
    await expectState("CERTIFIED", "a", "h");
  });

  test("that the contract holds are reported also when the endpoint answers late", async () => {
    await stage.pass(MINUTE_MS);
    stage.chain.plant(tx("a"), SEVEN);
    const late = Promise.withResolvers<void>();
    const recordsOf = stage.chain.recordsOf.bind(stage.chain);
    stage.chain.recordsOf = (...args) => late.promise.then(() => recordsOf(...args));
    await queue(["a"], 300);
    late.resolve();
    await stage.pass(100);
    expect([trustees.asked, stage.recorded]).toEqual([[["a"]], ["a"]]);
  });
});

describe("an early batch", () => {
  /** Puts it before the trustees, as the commit of its claims does. */
  async function askEarly(...ids: readonly string[]): Promise<void> {
    const items = ids.map((id) => ({ txId: tx(id), value: SEVEN }));
    await stage.store.ask(leader.certifier.expectEarly(items));
    await stage.pass(100);
  }

  beforeEach(() => stage.pass(1_000));

  test("is stored only once its results are queued, and is not asked for again", async () => {
    await askEarly("a", "b");
    expect(stage.certified).toBe(0);
    const ask = vi.spyOn(stage.store, "ask");
    trustees.isRunning = false;
    await queue(["a", "b"]);
    await expectState("CERTIFIED", "a", "b");
    expect([ask.mock.calls, await inEtcd()]).toEqual([[], []]);
  });

  test("that the store has left out is asked for as usual", async () => {
    leader.certifier.expectEarly([{ txId: tx("a"), value: SEVEN }]);
    await queue(["a"]);
    await expectState("CERTIFIED", "a");
  });

  test("is withdrawn when the contract holds one of its results", async () => {
    stage.chain.plant(tx("a"), SEVEN);
    await askEarly("a", "b");
    await queue(["a", "b"], 2_500);
    expect([txIdsOf((await certificateOf("b")).batch), await inEtcd()]).toEqual([["b"], []]);
    await expectState("QUEUED", "a");
  });

  test("is withdrawn when its results are never queued", async () => {
    await askEarly("a");
    await stage.pass(10_000);
    expect([await inEtcd(), stage.certified, leader.certifier.isIdle]).toEqual([[], 0, true]);
  });

  test("does not count when it is read back from the store", async () => {
    await askEarly("a");
    // After a failed request the certifier reads all batches again.
    const asked = vi.spyOn(stage.store, "asked");
    vi.spyOn(stage.store, "ask").mockRejectedValueOnce(new Error("reset"));
    await queue(["b"], 1_000);
    await expectState("CERTIFIED", "b");
    expect([asked.mock.calls.length, stage.certified]).toEqual([1, 1]);
  });

  test("gains nothing by forged signatures, and loses no genuine one", async () => {
    trustees.isRunning = false;
    await askEarly("a");
    const [{ id }] = await stage.store.asked();
    for (const by of [1, 0, 1]) await trustees.answer(id, 0, by);
    for (const as of [1, 2]) await trustees.answer(id, as, 1);
    await queue(["a"]);
    await expectState("QUEUED", "a");
    await trustees.answer(id, 3);
    await stage.pass(100);
    await expectState("CERTIFIED", "a");
  });

  test("is not made while results would wait for company, or may belong to two charters", async () => {
    const items = names(BATCH_MAX + 1).map((id) => ({ txId: tx(id), value: SEVEN }));
    expect(leader.certifier.expectEarly(items)).toBeUndefined();
    await queue(["a"]);
    expect(leader.certifier.expectEarly(items.slice(1))).toBeUndefined();
    await stage.pass(1_000);
    expect(leader.certifier.isIdle).toBe(true);
    stage.counting = [next, cluster.set];
    expect(leader.certifier.isIdle).toBe(false);
  });
});

describe("a batch that waits for its trustees", () => {
  beforeEach(async () => {
    trustees.isRunning = false;
    await queue(["a", "b"]);
  });

  test("is taken over by a new leader, which asks for nothing twice", async () => {
    leader.scope.abort();
    // Signed while nobody leads.
    await trustees.start();
    await stage.lead();
    await stage.pass(100);
    await expectState("CERTIFIED", "a", "b");
    expect([trustees.asked, await inEtcd()]).toEqual([[["a", "b"]], []]);
  });

  test("is not certified by one trustee that signs in the name of all", async () => {
    const [asked] = await stage.store.asked();
    for (const as of cluster.nodes.keys()) await trustees.answer(asked!.id, as, 0);
    await stage.pass(5_000);
    await expectState("QUEUED", "a");
  });

  test("is signed under the next charter when its own counts no more", async () => {
    stage.counting = [next];
    await queue([]);
    await trustees.start();
    await stage.pass(100);
    const { batch, signatures } = await certificateOf("a");
    expect([batch.charter, signatures.length, await inEtcd()]).toEqual([next.fingerprint, 4, []]);
  });
});

test("aborted ids are signed likewise, and never as a result", async () => {
  await stage.submissions.abort(leader.lease, [tx("a"), tx("b")], "dissent");
  await queue([]);
  expect((await certificateOf("b")).batch).toMatchObject({ kind: "aborts", txIds: ["a", "b"] });
  expect([await stage.submissions.peekAborted(10), stage.certified]).toEqual([[], 0]);
});
