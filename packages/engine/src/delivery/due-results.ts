import { type ClusterId, LIMITS, recordKeyOf, type TxId } from "@quorate/core";
import type {
  Chain,
  ChainRecord,
  OpenOutcomes,
  OpenResult,
  Sender,
  SenderStore,
} from "@quorate/ports";
import type { Options } from "../shared/uses.ts";

export interface DueResultsDependencies {
  readonly clusterId: ClusterId;
  readonly outcomes: OpenOutcomes;
  readonly chain: Pick<Chain, "recordsOf">;
  readonly submissions: Pick<SenderStore, "enqueue">;
  readonly onQueued: (txIds: readonly TxId[]) => void;
}

/** Results that a trustee takes over before it waits for them. It doubles while no other trustee delivers. */
export const SHARE = { least: 1_000, most: 16_000 } as const;

/**
 * Queues the due results that the contract lacks. One that another trustee has delivered is checked
 * again each turn until it is final, because a reorg may remove it.
 *
 * A backlog takes longer than a turn, so every trustee would step in and pay for all of it. So one
 * that is not first in turn holds back:
 *
 * - It waits another turn whenever others have recorded a full batch ahead of the first missing
 *   result. Only older results count, so none can be left out for ever.
 * - It takes one share at a time. Once that is recorded, it leaves the others another turn.
 */
export class DueResults {
  readonly #sender: Sender;
  readonly #deps: DueResultsDependencies;
  /** What it has taken over of its present share. */
  #share: TxId[] = [];
  #shareMax: number = SHARE.least;

  constructor(sender: Sender, dependencies: DueResultsDependencies) {
    this.#sender = sender;
    this.#deps = dependencies;
  }

  async queue(options: Options): Promise<void> {
    const { outcomes } = this.#deps;
    const isSteppingIn = outcomes.isSteppingIn?.() === true;
    let recordedByOthers = 0;
    for (;;) {
      if (isSteppingIn && this.#share.length >= this.#shareMax) {
        await this.#reviewShare(options);
        return outcomes.restartTurns();
      }
      const due = outcomes.dueResults(LIMITS.chainBatchMax);
      if (due.length === 0) return;
      const records = await this.#readRecords(idsOf(due), options);
      const recorded = due.filter((_, i) => records[i]);
      const missing = due.filter((_, i) => !records[i]);
      outcomes.postpone(idsOf(recorded));
      recordedByOthers += recorded.filter(({ wasPostponed }) => !wasPostponed).length;
      if (missing.length === 0) continue;
      if (isSteppingIn && recordedByOthers >= LIMITS.chainBatchMax) {
        this.#shareMax = SHARE.least;
        return outcomes.restartTurns();
      }
      await this.#enqueue(missing, options);
      if (isSteppingIn) this.#share.push(...idsOf(missing));
    }
  }

  async #enqueue(results: readonly OpenResult[], options: Options): Promise<void> {
    const { clusterId, outcomes, submissions, onQueued } = this.#deps;
    const rows = results.map(({ txId, value, epoch }) => {
      // Only etcd has revisions.
      return { txId, value, epoch, key: recordKeyOf(clusterId, txId), decisionRevision: 0n };
    });
    await submissions.enqueue(rows, this.#sender, options);
    outcomes.markHandled(idsOf(results));
    onQueued(idsOf(results));
  }

  /** Begins the next share once less than a batch of this one is missing. Those few may be stuck for good. */
  async #reviewShare(options: Options): Promise<void> {
    const { outcomes } = this.#deps;
    let missing = 0;
    for (let at = 0; at < this.#share.length; at += LIMITS.chainBatchMax) {
      const txIds = this.#share.slice(at, at + LIMITS.chainBatchMax);
      const records = await this.#readRecords(txIds, options);
      missing += txIds.filter((txId, i) => !records[i] && !outcomes.hasExpired(txId)).length;
      if (missing >= LIMITS.chainBatchMax) return;
    }
    this.#share = [];
    this.#shareMax = Math.min(2 * this.#shareMax, SHARE.most);
  }

  /** A stalled endpoint would have this trustee pay again, so one endpoint counts only while no two agree. */
  #readRecords(txIds: readonly TxId[], options: Options): Promise<readonly (ChainRecord | null)[]> {
    const { chain } = this.#deps;
    return chain
      .recordsOf(txIds, "latest", { ...options, agreed: true })
      .catch(() => chain.recordsOf(txIds, "latest", options));
  }
}

const idsOf = (results: readonly OpenResult[]): TxId[] => results.map(({ txId }) => txId);
