import {
  batchIdOf,
  type Charter,
  parseEpoch,
  parseEvmAddress,
  type ResultCertificate,
  type ResultItem,
  recordKeyOf,
  signingDigest,
  type TxId,
  unwrap,
} from "@quorate/core";
import type { ChainSigner, FinalityMode, Hex, Sender, SenderLease, Slot } from "@quorate/ports";
import {
  type ChainFault,
  type ChainOperation,
  createMemorySubmissionStore,
  MemoryChain,
  type MemoryLogger,
  type MemoryMetrics,
  type MemorySubmissionStore,
  memoryChainSigner,
  memoryLogger,
  memoryMetrics,
  SimClock,
  type TestCluster,
  testCluster,
  txIdOf,
  valueOf,
} from "@quorate/testkit";
import { BatchSize } from "../certificates/batch-size.ts";
import { submitterMetrics } from "../telemetry/metrics.ts";
import { Finality } from "../sending/finality.ts";
import { Problems } from "../util/problems.ts";
import { type SenderOptions, SubmissionSender } from "../sending/submission-sender.ts";

export const GWEI = 10n ** 9n;
export const ETHER = 10n ** 18n;
export const FINAL_DEPTH = 2;
const address = unwrap(parseEvmAddress(`0x${"aa".repeat(20)}`));
const epoch = unwrap(parseEpoch(1));

const OPTIONS: SenderOptions = {
  windowMax: 3,
  resendMs: 3_000,
  bumpAfterMs: 10_000,
  cancelAfterMs: 120_000,
  feeCapWei: 100n * GWEI,
  requeuesMax: 2,
};

/** Senders on a chain and a database in memory, with everything that is sent held against what was committed. */
export class SenderWorld {
  readonly clock = new SimClock();
  readonly logger: MemoryLogger = memoryLogger();
  readonly metrics: MemoryMetrics = memoryMetrics();
  readonly signal: AbortSignal = new AbortController().signal;
  readonly chain: MemoryChain;
  readonly sender: Sender;
  submissions: MemorySubmissionStore;
  chainFault: (operation: ChainOperation) => ChainFault | null = () => null;
  storeFault: (operation: string, when: "before" | "after") => void = () => {};
  readonly cluster: TestCluster = testCluster({ trustees: 3, threshold: 2 });
  /** The charters that count, for senders. */
  counting: readonly Charter[] = [this.cluster.set];
  readonly batchSize: BatchSize;
  /** What reached the chain although no committed attempt holds it. */
  uncommitted = 0;
  /** What senders ended with, though the test goes on. */
  readonly ends: unknown[] = [];
  readonly #senders: SubmissionSender[] = [];

  /** What stands against the work of the newest sender. */
  problems: Problems = new Problems(this);
  readonly #finality: FinalityMode;

  constructor({
    finality = { kind: "confirmations", blocks: FINAL_DEPTH },
    batchMax = 2,
  }: {
    /** As senders here take it; the chain names no "finalized" block. */
    readonly finality?: FinalityMode;
    /** Results in one batch. */
    readonly batchMax?: number;
  } = {}) {
    this.#finality = finality;
    this.batchSize = new BatchSize(batchMax);
    this.chain = new MemoryChain(
      {
        cluster: this.cluster,
        finalizedDepth: Number.POSITIVE_INFINITY,
        fault: (operation) => this.chainFault(operation),
        onSend: (raw) => this.#judge(raw),
      },
      { clock: this.clock },
    );
    this.sender = { chainId: this.chain.chainId, address };
    this.submissions = this.newStore();
    this.chain.fund(address, ETHER);
  }

  newStore(): MemorySubmissionStore {
    return createMemorySubmissionStore({
      nowMs: () => this.clock.nowMs(),
      faults: {
        before: (operation) => this.storeFault(operation, "before"),
        after: (operation) => this.storeFault(operation, "after"),
      },
    });
  }

  async lead(floor?: bigint): Promise<SenderLease> {
    return this.submissions.becomeLeader(
      this.sender,
      floor ?? (await this.chain.nonceFloor(address)),
    );
  }

  /** Starts one; it runs as long as the test. */
  senderWith(
    lease: SenderLease,
    changes: Partial<SenderOptions> = {},
    signer: ChainSigner = memoryChainSigner(address),
  ): SubmissionSender {
    const { chain, submissions, clock, logger, batchSize, cluster, signal } = this;
    const problems = new Problems(this);
    this.problems = problems;
    const sender = new SubmissionSender(
      lease,
      { ...OPTIONS, ...changes },
      {
        chain,
        signer,
        submissions,
        finality: new Finality(this.#finality, address, chain),
        clock,
        logger,
        metrics: submitterMetrics(this.metrics),
        problems,
        clusterId: cluster.set.clusterId,
        charters: { counting: () => this.counting },
        recover: cluster.recover,
        batchSize,
        onProgress: () => {},
        onUncertified: () => void this.certify(),
        onUnrecorded: () => {},
      },
    );
    this.#senders.push(sender);
    void this.certify();
    void sender.run({ signal }).catch((error: unknown) => void this.ends.push(error));
    return sender;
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
    for (const sender of this.#senders) sender.resume();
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
    const certificate = await this.submissions.certificateOf(txIdOf(id));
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
    const rows = ids.map((id) => ({
      txId: txIdOf(id),
      key: recordKeyOf(this.cluster.set.clusterId, txIdOf(id)),
      value: valueOf(7),
      epoch,
      decisionRevision: 1n,
    }));
    await this.submissions.enqueue(rows, this.sender);
    for (const sender of this.#senders) sender.noteQueued(rows.map(({ txId }) => txId));
    await this.certify();
    await this.clock.advance(1);
  }

  /** New blocks, a second apart. */
  async heads(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      this.chain.mine();
      await this.noticeHead(1_000);
    }
  }

  /** Tells of the newest block as it is, after a reorg too, and lets time pass. */
  async noticeHead(ms = 1): Promise<void> {
    for (const sender of this.#senders) sender.noteHead();
    await this.clock.advance(ms);
  }

  async states(...ids: readonly string[]): Promise<readonly (string | undefined)[]> {
    return Promise.all(ids.map(async (id) => (await this.submissions.get(txIdOf(id)))?.state));
  }

  /** The live slots, without faults. */
  async slots(): Promise<readonly Slot[]> {
    const fault = this.storeFault;
    this.storeFault = () => {};
    const slots = await this.submissions.liveSlots(this.sender);
    this.storeFault = fault;
    return slots;
  }

  /** How often the contract was asked to record each id, refused repetitions included, over all blocks. */
  async recorded(txId: TxId): Promise<number> {
    const key: Hex = recordKeyOf(this.cluster.set.clusterId, txId);
    const events = await this.chain.recordedEvents(0n, this.chain.tip.number);
    return events.filter((event) => event.key === key).length;
  }

  async #judge(raw: Uint8Array): Promise<void> {
    const attempts = (await this.slots()).flatMap((slot) => slot.attempts);
    if (!attempts.some((a) => Buffer.compare(a.raw, raw) === 0)) this.uncommitted++;
  }
}
