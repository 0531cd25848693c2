import {
  type Charter,
  changeThreshold,
  checkCertificate,
  parseEvmAddress,
  recordKeyOf,
  signingDigest,
  txIdsOf,
  unwrap,
} from "@quorate/core";
import type { SenderLease } from "@quorate/ports";
import {
  createMemorySubmissionStore,
  MemoryChain,
  MemoryTallyStore,
  memoryLogger,
  memoryMetrics,
  nodeAt,
  SharedTally,
  SimClock,
  testCluster,
  txIdOf,
  valueOf,
} from "@quorate/testkit";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { BatchSize } from "./batch-size.ts";
import { submitterMetrics } from "../telemetry/metrics.ts";
import { Certifier } from "./certifier.ts";
import { Problems } from "../util/problems.ts";
import { TestTrustees } from "../testing/test-trustees.ts";

const MINUTE_MS = 60_000;
const BATCH_MAX = 4;

/** A submitter's certifier with its queue, and the trustees that it asks. */
class Stage {
  readonly clock = new SimClock();
  readonly cluster = testCluster({ trustees: 4, threshold: 3 });
  readonly shared = new SharedTally({ clock: this.clock });
  readonly store = new MemoryTallyStore(this.shared, { clock: this.clock });
  readonly chain = new MemoryChain({ cluster: this.cluster }, { clock: this.clock });
  readonly submissions = createMemorySubmissionStore({ nowMs: () => this.clock.nowMs() });
  readonly logger = memoryLogger();
  readonly problems = new Problems(this);
  readonly ended = new AbortController();
  readonly trustees = new TestTrustees({
    cluster: this.cluster,
    store: this.store,
    chain: this.chain,
    signal: this.ended.signal,
  });
  readonly recorded: string[] = [];
  counting: readonly Charter[] = [this.cluster.set];
  certified = 0;
  #certifier: Certifier | null = null;

  /** A process that leads, until the signal that it returns aborts. */
  async lead(): Promise<{ readonly lease: SenderLease; readonly process: AbortController }> {
    const { clock, logger, problems, submissions, chain, store, trustees } = this;
    const sender = { chainId: chain.chainId, address: ADDRESS };
    const lease = await submissions.becomeLeader(sender, 0n);
    const certifier = new Certifier(
      lease,
      { batchWindowMs: 10 },
      {
        exchange: store,
        charters: { counting: () => this.counting },
        chain,
        recover: this.cluster.recover,
        submissions,
        batchSize: new BatchSize(BATCH_MAX),
        isPresent: () => trustees.isRunning,
        clock,
        logger,
        metrics: submitterMetrics(memoryMetrics()),
        problems,
        onCertified: () => void this.certified++,
        onRecorded: (txIds) => void this.recorded.push(...txIds),
      },
    );
    this.#certifier = certifier;
    const process = new AbortController();
    const signal = AbortSignal.any([process.signal, this.ended.signal]);
    void store.watch(await store.revision(), async (set) => certifier.onChanges(set), { signal });
    void certifier.run({ signal });
    return { lease, process };
  }

  async queue(...ids: readonly string[]): Promise<void> {
    const { clusterId, epoch } = this.cluster.set;
    const rows = ids.map(txIdOf).map((txId) => ({
      txId,
      key: recordKeyOf(clusterId, txId),
      value: valueOf(7),
      epoch,
      decisionRevision: 1n,
    }));
    await this.submissions.enqueue(rows, { chainId: this.chain.chainId, address: ADDRESS });
    this.wake();
  }

  wake(): void {
    this.#certifier?.wake();
  }

  async states(...ids: readonly string[]): Promise<string> {
    const rows = await Promise.all(ids.map((id) => this.submissions.get(txIdOf(id))));
    return rows.map((row) => row?.state).join(" ");
  }

  askedIds(): readonly (readonly string[])[] {
    return this.trustees.asked.map(txIdsOf);
  }
}

const ADDRESS = unwrap(parseEvmAddress(`0x${"aa".repeat(20)}`));
const names = (count: number, name = "tx"): readonly string[] =>
  Array.from({ length: count }, (_, i) => `${name}-${i}`);

let stage: Stage;
beforeEach(async () => {
  stage = new Stage();
  await stage.store.initCluster(stage.cluster.set);
});
afterEach(() => stage.ended.abort());

describe("queued results", () => {
  test("are certified by as many signatures as the contract needs, and the batch is taken back", async () => {
    await stage.lead();
    await stage.queue("a", "b");
    await stage.clock.advance(100);
    expect(await stage.states("a", "b")).toBe("CERTIFIED CERTIFIED");
    const certificate = await stage.submissions.certificateOf(txIdOf("a"));
    expect(certificate?.signatures).toHaveLength(3);
    const { cluster, chain } = stage;
    const checked =
      certificate && checkCertificate(certificate, cluster.set, chain.domain, cluster.recover);
    expect(checked).toMatchObject({ ok: true });
    expect(await stage.store.asked()).toEqual([]);
    expect(stage.certified).toBe(1);
  });

  test("stay before the trustees for a minute after enough have signed, and no longer", async () => {
    await stage.lead();
    const late = nodeAt(stage.cluster, 0);
    stage.trustees.away.add(late.certifier.address);
    await stage.queue("a");
    await stage.clock.advance(30_000);
    expect(await stage.states("a")).toBe("CERTIFIED");
    expect(await stage.store.asked()).toMatchObject([{ batch: { items: [{ txId: "a" }] } }]);
    // Others are not held up by it, and nothing is said against it.
    await stage.queue("b");
    await stage.clock.advance(10_000);
    expect([await stage.states("b"), stage.problems.text]).toEqual(["CERTIFIED", null]);
    const first = (await stage.store.asked())[0] ?? expect.fail("it is still there");
    const signature = late.certifier.sign(signingDigest(first.id, stage.chain.domain));
    await stage.store.answer(first.id, late.certifier.address, signature);
    await stage.clock.advance(100);
    expect(stage.askedIds()).toEqual([["a"], ["b"]]);
    expect(await stage.store.asked()).toMatchObject([{ batch: { items: [{ txId: "b" }] } }]);
    await stage.clock.advance(MINUTE_MS);
    expect(await stage.store.asked()).toEqual([]);
  });

  test("that come back while their batch stays are certified again at once", async () => {
    const { lease } = await stage.lead();
    stage.trustees.away.add(nodeAt(stage.cluster, 0).certifier.address);
    await stage.queue("a");
    await stage.clock.advance(100);
    const stored =
      (await stage.submissions.peekCertified(lease, 1))[0] ?? expect.fail("it is stored");
    await stage.submissions.uncertify(lease, stored.id);
    expect(await stage.states("a")).toBe("QUEUED");
    stage.wake();
    await stage.clock.advance(1_000);
    expect(await stage.states("a")).toBe("CERTIFIED");
  });

  test("that come later never change a batch that is being signed, and full batches go at once", async () => {
    await stage.lead();
    stage.trustees.isRunning = false;
    await stage.queue("a");
    await stage.clock.advance(100);
    await stage.queue(...names(BATCH_MAX + 1));
    await stage.clock.advance(200);
    expect(stage.askedIds()).toEqual([["a"], names(BATCH_MAX)]);
    // The one that is left has waited long enough for company.
    await stage.clock.advance(1_000);
    expect(stage.askedIds().slice(2)).toEqual([[`tx-${BATCH_MAX}`]]);
    await stage.trustees.start();
    await stage.clock.advance(100);
    expect(await stage.submissions.counts()).toMatchObject({ QUEUED: 0, CERTIFIED: 6 });
  });

  test("wait for company while certified ones wait for a nonce, but not for ever", async () => {
    await stage.lead();
    await stage.queue("first");
    await stage.clock.advance(100);
    await stage.queue("a");
    await stage.clock.advance(2_000);
    await stage.queue("b");
    await stage.clock.advance(2_000);
    expect(stage.askedIds()).toEqual([["first"]]);
    await stage.clock.advance(2_000);
    expect(stage.askedIds()).toEqual([["first"], ["a", "b"]]);
  });

  test("of nodes that are away for an hour wait in the batches that they were in", async () => {
    await stage.lead();
    stage.trustees.isRunning = false;
    await stage.queue(...names(2 * BATCH_MAX));
    await stage.clock.advance(60 * MINUTE_MS);
    expect(stage.askedIds()).toHaveLength(2);
    expect(stage.problems.text).toContain("8 transactions wait for trustees' signatures");
    await stage.trustees.start();
    await stage.clock.advance(20_000);
    expect(await stage.submissions.counts()).toMatchObject({ CERTIFIED: 2 * BATCH_MAX });
    expect(stage.askedIds()).toHaveLength(2);
    expect(stage.problems.text).toBeNull();
  });

  test("that nobody decided hold up no other: a row that was forged in PostgreSQL is never certified", async () => {
    await stage.lead();
    stage.trustees.refused.add(txIdOf("forged"));
    await stage.queue("a", "forged", "b", "c");
    await stage.clock.advance(MINUTE_MS);
    expect(await stage.states("a", "b", "c")).toBe("CERTIFIED CERTIFIED CERTIFIED");
    await stage.queue("later");
    await stage.clock.advance(10 * MINUTE_MS);
    expect(await stage.states("later", "forged")).toBe("CERTIFIED QUEUED");
    expect(stage.problems.text).toContain("1 transactions wait");
    const message = "trustees run and do not sign what PostgreSQL says of a transaction";
    expect(stage.logger.records).toContainEqual(
      expect.objectContaining({ level: "error", message }),
    );
  });

  test("that newcomers do not sign are certified under the charter before, by as many as that one needs", async () => {
    const { set } = stage.cluster;
    const terms = { validUntilSeconds: 4_000_000_000, threshold: 4 };
    stage.counting = [unwrap(changeThreshold(set, terms)), set];
    stage.trustees.away.add(nodeAt(stage.cluster, 0).certifier.address);
    await stage.lead();
    await stage.queue("a");
    await stage.clock.advance(MINUTE_MS);
    expect(await stage.states("a")).toBe("CERTIFIED");
    const certificate = await stage.submissions.certificateOf(txIdOf("a"));
    expect(certificate?.batch.charter).toBe(set.fingerprint);
  });

  test("that the contract holds already are not asked for", async () => {
    await stage.lead();
    stage.chain.plant(txIdOf("a"), valueOf(7));
    await stage.queue("a", "b");
    await stage.clock.advance(100);
    expect(stage.askedIds()).toEqual([["b"]]);
    expect(stage.recorded).toEqual(["a"]);
  });
});

test("a new leader goes on with what was asked for, and asks for nothing twice", async () => {
  const { process } = await stage.lead();
  stage.trustees.isRunning = false;
  await stage.queue("a", "b");
  await stage.clock.advance(100);
  process.abort();
  // Signed while nobody leads.
  await stage.trustees.start();
  await stage.lead();
  await stage.clock.advance(100);
  expect(await stage.states("a", "b")).toBe("CERTIFIED CERTIFIED");
  expect(stage.askedIds()).toEqual([["a", "b"]]);
  expect(await stage.store.asked()).toEqual([]);
});

test("a signature counts only for the trustee who gave it", async () => {
  await stage.lead();
  stage.trustees.isRunning = false;
  await stage.queue("a");
  await stage.clock.advance(100);
  const asked = (await stage.store.asked())[0] ?? expect.fail("one was asked for");
  // One trustee signs in the name of all.
  const forged = nodeAt(stage.cluster, 0).certifier.sign(
    signingDigest(asked.id, stage.chain.domain),
  );
  for (const { certifier } of stage.cluster.nodes)
    await stage.store.answer(asked.id, certifier.address, forged);
  await stage.clock.advance(5_000);
  expect(await stage.states("a")).toBe("QUEUED");
});

test("what was asked for under a charter that counts no more is signed under the next one", async () => {
  await stage.lead();
  stage.trustees.isRunning = false;
  await stage.queue("a");
  await stage.clock.advance(100);
  const terms = { validUntilSeconds: 4_000_000_000, threshold: 4 };
  const next = unwrap(changeThreshold(stage.cluster.set, terms));
  stage.counting = [next];
  stage.wake();
  await stage.clock.advance(100);
  await stage.trustees.start();
  await stage.clock.advance(100);
  const certificate = await stage.submissions.certificateOf(txIdOf("a"));
  expect(certificate?.batch.charter).toBe(next.fingerprint);
  expect(certificate?.signatures).toHaveLength(4);
  expect(await stage.store.asked()).toEqual([]);
});

test("aborted ids are signed likewise, and never as a result", async () => {
  const { lease } = await stage.lead();
  await stage.submissions.abort(lease, [txIdOf("a"), txIdOf("b")], "dissent");
  stage.wake();
  await stage.clock.advance(100);
  const certificate = await stage.submissions.certificateOf(txIdOf("b"));
  expect(certificate?.batch).toMatchObject({ kind: "aborts", txIds: ["a", "b"] });
  expect(await stage.submissions.peekAborted(10)).toEqual([]);
  expect(stage.certified).toBe(0);
});
