import {
  type ClusterId,
  describeHoles,
  LIMITS,
  recordKeyOf,
  type TxId,
  type Value,
} from "@quorate/core";
import type {
  AbortOptions,
  Chain,
  RetirementMark,
  SpentIndex,
  SpentKey,
} from "@quorate/core/ports";
import { Job, runTogether } from "@quorate/core/runtime";
import {
  agreedHead,
  checksumJob,
  type FinalEvents,
  forgetOldest,
  LATE_MS,
  type Options,
  type PollOutcome,
  type RecordFollower,
  type RecordSink,
  readSpent,
  type Uses,
} from "@quorate/engine";
import { SpentRecords } from "./spent-records.ts";

/** What a node needs in etcd mode to recognize ids whose results were removed from etcd. */
export interface SpentPorts {
  readonly index: SpentIndex;
  readonly mark: RetirementMark;
}

export interface SpentKeysOptions {
  readonly clusterId: ClusterId;
}

export interface SpentKeysDependencies extends SpentPorts, Uses<"clock" | "logger" | "problems"> {
  readonly chain: Pick<Chain, "finalizedHead" | "recordsOf">;
  /** Passes the contract's records to `sink`, and the outcome of each poll to `onPoll`. */
  readonly follower: Pick<
    RecordFollower,
    "pollMs" | "problem" | "describeLacking" | "pollNow" | "followTo"
  >;
}

export interface Lookup {
  /** The ids that the contract holds, with their values. */
  readonly spent: ReadonlyMap<TxId, Value>;
  /** The ids for which neither the index nor the contract could answer. */
  readonly unknown: ReadonlySet<TxId>;
}

/** The conditions under which an id that the index lacks counts as unused. */
export interface Caution {
  /**
   * Nothing is signed or committed on the answer, so an idle node's index may be one round old.
   * Otherwise each request of a polling client would cost a read of the contract.
   */
  readonly isOnlyShown?: boolean;
  /** Ask the contract even if the index is fresh. */
  readonly mustAsk?: boolean;
  /**
   * If the contract can't be read, require an up-to-date index, even if etcd shows that no result
   * was ever removed from etcd.
   */
  readonly needsIndex?: boolean;
}

const JOBS = {
  indexing: "indexing spent keys",
  reading: "reading the index of spent keys",
  checksums: "adding checksums to the index of spent keys",
  marking: "reading which results were removed from etcd",
  asking: "asking the contract for spent keys",
} as const;
const POLL_MS = 5_000;
/**
 * Timeout, in ms, for the contract read before a vote, and for the read of events before a
 * confirmation.
 */
const ASK_MS = 3_000;

/**
 * Tells which ids the contract holds. A hit in the index is always trusted. For a miss:
 *
 *     the index is fresh              the id is free
 *     else the contract answers       its answer counts
 *     else the index covers the mark  the id is free: nothing that the index lacks has left etcd
 *     else                            unknown
 *
 * An idle node reads less often than the index needs to stay fresh, so it may have to ask.
 *
 * The mark, stored in etcd, is the block up to which results may have been retired. While the chain
 * answers, a false mark can only make the node more careful. Once a read of the index has failed,
 * only the contract's answer shows that an id is free.
 */
export class SpentKeys {
  readonly #options: SpentKeysOptions;
  readonly #deps: SpentKeysDependencies;
  readonly #records: SpentRecords;
  /**
   * Values read directly from the contract. They may not be final, so they do not enter the index.
   */
  readonly #answers = new Map<TxId, Value>();
  /** Ids that left etcd while the index lacked them. The endpoints may have omitted their events. */
  readonly #doubted = new Set<TxId>();
  #mark: bigint | null = null;
  /**
   * How many decisions this node has seen deleted from etcd. `#removalsAtMark` is this count at the
   * last read of etcd's marker of how far results have been removed.
   */
  #removals = 0;
  #removalsAtMark = 0;
  /**
   * While true, votes do not wait for the unreachable chain. The follower clears it when the
   * chain answers again.
   */
  #isChainAway = false;
  /** Set by a failed read of the index, until the node restarts. */
  #isDamaged = false;

  constructor(options: SpentKeysOptions, dependencies: SpentKeysDependencies) {
    this.#options = options;
    this.#deps = dependencies;
    this.#records = new SpentRecords(dependencies);
  }

  /**
   * Explains why votes currently depend on reading the contract. Null if the index is sufficient.
   */
  problem({ needsIndex = false }: Caution = {}): string | null {
    const { index, follower, problems } = this.#deps;
    const effect = this.#isChainAway
      ? "votes are refused until the chain endpoints answer"
      : "the node asks the contract before it votes";
    const [damage] = problems.ofTasks([JOBS.reading]);
    if (damage !== undefined) return `${damage.text}. Meanwhile ${effect}`;
    const isNeeded = index.hasSeenRetirement() || (needsIndex && this.#isChainAway);
    if (!isNeeded || this.#records.covers(this.#mark ?? 0n)) return null;
    const coverage = index.coverage();
    const holes = coverage?.holes ?? [];
    const except =
      holes.length === 0
        ? ""
        : ` except ${follower.describeLacking(holes) ?? describeHoles(holes)}`;
    const held = coverage === null ? "no block" : `blocks 0 to ${coverage.throughBlock}${except}`;
    const failures = problems.ofTasks(Object.values(JOBS)).map(({ text }) => text);
    const causes = [follower.problem ?? [], failures]
      .flat()
      .map((text) => `; ${text}`)
      .join("");
    const lack =
      this.#mark === null
        ? "may lack results that etcd no longer has"
        : `results were removed from etcd up to block ${this.#mark}`;
    return `the index of spent keys holds ${held}, and ${lack}: ${effect}${causes}`;
  }

  /** Takes the contract's records from the follower. */
  get sink(): RecordSink {
    return this.#records;
  }

  onPoll(outcome: PollOutcome): void {
    this.#isChainAway = outcome === "failed";
    if (outcome !== "failed") this.#deps.problems.advise(JOBS.asking, null);
    if (outcome === "noFinalBlock") this.#records.onNoFinalBlock();
  }

  /** Adds final records that the contract's state has shown. They close no hole. */
  addOmitted(records: readonly SpentKey[]): void {
    this.#deps.index.add(records);
  }

  /** Keeps the index current, and polls etcd's marker of removed results, until aborted. */
  run(options: Options): Promise<void> {
    const indexing = {
      name: JOBS.indexing,
      everyMs: () => POLL_MS,
      work: (call: Options) => this.#refreshIndex(call),
    };
    const marking = {
      name: JOBS.marking,
      everyMs: () => POLL_MS,
      work: (call: Options) => this.readMark(call),
    };
    const checksums = checksumJob(JOBS.checksums, this.#deps.index, this.#deps);
    const jobs = [new Job(indexing, this.#deps), new Job(marking, this.#deps), checksums];
    return runTogether(jobs, options);
  }

  /**
   * The `Recorded` events that were read for the index. The node reuses them to confirm results.
   */
  readonly events: FinalEvents = {
    followTo: (final, { signal }) =>
      this.#withinAskTime((timeout) =>
        this.#deps.follower.followTo(final, { signal: AbortSignal.any([signal, timeout.signal]) }),
      ),
    take: (txId) => this.#records.takeRecent(recordKeyOf(this.#options.clusterId, txId)),
  };

  /** The id's value, if this node knows it without reading the chain. */
  get(txId: TxId): Value | undefined {
    return this.#indexed(txId) ?? this.#answers.get(txId);
  }

  /**
   * Whether the index alone proves that the id has no final record. A miss in an incomplete or
   * stale index does not.
   */
  isKnownFree(txId: TxId): boolean {
    // The read comes first, because its failure ends the trust.
    return this.get(txId) === undefined && this.#isTrusted && !this.#doubted.has(txId);
  }

  /**
   * Marks the index as stale if etcd was restored. A restore removes all results since the backup
   * from etcd, without advancing etcd's marker of removed results.
   */
  noteLineage(lineage: string): void {
    const { index } = this.#deps;
    const before = index.lineage();
    if (before === lineage) return;
    if (before !== null) this.#records.expire();
    index.setLineage(lineage);
  }

  /** Marks the index as stale, as after a restore. */
  noteRollback(): void {
    this.#records.expire();
  }

  /** Call when the id's decision has been removed from etcd. */
  noteRemoved(txId: TxId): void {
    this.#removals++;
    if (this.#indexed(txId) !== undefined) return;
    this.#doubted.add(txId);
    forgetOldest(this.#doubted);
  }

  async readMark(options: AbortOptions = {}): Promise<void> {
    const removals = this.#removals;
    this.#mark = await this.#deps.mark.readRetiredThrough(options);
    this.#removalsAtMark = removals;
    if (this.#mark === null) return;
    this.#deps.index.noteRetirement();
    // If etcd has removed results that are newer than the index, persist that the index is stale.
    // etcd could lose its marker of removed results before the index has caught up.
    if (this.#mark > (this.#deps.index.coverage()?.throughBlock ?? 0n)) this.#records.expire();
  }

  /**
   * Whether old results are being removed from etcd. After any decision is deleted, this is assumed
   * until etcd's marker of removed results has been read again.
   */
  get isRetiring(): boolean {
    return this.#deps.index.hasSeenRetirement() || this.#removals > this.#removalsAtMark;
  }

  /**
   * Looks up which of the ids the contract already holds. If a server fails, ids are reported as
   * `unknown` and the call does not reject.
   */
  async lookUp(txIds: readonly TxId[], caution: Caution = {}): Promise<Lookup> {
    const misses = txIds.filter((txId) => this.get(txId) === undefined);
    const isEnough = this.#isTrusted || (caution.isOnlyShown === true && this.#hasAllRemoved);
    const unsure =
      isEnough && !caution.mustAsk ? misses.filter((txId) => this.#doubted.has(txId)) : misses;
    if (unsure.length === 0 && misses.length === txIds.length)
      return { spent: new Map(), unknown: new Set() };
    const isAnswered = unsure.length === 0 || (await this.#ask(unsure, caution));
    const unknown = isAnswered ? [] : await this.#unknownWithoutChain(unsure, caution);
    // Read the values last. The index may have grown meanwhile, and the check above relied on its
    // new coverage.
    const spent = new Map<TxId, Value>();
    for (const txId of txIds) {
      const value = this.get(txId);
      if (value !== undefined) spent.set(txId, value);
    }
    const answered = new Set(isAnswered ? unsure : []);
    const open = this.#isDamaged ? txIds.filter((txId) => !answered.has(txId)) : unknown;
    return { spent, unknown: new Set(open.filter((txId) => !spent.has(txId))) };
  }

  get #isTrusted(): boolean {
    if (this.#isDamaged) return false;
    return this.#records.isFresh && (this.#mark === null || this.#records.covers(this.#mark));
  }

  /** Whether the index is as new as the follower's pace allows, and has all that has left etcd. */
  get #hasAllRemoved(): boolean {
    return !this.#isDamaged && this.#isFollowing && this.#records.covers(this.#mark ?? 0n);
  }

  #indexed(txId: TxId): Value | undefined {
    try {
      return this.#deps.index.get(recordKeyOf(this.#options.clusterId, txId));
    } catch (error) {
      this.#isDamaged = true;
      this.#deps.problems.advise(JOBS.reading, error);
      return undefined;
    }
  }

  /** @returns whether the contract has answered in time */
  async #ask(txIds: readonly TxId[], { mustAsk = false }: Caution): Promise<boolean> {
    if (this.#isChainAway) return false;
    // If the index has all that has left etcd, the endpoints need not show that they have reached
    // the mark. That saves a round trip.
    const mayLackRemoved =
      mustAsk ||
      this.#isDamaged ||
      !this.#records.covers(this.#mark ?? 0n) ||
      txIds.some((txId) => this.#doubted.has(txId));
    try {
      const read = await this.#withinAskTime((timeout) =>
        mayLackRemoved
          ? this.#readNewest(txIds, timeout)
          : readSpent(this.#deps.chain, txIds, "latest", timeout),
      );
      for (const [txId, value] of read) this.#answers.set(txId, value);
      forgetOldest(this.#answers);
      this.#deps.problems.advise(JOBS.asking, null);
      return true;
    } catch (error) {
      this.#isChainAway = true;
      this.#deps.problems.advise(JOBS.asking, error);
      return false;
    }
  }

  async #withinAskTime<T>(work: (timeout: Options) => Promise<T>): Promise<T> {
    const timeout = new AbortController();
    const cancel = this.#deps.clock.schedule(ASK_MS, () =>
      timeout.abort(new Error(`no answer within ${ASK_MS} ms`)),
    );
    try {
      return await work({ signal: timeout.signal });
    } finally {
      cancel();
    }
  }

  async #readNewest(txIds: readonly TxId[], options: Options): Promise<ReadonlyMap<TxId, Value>> {
    const { chain } = this.#deps;
    const head = await agreedHead(chain, options);
    // Endpoints that are still syncing would report every newer id as unused.
    if (head < (this.#mark ?? 0n))
      throw new Error(
        `the chain endpoints are at block ${head}, which is before ${this.#mark}, the block up to which results were removed from etcd: they may still be syncing`,
      );
    return await readSpent(chain, txIds, head, options);
  }

  async #unknownWithoutChain(
    txIds: readonly TxId[],
    { needsIndex }: Caution,
  ): Promise<readonly TxId[]> {
    if (needsIndex && !this.#records.covers(0n)) return txIds;
    if (!this.isRetiring) return [];
    try {
      await this.readMark();
    } catch {
      // The job that polls the same etcd key reports this failure.
      return txIds;
    }
    if (!this.isRetiring) return [];
    if (!this.#records.covers(this.#mark ?? 0n)) return txIds;
    return txIds.filter((txId) => this.#doubted.has(txId));
  }

  /** Polls sooner than the follower would, while votes depend on reading the contract. */
  async #refreshIndex(options: Options): Promise<void> {
    if (this.#isFollowing && this.#doubted.size === 0) return;
    await this.#deps.follower.pollNow(options);
    if (this.#isFollowing) await this.#resolveDoubts(options);
  }

  /** Whether the follower's polls reach the final block on time. */
  get #isFollowing(): boolean {
    return this.#records.ageMs < this.#deps.follower.pollMs + LATE_MS && !this.#isChainAway;
  }

  /**
   * Adds ids to the index that have left etcd and are in the contract, although no event was seen
   * for them.
   */
  async #resolveDoubts(options: Options): Promise<void> {
    const { index, logger } = this.#deps;
    while (this.#doubted.size > 0) {
      const some = [...this.#doubted.values().take(LIMITS.chainBatchMax)];
      const missing = some.filter((txId) => this.#indexed(txId) === undefined);
      const found = missing.length === 0 ? [] : [...(await this.#readNewest(missing, options))];
      index.add(
        found.map(([txId, value]) => ({ key: recordKeyOf(this.#options.clusterId, txId), value })),
      );
      for (const txId of some) this.#doubted.delete(txId);
      if (found.length > 0)
        logger.warn(
          "results were removed from etcd before the chain endpoints showed their events, so the node read them from the contract. If this recurs, rebuild the node's index of recorded ids: see docs/operate/recovery.md#rebuild-the-index-of-spent-keys",
          { txId: found[0]?.[0], results: found.length },
        );
    }
  }
}
