import { type ClusterId, LIMITS, type PeerId, type TxId } from "@quorate/core";
import {
  type Courier,
  type Check,
  type CheckKind,
  type FinalityMode,
  type MetricsFactory,
  type OpenOutcomes,
  type OwnSenderStore,
  type Payer,
  type SenderLease,
  type SenderStore,
  type SignatureRequests,
} from "@quorate/core/ports";
import {
  Job,
  NEVER_IDLE,
  Problems,
  type Running,
  runTogether,
  type UsesIdlePace,
  untilDone,
} from "@quorate/core/runtime";
import { submitterMetrics } from "../shared/monitoring/metrics.ts";
import type { Options } from "../shared/uses.ts";
import { recoverOnce } from "../shared/util/verify-once.ts";
import { certifierQueue } from "./certifier-queue.ts";
import { BatchSize } from "./certifying/batch-size.ts";
import { BatchCertifier, type CertifierOptions } from "./certifying/certifier.ts";
import { DeliveryAbility } from "./delivery-ability.ts";
import { type DeliveryMetrics, deliveryMetrics } from "./delivery-metrics.ts";
import { DueResults } from "./due-results.ts";
import { RequestedBatches } from "./requested-batches.ts";
import { RollbackResponse, type Rollbacks } from "./rollback-response.ts";
import {
  type AccountDependencies,
  accountCheck,
  leadAccount,
  refreshAccount,
} from "./sending/account.ts";
import { Finality } from "./sending/finality.ts";
import { type SenderOptions, SubmissionSender } from "./sending/submission-sender.ts";
import { withSenderSpans } from "./submission-spans.ts";
import type { SubmitterUses } from "./uses.ts";

export interface NodeCourierOptions extends SenderOptions, CertifierOptions {
  readonly clusterId: ClusterId;
  readonly finality: FinalityMode;
  /** Maximum results in one chain transaction. */
  readonly batchMax: number;
  /** If false, this node leaves results to the other trustees. It still certifies aborts. */
  readonly delivers: boolean;
  readonly resetAdvice: string;
}

/**
 * What the consensus log and the node provide to the courier, the part of a node that delivers
 * results.
 */
export interface CourierPorts extends SubmitterUses<"charters" | "spans"> {
  readonly outcomes: OpenOutcomes;
  readonly requests: SignatureRequests;
  readonly isPresent: (peerId: PeerId) => boolean;
  readonly isBehind?: ((peerId: PeerId) => boolean) | undefined;
  /** Makes the node watch the contract for this result. */
  readonly watchResult: (txId: TxId) => void;
  /** Called when the chain has a new head. Blocks may be skipped. */
  readonly onHead: () => void;
  /** If omitted, the node notices only its own lost nonces, and delivers no lost result again. */
  readonly rollbacks?: Rollbacks | undefined;
}

export interface NodeCourierDependencies
  extends CourierPorts,
    SubmitterUses<"clock" | "logger" | "recover" | "chain" | "signer">,
    UsesIdlePace {
  readonly metrics: MetricsFactory;
  /**
   * Opens the sender's database. The call is retried until it succeeds, and voting continues
   * meanwhile.
   */
  readonly openStore: () => OwnSenderStore;
  /** Rejects unless the paying key can sign now. */
  readonly probeSigner?: ((options: Options) => Promise<void>) | undefined;
}

/**
 * How often the node checks whether it is its turn to deliver, while a result or abort is pending,
 * in ms.
 */
const TURN_POLL_MS = 250;
const CHECK_MS = 10_000;
/** They are advisory, because another trustee delivers if this one can't. */
const CHECKS: readonly CheckKind[] = [
  { name: "delivery", alert: "SubmissionsStuck", remedyCode: "delivery-fails", advisory: true },
  {
    name: "chain endpoint",
    subject: "the chain endpoint",
    alert: "ChainEndpointDown",
    advisory: true,
  },
  { name: "account", alert: "SubmitterLowBalance", remedyCode: "trustee-unfunded", advisory: true },
];

/**
 * A no-op factory for the submitter's metrics that do not apply to a node, such as those of leader
 * election.
 */
const UNEXPORTED: MetricsFactory = {
  counter: () => ({ inc: () => {} }),
  gauge: () => ({ set: () => {} }),
  histogram: () => ({ observe: () => {} }),
};

/**
 * Runs the submitter's certifier and sender inside a node, in BFT mode.
 *
 *     due result → store ─┐
 *                         ├→ certifier → sender → chain
 *     due abort ──────────┘
 */
export class NodeCourier implements Courier {
  readonly #options: NodeCourierOptions;
  readonly #deps: Omit<NodeCourierDependencies, "metrics"> &
    SubmitterUses<"problems" | "metrics" | "clusterId">;
  readonly #metrics: DeliveryMetrics;
  readonly #ability: DeliveryAbility;
  /** The time of the last rollback that the node knew at its start. */
  #knownRollbackMs: number | null = null;
  /** Null until the store is open and the account's nonce is known, and again once it closes. */
  #delivering: { readonly turn: Job; readonly sender: SubmissionSender } | null = null;

  constructor(options: NodeCourierOptions, dependencies: NodeCourierDependencies) {
    this.#options = options;
    this.#metrics = deliveryMetrics(dependencies.metrics);
    this.#deps = {
      ...dependencies,
      clusterId: options.clusterId,
      recover: recoverOnce(dependencies.recover),
      problems: new Problems(dependencies),
      metrics: { ...submitterMetrics(UNEXPORTED), ...this.#metrics.sender },
    };
    this.#ability = new DeliveryAbility(options, this.#metrics, this.#deps);
  }

  async run(options: Options): Promise<void> {
    const { chain, outcomes, watchResult, idlePace = NEVER_IDLE } = this.#deps;
    outcomes.noteAbility(this.#options.delivers);
    this.#knownRollbackMs = this.#deps.rollbacks?.lastAtMs() ?? null;
    const onHead = (): void => {
      this.#delivering?.sender.noteHead();
      this.#deps.onHead();
    };
    const endpoints = this.#job("checking the endpoints", (call) => this.#ability.check(call));
    // A trustee that can no longer pay must say so before its turn comes.
    idlePace.onWake(() => endpoints.wake(), options);
    idlePace.stayAwakeWhile(() => !outcomes.isEmpty, options);
    const parts: Running[] = [
      this.#job("delivering", (call) => this.#deliver(call)),
      endpoints,
      // This also finds the endpoints that lag, which all reads then avoid.
      this.#job("watching heads", (call) => chain.watchHeads(onHead, call)),
      // The node checks only a limited number of results for confirmation, and in a backlog it
      // evicts the oldest. Register those again, because they are delivered first.
      this.#job("watching open results", async () => {
        for (const txId of outcomes.oldestUnconfirmed(LIMITS.watchedResultsMax)) watchResult(txId);
      }),
    ];
    await runTogether(parts, options);
  }

  wake(): void {
    this.#delivering?.turn.wake();
  }

  checks(): readonly Check[] {
    const byCheck = Map.groupBy(this.#deps.problems.all, ({ name }): string => {
      if (name === "balance") return "account";
      return name === "chain endpoint" ? name : "delivery";
    });
    return CHECKS.map((kind) => {
      const texts = byCheck.get(kind.name)?.map(({ text }) => text);
      return { ...kind, ok: !texts, detail: texts?.join("; ") ?? "nothing fails" };
    });
  }

  payer(): Payer | null {
    if (!this.#options.delivers) return null;
    return { address: this.#deps.signer.address, balanceWei: this.#ability.balanceWei };
  }

  async #deliver(options: Options): Promise<void> {
    const { chain, signer, openStore, problems, spans } = this.#deps;
    const submissions = spans ? withSenderSpans(openStore(), spans) : openStore();
    problems.noteTask("delivering", null);
    try {
      const payer = { chainId: chain.chainId, address: signer.address };
      const account = { ...this.#deps, submissions, reported: { used: 0n }, isKeyShared: true };
      const lead = (call: Options): Promise<SenderLease> => leadAccount(payer, account, call);
      const lease = await untilDone("reading the account's nonce", lead, this.#deps, options);
      await this.#runParts(lease, submissions, account, options);
    } finally {
      this.#delivering = null;
      this.#ability.noteClosed();
      await submissions.close();
    }
  }

  async #runParts(
    lease: SenderLease,
    submissions: OwnSenderStore,
    payer: AccountDependencies,
    options: Options,
  ): Promise<void> {
    const { clusterId, delivers, batchMax, finality } = this.#options;
    const { chain, outcomes, requests, rollbacks } = this.#deps;
    const shared = {
      ...this.#deps,
      submissions,
      batchSize: new BatchSize(batchMax),
      isKeyShared: true,
    };
    const exchange = new RequestedBatches(clusterId, requests, (id, signatures) =>
      certifier.noteSignatures(id, signatures),
    );
    const certifier: BatchCertifier = new BatchCertifier(lease, this.#options, {
      ...shared,
      exchange,
      submissions: certifierQueue(submissions, outcomes),
      onAsking: (call) => sender.noteAsking(call),
      onSigned: (delivery, call) => sender.noteSigned(delivery, call),
      onCertified: () => sender.resume(),
      onRecorded: (txIds) => sender.noteRecorded(txIds),
    });
    const wakeCertifier = (): void => certifier.wake();
    const sender: SubmissionSender = new SubmissionSender(lease, this.#options, {
      ...shared,
      finality: new Finality(finality, lease.address, chain),
      onSent: () => certifier.noteSent(),
      onPaused: () => certifier.notePaused(),
      onUncertified: wakeCertifier,
      onFrozen: () => {
        account.wake();
        review.wake();
      },
    });
    const onLowCount = (count: bigint): void => sender.noteCount(count);
    const onQueued = (txIds: readonly TxId[], readAtMs: number): void => {
      sender.noteQueued(txIds);
      certifier.noteLacking(txIds, readAtMs);
      wakeCertifier();
    };
    const dueResults = new DueResults(lease, { ...shared, onQueued });
    const takeDue = async (call: Options): Promise<void> => {
      if (outcomes.dueAborts(1).length > 0) wakeCertifier();
      if (!delivers || outcomes.dueResults(1).length === 0) return;
      // Refresh the nonce, because a CLI command may just have used this key. The `account` job
      // reports failures.
      const refreshing = refreshAccount(lease, payer, call, onLowCount).catch(() => {});
      await dueResults.queue(call, refreshing).finally(() => refreshing);
      // Each round reads the chain, so pause to let closely following results share the next round.
      await this.#deps.clock.sleep(TURN_POLL_MS, call);
    };
    const everyMs = (): number | null => (outcomes.isEmpty ? null : TURN_POLL_MS);
    const turn = new Job({ name: "queueing due results", everyMs, work: takeDue }, this.#deps);
    const checkAccount = accountCheck("health", lease, { ...this.#deps, ...payer }, onLowCount);
    const account = this.#job("reading the account's nonce", checkAccount);
    const review = this.#job("reading the queue", (call) =>
      this.#reviewStore(lease, submissions, call),
    );
    this.#delivering = { turn, sender };
    const response =
      rollbacks &&
      new RollbackResponse(lease, this.#knownRollbackMs, {
        ...shared,
        rollbacks,
        onRollback: () => sender.noteRollback("a final block is no longer on the chain"),
        onOffered: () => turn.wake(),
      });
    const paying = delivers ? [sender, account, review, ...(response ? [response] : [])] : [];
    await runTogether([turn, certifier, ...paying], options).finally(() => exchange.withdraw());
  }

  async #reviewStore(lease: SenderLease, store: OwnSenderStore, options: Options): Promise<void> {
    const state = await store.senderState(lease, options);
    if (state?.frozen === null) this.#ability.noteSending();
    else this.#ability.noteFrozen();
    await this.#checkQuarantine(store, options);
    await store.prune(options);
  }

  async #checkQuarantine(store: SenderStore, options: Options): Promise<void> {
    const page = await store.list({ states: ["QUARANTINED"], after: null, limit: 1 }, options);
    const [first] = page.submissions;
    const advice = `When the cause is fixed, ${this.#options.resetAdvice}`;
    const text = first && `${first.txId} is quarantined: ${first.reason}. ${advice}`;
    this.#deps.problems.set("quarantine", text ?? null);
    this.#metrics.quarantined.set({}, first ? 1 : 0);
  }

  #job(name: string, work: (options: Options) => Promise<void>): Job {
    return new Job({ name, everyMs: () => CHECK_MS, work }, this.#deps);
  }
}
