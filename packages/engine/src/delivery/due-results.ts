import { type ClusterId, LIMITS, recordKeyOf, type TxId } from "@quorate/core";
import type {
  Chain,
  ChainRecord,
  Clock,
  OpenOutcomes,
  OpenResult,
  Sender,
  SenderStore,
} from "@quorate/core/ports";
import type { Options } from "../shared/uses.ts";

export interface DueResultsDependencies {
  readonly clusterId: ClusterId;
  readonly clock: Clock;
  readonly outcomes: OpenOutcomes;
  readonly chain: Pick<Chain, "recordsOf">;
  readonly submissions: Pick<SenderStore, "enqueue">;
  /**
   * Called after results are queued for delivery.
   * @param readAtMs when the contract was seen to lack these results, by the monotonic clock
   */
  readonly onQueued: (txIds: readonly TxId[], readAtMs: number) => void;
}

/**
 * Minimum and maximum size of a share: the results that a backup trustee queues before it waits for
 * them to be recorded. The size doubles while no other trustee delivers.
 */
export const SHARE = { least: 1_000, most: 16_000 } as const;
/**
 * Maximum unrecorded results that a trustee queues while it is the first in turn to deliver. This
 * is enough for 16 unmined transactions (`LIMITS.nonceWindowMax`), plus four batches.
 */
export const AHEAD_MAX = 4_000;
/**
 * Delays, in ms, that apply once `AHEAD_MAX` results are queued. `poll` is the interval for
 * checking whether the oldest batch is recorded. After `stuck`, queueing continues anyway, because
 * that batch may never be recorded.
 */
const AHEAD_MS = { poll: 1_000, stuck: 60_000 } as const;

/**
 * Queues the results that it is this trustee's turn to deliver, unless the contract has them. A
 * result that another trustee has delivered is checked again each turn until it is final, because a
 * reorg may remove it.
 *
 * A backlog takes longer than a turn to deliver, so every trustee would step in and pay for all of
 * it. To avoid that, a backup (a trustee that is not first in turn) holds back:
 *
 * - It waits another turn whenever others have recorded a full batch ahead of the first missing
 *   result. Only older results count, so none can be left out for ever.
 * - It queues one `SHARE` at a time. Once that is recorded, it gives the others another turn.
 *
 * A queued result is sent even if the turn has passed on. The first in turn may only be covering for
 * a trustee that is restarting, so it too queues a backlog gradually.
 */
export class DueResults {
  readonly #sender: Sender;
  readonly #deps: DueResultsDependencies;
  /**
   * The results that this node has queued as a backup for other trustees, up to the current limit
   * (see `SHARE`).
   */
  #share: TxId[] = [];
  #shareMax: number = SHARE.least;
  /** The position of the first result that this node has neither queued nor found recorded. */
  #reached = 0;
  /** The newest results that this node has queued while first in turn, oldest first. */
  readonly #ahead: TxId[] = [];
  #queuedAtMs = 0;

  constructor(sender: Sender, dependencies: DueResultsDependencies) {
    this.#sender = sender;
    this.#deps = dependencies;
  }

  /**
   * Queues the results that this node must now deliver.
   * @param before nothing is queued until this promise resolves. The contract is read meanwhile
   */
  async queue(options: Options, before?: Promise<void>): Promise<void> {
    const { outcomes, clock, onQueued } = this.#deps;
    let recordedByOthers = 0;
    for (;;) {
      const isSteppingIn = outcomes.isSteppingIn();
      if (isSteppingIn && this.#share.length >= this.#shareMax) {
        await this.#reviewShare(options);
        return outcomes.restartTurns();
      }
      if (!isSteppingIn && !(await this.#makeRoomAhead(options)))
        return clock.sleep(AHEAD_MS.poll, options);
      const due = outcomes.dueResults(LIMITS.chainBatchMax);
      const last = due.at(-1);
      if (last === undefined) return;
      const records = await this.#readRecords(idsOf(due), options);
      const readAtMs = clock.monotonicMs();
      const missing = due.filter((_, i) => !records[i]);
      outcomes.postpone(idsOf(due.filter((_, i) => records[i])));
      recordedByOthers += this.#advanceTo(missing[0] ?? last);
      if (missing.length === 0) continue;
      if (isSteppingIn && recordedByOthers >= LIMITS.chainBatchMax) {
        this.#shareMax = SHARE.least;
        return outcomes.restartTurns();
      }
      await before;
      await this.#enqueue(missing, options);
      onQueued(idsOf(missing), readAtMs);
      this.#reached = Math.max(this.#reached, last.position + 1);
      this.#queuedAtMs = clock.monotonicMs();
      (isSteppingIn ? this.#share : this.#ahead).push(...idsOf(missing));
    }
  }

  /**
   * Advances `#reached` to this result's position. Positions are used because a result that another
   * trustee finalizes quickly is never offered to this node.
   * @returns how many results were skipped, capped at the number of unfinished results ahead of
   * this one
   */
  #advanceTo({ position, openBefore }: OpenResult): number {
    const passed = Math.max(0, position - this.#reached);
    this.#reached += passed;
    return Math.min(passed, openBefore);
  }

  /**
   * Checks whether fewer than `AHEAD_MAX` queued results are unrecorded. Only the oldest result is
   * read from the contract, and it stands for its whole batch.
   * @returns whether another batch may be queued
   */
  async #makeRoomAhead(options: Options): Promise<boolean> {
    const { outcomes, clock } = this.#deps;
    if (this.#ahead.length < AHEAD_MAX) return true;
    const oldest = this.#ahead.slice(0, 1);
    const isStuck = clock.monotonicMs() - this.#queuedAtMs >= AHEAD_MS.stuck;
    if (!isStuck && !oldest.some((txId) => outcomes.hasExpired(txId))) {
      const [record] = await this.#readRecords(oldest, options);
      if (!record) return false;
    }
    this.#ahead.splice(0, LIMITS.chainBatchMax);
    return true;
  }

  async #enqueue(results: readonly OpenResult[], options: Options): Promise<void> {
    const { clusterId, outcomes, submissions } = this.#deps;
    const rows = results.map(({ txId, value, epoch }) => {
      // Only etcd has revisions.
      return { txId, value, epoch, key: recordKeyOf(clusterId, txId), decisionRevision: 0n };
    });
    await submissions.enqueue(rows, this.#sender, options);
    outcomes.markHandled(idsOf(results));
  }

  /**
   * Lets this node queue its next `SHARE` of results once the current share is nearly recorded. A
   * remainder of less than one batch is ignored, because it may be stuck permanently.
   */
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

  /**
   * Reads the contract's records from endpoints that agree, because one stalled endpoint would make
   * this trustee pay for recorded results again. Falls back to a single endpoint if that read
   * fails.
   */
  #readRecords(txIds: readonly TxId[], options: Options): Promise<readonly (ChainRecord | null)[]> {
    const { chain } = this.#deps;
    return chain
      .recordsOf(txIds, "latest", { ...options, agreed: true })
      .catch(() => chain.recordsOf(txIds, "latest", options));
  }
}

const idsOf = (results: readonly OpenResult[]): TxId[] => results.map(({ txId }) => txId);
