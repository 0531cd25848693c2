import type { ResultItem, TxId, Value } from "@quorate/core";
import { BlockSpan } from "@quorate/core/internal";
import type { Chain, RecordedKeys } from "@quorate/ports";
import type { FeedCoverage, FinalRecord } from "@quorate/ports/internal";
import { Job, type JobPlan, type Running, runTogether } from "@quorate/runtime";
import {
  mayBeDeployedAt,
  min,
  type RecordedSpan,
  readRecorded,
} from "../../shared/contract/read-recorded.ts";
import type { Options, Uses } from "../../shared/uses.ts";
import type { FeedOptions, FeedWriter } from "./feed-writer.ts";

export interface RecordsDependencies extends Uses<"clock" | "logger" | "problems"> {
  readonly chain: Pick<Chain, "recordedIn" | "charterInForce">;
  readonly writer: FeedWriter;
  /** The id's value, if the node has recently read it from the contract. */
  readonly confirmed: (txId: TxId) => Value | null;
  /** Called after records were stored, since some may be unnamed. */
  readonly onStored: () => void;
}

/** Ids that the contract holds at a final block. */
interface Confirmed {
  readonly txIds: ReadonlySet<TxId>;
  readonly block: bigint;
}

export const RECORD_JOBS = {
  newer: "listing new records in the outcome feed",
  older: "listing earlier records in the outcome feed",
} as const;

/** How long a read of the contract's records counts as recent, in ms. The node polls every 10 s. */
const RECENT_MS = 30_000;
/**
 * The pause after a write, in ms, so that a busy node writes in batches. It grows with the write's
 * records, because fewer writes mean fewer syncs, and fewer copies of the index's pages.
 */
const BATCH_MS = { min: 200, perRecord: 10, max: 1_000 } as const;
/**
 * Maximum records in memory, and maximum confirmed ids. If the disk fails and more arrive, the
 * feed later reads those blocks itself.
 */
const BUFFERED_MAX = 20_000;
/**
 * Paces the feed's own reads, because voting shares the endpoints' request quota. After `burstReads`
 * reads that found no record, each further one is followed by the longer pause.
 */
const PACE = { burstReads: 200, burstMs: 50, steadyMs: 1_000 } as const;

/**
 * Brings every final record of the contract into the feed. The node reads new records anyway, and
 * passes them in. The feed itself reads only the blocks that it lacks:
 *
 *     deployment …… older …… [ the file's coverage ] …… gap …… [ passed in ] …… final head
 *
 * A new file begins at the head, so that new outcomes do not wait for old ones. A gap follows a
 * crash, a restore of the file, or a run of an older release.
 */
export class FeedRecords implements Running {
  readonly #options: FeedOptions;
  readonly #deps: RecordsDependencies;
  readonly #spans = { newer: new BlockSpan(), older: new BlockSpan() };
  readonly #jobs: { readonly newer: Job; readonly older: Job };
  /** The records that the node has read and the file lacks, as one range of blocks. */
  #passed: RecordedSpan | null = null;
  #confirmed: Confirmed[] = [];
  /** When the node's reads last reached the final head, by the monotonic clock. */
  #atHeadMs: number | null = null;
  /** When the reads in each direction last made progress, or else when this part began to run. */
  #progressMs = { newer: 0, older: 0 };
  #emptyReads = 0;
  #hasSearchedOlder = false;

  constructor(options: FeedOptions, dependencies: RecordsDependencies) {
    this.#options = options;
    this.#deps = dependencies;
    // A run handles one range of blocks, because a job's failure is reported until a run succeeds.
    const job = (name: string, hasMore: () => boolean, work: JobPlan["work"]): Job =>
      new Job({ name, everyMs: () => (hasMore() ? 0 : null), work, advisory: true }, dependencies);
    const lacksNewer = (): boolean => this.#passed !== null;
    const lacksOlder = (): boolean => this.#coverage?.hasDeployment === false;
    this.#jobs = {
      newer: job(RECORD_JOBS.newer, lacksNewer, (call) => this.#storeNewer(call)),
      older: job(RECORD_JOBS.older, lacksOlder, (call) => this.#readOlder(call)),
    };
  }

  /** Whether the file has every record up to a recent final head. */
  get isComplete(): boolean {
    const isWaiting = this.#passed !== null || this.#confirmed.length > 0;
    return this.#coverage?.hasDeployment === true && !isWaiting && this.#isRecent(this.#atHeadMs);
  }

  /** The block through which the file has all logs since the deployment. Null while it has a gap. */
  get completeThrough(): bigint | null {
    const coverage = this.#coverage;
    if (!coverage?.hasDeployment || !this.#isRecent(this.#atHeadMs)) return null;
    const hasGap = this.#passed !== null && this.#passed.fromBlock > coverage.throughBlock + 1n;
    return hasGap ? null : coverage.throughBlock;
  }

  /** Whether earlier records are being read, so that many more are about to arrive. */
  get isFilling(): boolean {
    const isFailing = this.#deps.problems.ofTasks([RECORD_JOBS.older]).length > 0;
    if (this.#coverage === null) return this.problem === null;
    // A refused range is routine: that is how the endpoints' limit is found.
    const isStuck = isFailing && !this.#isRecent(this.#progressMs.older);
    return !this.#coverage.hasDeployment && !isStuck;
  }

  /** Says so if the node has stopped passing in new records. */
  get problem(): string | null {
    if (this.#isRecent(this.#progressMs.newer)) return null;
    return this.#coverage === null
      ? "the node has read no final block of the chain yet"
      : `the node has read the contract's final records only through block ${this.#coverage.throughBlock}`;
  }

  run(options: Options): Promise<void> {
    const nowMs = this.#deps.clock.monotonicMs();
    this.#progressMs = { newer: nowMs, older: nowMs };
    return runTogether(Object.values(this.#jobs), options);
  }

  onRecorded(span: RecordedSpan): void {
    const nowMs = this.#deps.clock.monotonicMs();
    const isAtHead = span.throughBlock === span.final;
    if (isAtHead) this.#atHeadMs = nowMs;
    const before = this.#passed;
    const known = before?.throughBlock ?? this.#coverage?.throughBlock ?? -1n;
    if (isAtHead || span.throughBlock > known) this.#progressMs.newer = nowMs;
    if (span.throughBlock <= known) return;
    const isJoined =
      before !== null && span.fromBlock <= known + 1n && before.keys.length < BUFFERED_MAX;
    this.#passed = isJoined ? join(before, span) : span;
    this.#jobs.newer.wake();
  }

  onConfirmed(txIds: ReadonlySet<TxId>, block: bigint): void {
    const buffered = this.#confirmed.reduce((sum, one) => sum + one.txIds.size, 0);
    if (buffered >= BUFFERED_MAX || !this.#coverage?.hasDeployment) return;
    this.#confirmed.push({ txIds, block });
    this.#jobs.newer.wake();
  }

  /** Lists results that the contract's state holds at a block whose logs lacked their events. */
  async addOmitted(results: readonly ResultItem[]): Promise<void> {
    const { writer, logger } = this.#deps;
    const unlisted = results.filter(({ txId }) => !writer.has(txId, "result"));
    if (unlisted.length === 0) return;
    for (const { txId } of unlisted) writer.noteId(txId);
    const keys = unlisted.map(({ txId, value }) => ({ key: writer.keyOf(txId), value }));
    await this.#store(keys, this.#covered());
    logger.warn(
      "the chain endpoints have omitted the events of some results: add another provider",
      {
        key: keys[0]?.key,
        results: keys.length,
      },
    );
  }

  #isRecent(atMs: number | null): boolean {
    return atMs !== null && this.#deps.clock.monotonicMs() - atMs < RECENT_MS;
  }

  async #storeNewer(options: Options): Promise<void> {
    const passed = this.#passed;
    if (passed === null) return await this.#addConfirmed();
    const next = (this.#coverage?.throughBlock ?? passed.fromBlock - 1n) + 1n;
    if (next < passed.fromBlock) return await this.#readGap(next, passed.fromBlock - 1n, options);
    await this.#storePassed(passed);
    await this.#addConfirmed();
    const pauseMs = BATCH_MS.min + BATCH_MS.perRecord * passed.keys.length;
    await this.#deps.clock.sleep(Math.min(pauseMs, BATCH_MS.max), options);
  }

  async #storePassed(passed: RecordedSpan): Promise<void> {
    const { throughBlock, keys } = passed;
    const fromBlock = min(passed.fromBlock, throughBlock + 1n);
    const isFirst = this.#coverage === null;
    const before = this.#coverage ?? { fromBlock, throughBlock, hasDeployment: false };
    const coverage = throughBlock < before.throughBlock ? before : extend(before, passed);
    await this.#store(keys, coverage).finally(() => {
      // Keep only what the file lacks. More records may have been joined to the range meanwhile.
      const stored = this.#coverage?.throughBlock ?? -1n;
      const now = this.#passed;
      if (now === null || now.throughBlock <= stored) this.#passed = null;
      else
        this.#passed = { ...now, keys: now.keys.filter(({ block }) => !block || block > stored) };
      if (isFirst) this.#jobs.older.wake();
    });
  }

  async #readGap(fromBlock: bigint, lastBlock: bigint, options: Options): Promise<void> {
    const throughBlock = min(lastBlock, fromBlock - 1n + BigInt(this.#spans.newer.blocks));
    const read = await this.#read("newer", fromBlock, throughBlock, options);
    if (read === null) return;
    await this.#store(read.keys, extend(this.#covered(), { ...read, throughBlock }));
  }

  /**
   * Adds results that the node has found in the contract's state, although the endpoints have not
   * listed their events. An index of logs can omit one without an error.
   */
  async #addConfirmed(): Promise<void> {
    const { writer, confirmed } = this.#deps;
    const throughBlock = this.#coverage?.throughBlock ?? -1n;
    const due = this.#confirmed.filter(({ block }) => block <= throughBlock);
    const unlisted = due.flatMap(({ txIds }) =>
      [...txIds].filter((id) => !writer.has(id, "result")),
    );
    if (unlisted.length > 0) await writer.name(unlisted);
    const results = unlisted.flatMap((txId) => {
      const value = confirmed(txId);
      return value === null ? [] : { txId, value };
    });
    await this.addOmitted(results);
    this.#confirmed = this.#confirmed.filter((one) => !due.includes(one));
  }

  /** Only the deployment's event ends the search, so pruned logs never pass for an empty history. */
  async #readOlder(options: Options): Promise<void> {
    if (this.#coverage === null || this.#coverage.hasDeployment) return;
    if (!this.#hasSearchedOlder) return await this.#beginSearch(options);
    const toBlock = this.#coverage.fromBlock - 1n;
    if (toBlock < 0n)
      throw new Error(
        "the chain endpoints do not show the contract's deployment. If it is final, they have dropped old logs: add endpoints that have them, and restart the node",
      );
    const fromBlock = toBlock + 1n - min(toBlock + 1n, BigInt(this.#spans.older.blocks));
    const read = await this.#read("older", fromBlock, toBlock, options);
    if (read === null) return;
    const hasDeployment = read.hasDeployment || this.#covered().hasDeployment;
    await this.#store(read.keys, { ...this.#covered(), fromBlock, hasDeployment });
    this.#progressMs.older = this.#deps.clock.monotonicMs();
  }

  /**
   * Skips the search if the contract is younger than the covered range. If an earlier process
   * reached block 0 without finding the deployment, the search starts again, because the endpoints
   * may differ now.
   */
  async #beginSearch(options: Options): Promise<void> {
    const { fromBlock, throughBlock } = this.#covered();
    if (fromBlock === 0n)
      await this.#store([], { ...this.#covered(), fromBlock: throughBlock + 1n });
    else if (!(await mayBeDeployedAt(this.#deps.chain, fromBlock - 1n, options)))
      await this.#store([], { ...this.#covered(), hasDeployment: true });
    this.#hasSearchedOlder = true;
  }

  /** @returns null if the answer may be truncated */
  async #read(
    direction: "newer" | "older",
    fromBlock: bigint,
    toBlock: bigint,
    options: Options,
  ): Promise<RecordedKeys | null> {
    const { chain, clock } = this.#deps;
    const request = { fromBlock, toBlock, span: this.#spans[direction], isCatchingUp: true };
    const read = await readRecorded(chain, request, options);
    const isSlow = read?.keys.length === 0 && ++this.#emptyReads > PACE.burstReads;
    await clock.sleep(isSlow ? PACE.steadyMs : PACE.burstMs, options);
    return read;
  }

  get #coverage(): FeedCoverage | null {
    return this.#deps.writer.coverage;
  }

  #covered(): FeedCoverage {
    if (this.#coverage === null) throw new Error("the outcome feed covers no block yet");
    return this.#coverage;
  }

  async #store(keys: RecordedKeys["keys"], coverage: FeedCoverage): Promise<void> {
    const { writer, onStored } = this.#deps;
    const { singleEndpoint } = this.#options;
    const records = keys.map(
      ({ key, value, block = null, txHash = null }): FinalRecord => ({
        key,
        value,
        block,
        txHash,
        singleEndpoint,
      }),
    );
    await writer.addRecords(records.sort(byBlock), coverage);
    if (records.length > 0) onStored();
  }
}

function join(first: RecordedSpan, second: RecordedSpan): RecordedSpan {
  const keys = [...first.keys, ...second.keys];
  const hasDeployment = first.hasDeployment === true || second.hasDeployment === true;
  return { ...second, fromBlock: first.fromBlock, keys, hasDeployment };
}

/** Adds newer blocks. They include the deployment if the node started before that was final. */
function extend(
  before: FeedCoverage,
  { throughBlock, hasDeployment = false }: Pick<RecordedSpan, "throughBlock" | "hasDeployment">,
): FeedCoverage {
  return { ...before, throughBlock, hasDeployment: before.hasDeployment || hasDeployment };
}

const byBlock = (a: FinalRecord, b: FinalRecord): number =>
  Number((a.block ?? 0n) - (b.block ?? 0n));
