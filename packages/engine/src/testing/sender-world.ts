import {
  batchIdOf,
  type Charter,
  parseEvmAddress,
  type ResultCertificate,
  type ResultItem,
  signingDigest,
  unwrap,
} from "@quorate/core";
import type { Attempt, FinalityMode, SenderLease, Slot } from "@quorate/core/ports";
import { LostDeliveries } from "@quorate/etcd-mode/submitter/testing";
import {
  type ChainFault,
  type ChainOperation,
  MemoryChain,
  memoryChainSigner,
  memoryLogger,
  memoryMetrics,
  SimClock,
  type TestCluster,
  testCluster,
} from "@quorate/testkit";
import { expect } from "vitest";
import { BatchSize } from "../delivery/certifying/batch-size.ts";
import { Finality } from "../delivery/sending/finality.ts";
import { type SenderOptions, SubmissionSender } from "../delivery/sending/submission-sender.ts";
import { submitterMetrics } from "../shared/monitoring/metrics.ts";
import {
  ADDRESS,
  type DatabaseFault,
  faultAt,
  queuedRow,
  submissionsOf,
  testScope,
  tx,
} from "./fixtures.ts";
import { ReadableProblems } from "./readable-problems.ts";

export const GWEI = 10n ** 9n;
export const ETHER = 10n ** 18n;

const OPTIONS: SenderOptions = {
  windowMax: 3,
  resendMs: 3_000,
  bumpAfterMs: 10_000,
  cancelAfterMs: 120_000,
  feeCapWei: 100n * GWEI,
  requeuesMax: 2,
};

/** Senders on a chain and a database in memory. What is sent is held against what was committed. */
export class SenderWorld {
  readonly clock = new SimClock();
  readonly logger = memoryLogger();
  readonly metrics = memoryMetrics();
  readonly signal = testScope().signal;
  readonly cluster: TestCluster = testCluster({ trustees: 3, threshold: 2 });
  chainFault: (operation: ChainOperation) => ChainFault | null = () => null;
  storeFault: DatabaseFault = () => {};
  /** It names no "finalized" block. */
  readonly chain: MemoryChain = new MemoryChain(
    {
      cluster: this.cluster,
      finalizedDepth: Infinity,
      fault: (operation) => this.chainFault(operation),
      onSend: async (raw) => {
        if ((await this.attemptOf(raw)) === undefined) this.uncommitted++;
      },
    },
    this,
  );
  readonly sender = { chainId: this.chain.chainId, address: ADDRESS };
  submissions = submissionsOf(this);
  /** The charters that count, for senders. */
  counting: readonly Charter[] = [this.cluster.set];
  /** For the senders that start from now on, as is `batchSize`. */
  finality: FinalityMode = { kind: "confirmations", blocks: 2 };
  batchSize = new BatchSize(2);
  /** What reached the chain although no committed attempt holds it. */
  uncommitted = 0;
  /** What senders ended with, though the test goes on. */
  readonly ends: unknown[] = [];
  /** What stands against the work of the newest sender. */
  problems: ReadableProblems = new ReadableProblems(this);
  /** What senders have told the certifier of their pace. */
  readonly pace: ("sent" | "paused")[] = [];
  readonly #senders: SubmissionSender[] = [];

  constructor() {
    this.chain.fund(ADDRESS, ETHER);
  }

  /** Deposes the leader. @param floor the least next nonce; by default the chain's */
  async lead(floor?: bigint): Promise<SenderLease> {
    const least = floor ?? (await this.chain.nonceFloor(ADDRESS));
    return this.submissions.becomeLeader(this.sender, least);
  }

  /** Starts a new leader. */
  async start(changes: Partial<SenderOptions> = {}, floor?: bigint): Promise<SenderLease> {
    return this.senderWith(await this.lead(floor), changes);
  }

  /** Starts a sender; it runs as long as the test. */
  senderWith(lease: SenderLease, changes = {}, signer = memoryChainSigner(lease.address)) {
    this.problems = new ReadableProblems(this);
    const { chain, submissions, clock, logger, batchSize, cluster, problems } = this;
    const parts = { chain, signer, submissions, clock, logger, problems, batchSize };
    const lost = new LostDeliveries(lease, parts);
    const sender = new SubmissionSender(
      lease,
      { ...OPTIONS, ...changes },
      {
        ...parts,
        finality: new Finality(this.finality, ADDRESS, chain),
        metrics: submitterMetrics(this.metrics),
        clusterId: cluster.set.clusterId,
        charters: { counting: () => this.counting },
        recover: cluster.recover,
        reopenLost: (reason, call) => lost.reopen(reason, call),
        onProgress: () => {},
        onUncertified: () => void this.certify(),
        onSent: () => void this.pace.push("sent"),
        onPaused: () => void this.pace.push("paused"),
        onUnrecorded: () => {},
      },
    );
    this.#senders.push(sender);
    void this.certify();
    void sender.run(this).catch((error: unknown) => void this.ends.push(error));
    void lost.run(this).catch(() => {});
    return lease;
  }

  get newest(): SubmissionSender {
    return this.#senders.at(-1) ?? expect.fail("no sender has started");
  }

  resume(): void {
    for (const sender of this.#senders) sender.resume();
  }

  /** Trustees sign all that is queued, for whoever leads. */
  async certify(): Promise<void> {
    const { submissions, batchSize } = this;
    const state = await submissions.senderState(this.sender);
    const [charter] = this.counting;
    if (state === null || charter === undefined) return;
    const lease = { ...this.sender, leaderEpoch: state.leaderEpoch };
    for (;;) {
      const items = await submissions.peekQueued(lease, batchSize.max);
      if (items.length === 0) break;
      await submissions.certify(lease, this.signed(items, charter));
    }
    this.resume();
  }

  signed(items: readonly ResultItem[], charter: Charter): ResultCertificate {
    const batch = { kind: "results", charter: charter.fingerprint, items } as const;
    const digest = signingDigest(batchIdOf(batch, charter.clusterId), this.chain.domain);
    const signers = charter.signers.slice(0, charter.threshold);
    const keys = this.cluster.nodes.map(({ certifier }) => certifier);
    const signatures = signers.flatMap((signer) =>
      keys.filter(({ address }) => address === signer).map((key) => key.sign(digest)),
    );
    return { batch, signatures };
  }

  /** Somebody with an account of his own delivers what trustees have signed of this id and others. */
  async deliver(id: string): Promise<void> {
    const { chain, cluster } = this;
    const certificate = await this.submissions.certificateOf(tx(id));
    if (certificate?.batch.kind !== "results") throw new Error(`${id} is not certified`);
    const { batch, signatures } = certificate;
    const delivery = { certificate: { batch, signatures }, charter: cluster.set };
    const other = unwrap(parseEvmAddress(`0x${"bb".repeat(20)}`));
    chain.fund(other, ETHER);
    const { raw } = await memoryChainSigner(other).sign({
      chainId: chain.chainId,
      nonce: await chain.transactionCount(other, "pending"),
      to: chain.contractAddress,
      data: chain.encodeDelivery(delivery),
      valueWei: 0n,
      gasLimit: 1_000_000n,
      fees: await chain.suggestFees(),
    });
    await chain.send(raw);
  }

  /** Queues results, which are signed and sent at once. */
  async queue(...ids: readonly string[]): Promise<void> {
    const rows = ids.map((id) => queuedRow(id));
    await this.submissions.enqueue(rows, this.sender);
    for (const sender of this.#senders) sender.noteQueued(ids.map(tx));
    await this.certify();
    await this.clock.advance(1);
  }

  /** Queues results, whose first transactions reach no endpoint. */
  async queueUnsent(...ids: readonly string[]): Promise<void> {
    this.chainFault = faultAt("send", { fail: true });
    await this.queue(...ids);
    this.chainFault = () => null;
  }

  /** New blocks, a second apart. */
  async heads(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      this.chain.mine();
      await this.noticeHead(1_000);
    }
  }

  /** New blocks that take nothing from the pool. */
  async emptyHeads(count: number): Promise<void> {
    this.chain.poolHeld = true;
    await this.heads(count);
    this.chain.poolHeld = false;
  }

  /** Tells of the newest block as it is, after a reorg too, and lets time pass. */
  async noticeHead(ms = 1): Promise<void> {
    for (const sender of this.#senders) sender.noteHead();
    await this.clock.advance(ms);
  }

  /** After so many new blocks the ids, by default "a", are in these states. */
  async expectStates(heads: number, states: Readonly<Record<string, string>> | string) {
    await this.heads(heads);
    for (const [id, state] of Object.entries(typeof states === "string" ? { a: states } : states))
      expect((await this.submissions.get(tx(id)))?.state, id).toBe(state);
  }

  /** After so many new blocks the ids are final, each was recorded once, and only committed bytes were sent. */
  async expectPaid(heads: number, ids: Iterable<string> = ["a"]): Promise<void> {
    await this.expectStates(heads, Object.fromEntries([...ids].map((id) => [id, "FINALIZED"])));
    const keys = (await this.chain.recordedEvents(0n, this.chain.tip.number)).map(({ key }) => key);
    for (const id of ids) expect(keys.filter((key) => key === queuedRow(id).key)).toHaveLength(1);
    expect([this.chain.duplicates(), this.uncommitted]).toEqual([[], 0]);
  }

  /** The live slots, without faults. */
  async slots(): Promise<readonly Slot[]> {
    const fault = this.storeFault;
    this.storeFault = () => {};
    const slots = await this.submissions.liveSlots(this.sender);
    this.storeFault = fault;
    return slots;
  }

  async nonces(): Promise<readonly bigint[]> {
    return (await this.slots()).map(({ nonce }) => nonce);
  }

  /** The transactions of all live slots. */
  async attempts(): Promise<readonly Attempt[]> {
    return (await this.slots()).flatMap((slot) => slot.attempts);
  }

  async attemptOf(raw: Uint8Array): Promise<Attempt | undefined> {
    return (await this.attempts()).find((one) => Buffer.compare(one.raw, raw) === 0);
  }

  /** The slots that a result has had, oldest first. */
  async slotsOf(id = "a") {
    return (await this.submissions.detail(tx(id)))?.slots ?? [];
  }

  /** What was signed for each of them, as "ORIGINAL,BUMP". */
  async signedFor(id = "a"): Promise<readonly string[]> {
    return (await this.slotsOf(id)).map(({ attempts }) => attempts.map(({ kind }) => kind).join());
  }

  /** The account's transactions on the chain. */
  count(at: "latest" | "pending" = "latest"): Promise<bigint> {
    return this.chain.transactionCount(ADDRESS, at);
  }
}
