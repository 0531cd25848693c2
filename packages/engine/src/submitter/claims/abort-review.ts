import { type TxId, type TxStatus, withClaim } from "@quorate/core";
import type {
  OpenTransaction,
  SubmissionStore,
  TallyStore,
  VersionedSnapshot,
} from "@quorate/ports";
import { eachAlone, FencedError, Job, type Running } from "@quorate/runtime";
import type { SubmitterUses } from "../../delivery/uses.ts";
import type { Options } from "../../shared/uses.ts";
import { type RepairDependencies, TallyRepair } from "./tally-repair.ts";
import type { TallyView } from "../../shared/tally/tally-view.ts";
import { isVotedOn, type VotesSay } from "../../shared/evidence/votes-say.ts";

export interface AbortReviewDependencies
  extends RepairDependencies,
    SubmitterUses<"logger" | "metrics" | "problems" | "lease"> {
  readonly store: Pick<TallyStore, "read" | "readViolations" | "commit">;
  readonly view: Pick<TallyView, "status" | "adopt">;
  readonly submissions: Pick<SubmissionStore, "abort" | "abortedAmong">;
  /** Trustees may be asked to sign them. */
  readonly onAborted: () => void;
}

/** So many are looked at in one go. */
const AT_ONCE = 100;
/** What was removed is looked at again after so long, in ms. */
const REMOVED_MS = 10_000;
const REASON = "it is aborted in etcd, and the votes or the time that passed support that";

/**
 * Looks whether what is aborted in etcd is so by right: anybody who writes there can say it. Somebody must have voted
 * against the value, or t votes must be missing when the charter's deadline has passed since this process saw the
 * clock start. What is not so by right is removed. That is stored before trustees are asked to sign it, and no such id is ever claimed.
 */
export class AbortReview implements Running {
  readonly #deps: AbortReviewDependencies;
  readonly #repair: TallyRepair;
  /** From when the deadline of what is aborted counts at the earliest, by the monotonic clock. */
  readonly #seenMs = new Map<TxId, number>();
  /** When what is aborted is to be looked at. */
  readonly #dueMs = new Map<TxId, number>();
  /** What t trustees voted in time, though it was aborted in etcd, and when it is looked at again. */
  readonly #removedMs = new Map<TxId, number>();
  /** Aborted before this process led: their votes may have been purged since. */
  readonly #listed = new Set<TxId>();
  readonly #job: Job;

  constructor(dependencies: AbortReviewDependencies) {
    this.#deps = dependencies;
    this.#repair = new TallyRepair(dependencies);
    const work = (options: Options): Promise<void> => this.#review(options);
    const everyMs = (): number | null => this.#untilDueMs();
    this.#job = new Job({ name: "looking at aborts", everyMs, work }, dependencies);
  }

  run(options: Options): Promise<void> {
    return this.#job.run(options);
  }

  onView(touched: Iterable<TxId>): void {
    for (const txId of touched) {
      this.#listed.delete(txId);
      this.#note(txId, this.#deps.view.status(txId));
    }
  }

  onListed(listed: Iterable<OpenTransaction>): void {
    for (const { txId, status } of listed) {
      if (status === "ABORTED_BYZANTINE") this.#listed.add(txId);
      this.#note(txId, status);
    }
  }

  #note(txId: TxId, status: TxStatus | null): void {
    const nowMs = this.#deps.clock.monotonicMs();
    if (status === "ABORTED_BYZANTINE") {
      // Also when it is known: votes go on coming.
      this.#dueMs.set(txId, Math.max(nowMs, this.#removedMs.get(txId) ?? nowMs));
      this.#job.wake();
    } else if (status !== "COLLECTING" && status !== "THRESHOLD_REACHED") this.#forget(txId);
  }

  #forget(txId: TxId): void {
    this.#seenMs.delete(txId);
    this.#dueMs.delete(txId);
    this.#removedMs.delete(txId);
    this.#listed.delete(txId);
  }

  #untilDueMs(): number | null {
    let nextMs: number | null = null;
    for (const atMs of this.#dueMs.values()) nextMs = Math.min(nextMs ?? atMs, atMs);
    return nextMs === null ? null : Math.max(0, nextMs - this.#deps.clock.monotonicMs());
  }

  async #review(options: Options): Promise<void> {
    const { submissions, lease, clock, metrics, onAborted } = this.#deps;
    const nowMs = clock.monotonicMs();
    const due = [...this.#dueMs].flatMap(([txId, atMs]) => (atMs <= nowMs ? [txId] : []));
    if (due.length === 0) return;
    const some = due.slice(0, AT_ONCE);
    const known = await submissions.abortedAmong(some, options);
    const right: TxId[] = [];
    await eachAlone(some, async (txId) => {
      if (known.has(txId)) this.#forget(txId);
      else if (await this.#isRight(txId, nowMs, options)) right.push(txId);
    });
    if (right.length === 0) return;
    const outcome = await submissions.abort(lease, right, REASON, options);
    if (outcome.kind === "fenced") throw new FencedError();
    for (const txId of right) this.#forget(txId);
    for (const _ of outcome.aborted) metrics.claims.inc({ outcome: "abort" });
    onAborted();
  }

  async #isRight(txId: TxId, nowMs: number, options: Options): Promise<boolean> {
    const { store, seen, logger } = this.#deps;
    const read = await store.read(txId, options);
    if (withClaim(read.snapshot).status !== "ABORTED_BYZANTINE") {
      this.#dueMs.delete(txId);
      return false;
    }
    if (this.#repair.isAhead(read.snapshot)) {
      this.#dueMs.set(txId, nowMs + REMOVED_MS);
      return false;
    }
    const isVoted = isVotedOn(seen.complete(read.snapshot), this.#deps);
    if (!isVoted && this.#listed.has(txId)) {
      logger.warn("a transaction is aborted in etcd, and no vote is left that shows why", { txId });
      this.#forget(txId);
      return false;
    }
    const said = await this.#repair.votesSay(read.snapshot, options);
    if (said.backing.kind === "dissent") return true;
    if (!said.mayEnd) {
      await this.#remove(read, said, options);
      this.#seenMs.delete(txId);
      return false;
    }
    const calledMs = seen.calledMs(txId, said.charter);
    const seenMs = this.#seenMs.get(txId) ?? calledMs ?? nowMs;
    this.#seenMs.set(txId, seenMs);
    const { deadlineMs } = said.charter.rules;
    const atMs = Math.max(seenMs, calledMs ?? seenMs) + deadlineMs;
    // Votes that come after the deadline undo no abort.
    const isBacked =
      said.backing.kind === "backed" &&
      (this.#removedMs.has(txId) || seen.wereInTime(txId, said.charter, deadlineMs));
    // They are purged only long after an abort that the database knows: somebody else took them away, or there were none.
    const isEmptied = read.snapshot.votes.size === 0;
    if (isBacked || isEmptied) {
      await this.#remove(read, said, options);
      return false;
    }
    this.#dueMs.set(txId, atMs);
    return atMs <= nowMs;
  }

  async #remove(read: VersionedSnapshot, said: VotesSay, options: Options): Promise<void> {
    const { metrics, logger, clock } = this.#deps;
    const { txId } = read.snapshot;
    metrics.claims.inc({ outcome: "unfounded-abort" });
    logger.error(
      "a transaction is aborted in etcd, and the votes on it do not support that: it is open again",
      { txId, votesInEtcd: read.snapshot.votes.size, votesSay: said.backing.kind },
    );
    const nowMs = clock.monotonicMs();
    // Nobody could vote meanwhile.
    this.#seenMs.set(txId, nowMs);
    // Whoever writes it again and again is answered at this pace.
    this.#removedMs.set(txId, nowMs + REMOVED_MS);
    this.#dueMs.set(txId, nowMs + REMOVED_MS);
    await this.#repair.putRight(read, said, options);
  }
}
