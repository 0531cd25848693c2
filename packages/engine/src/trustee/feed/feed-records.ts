import {
  type BlockRange,
  type Coverage,
  cover,
  describeHoles,
  type ResultItem,
  type Rewind,
  reachesDeployment,
  rewound,
  type TxId,
  type Value,
} from "@quorate/core";
import type { FinalRecord, RecordedKeys, SpentKey } from "@quorate/core/ports";
import { Job, type Running } from "@quorate/core/runtime";
import type { Options, Uses } from "../../shared/uses.ts";
import type { FollowerStatus } from "../records/record-follower.ts";
import type { RecordedSpan, RecordSink } from "../records/record-sink.ts";
import type { FeedOptions, FeedWriter } from "./feed-writer.ts";

export interface RecordsDependencies extends Uses<"clock" | "logger" | "problems"> {
  readonly follower: FollowerStatus;
  readonly writer: FeedWriter;
  /** The id's value, if the node has recently read it from the contract. */
  readonly confirmed: (txId: TxId) => Value | null;
  /** Called before records are stored. */
  readonly onStoring: () => void;
  /** Called after records were stored, since some may be unnamed. */
  readonly onStored: () => void;
  /** Called after a rewind was stored, since results may be lost. */
  readonly onRewound: () => void;
  /** Called with final records that the contract's state has shown, and the logs have not. */
  readonly onOmitted?: ((records: readonly SpentKey[]) => void) | undefined;
}

/** Ids that the contract holds at a final block. */
interface Confirmed {
  readonly txIds: ReadonlySet<TxId>;
  readonly block: bigint;
}

export const RECORD_JOB = "listing the contract's records in the outcome feed";

/** A read of the contract's records counts as recent until the next poll is this many ms late. */
const GRACE_MS = 25_000;
/**
 * The pause after a write, in ms, so that a busy node writes in batches. It grows with the write's
 * records, because fewer writes mean fewer syncs, and fewer copies of the index's pages.
 */
const BATCH_MS = { min: 200, perRecord: 10, max: 1_000 } as const;
/**
 * Maximum records in memory, and maximum confirmed ids. If the disk fails and more records arrive,
 * they are dropped, and leave a hole.
 */
const BUFFERED_MAX = 20_000;
/** The same for ranges of blocks. */
const SPANS_MAX = 1_000;

/**
 * Writes the records that the follower reads into the feed, in batches. They wait in memory, so a
 * slow or failing disk never holds up the follower.
 */
export class FeedRecords implements Running, RecordSink {
  readonly #options: FeedOptions;
  readonly #deps: RecordsDependencies;
  readonly #job: Job;
  /** The ranges that the follower has read and the file lacks, in the order of their arrival. */
  #spans: readonly RecordedSpan[] = [];
  #confirmed: readonly Confirmed[] = [];
  /** The coverage that the file has yet to give up. The follower does not store each such step. */
  #takenBack: readonly Rewind[] = [];
  /** When the follower last reached the final block, by the monotonic clock. */
  #atHeadMs: number | null = null;
  /** When it last read newer blocks, or else when this part began to run. Null before that. */
  #progressMs: number | null = null;
  #isRunning = false;

  constructor(options: FeedOptions, dependencies: RecordsDependencies) {
    this.#options = options;
    this.#deps = dependencies;
    const plan = {
      name: RECORD_JOB,
      everyMs: (): null => null,
      work: (call: Options): Promise<void> => this.#work(call),
      advisory: true,
    };
    this.#job = new Job(plan, dependencies);
  }

  /** What the file will cover once it has stored all that waits. */
  get coverage(): Coverage | null {
    if (!this.#isRunning) return null;
    const stored = this.#deps.writer.coverage;
    const rewinds = [...this.#newRewinds(), ...this.#takenBack];
    return this.#spans.reduce(cover, stored && rewinds.reduce(rewound, stored));
  }

  get hasRoom(): boolean {
    return this.#isRunning && this.#load < 0.5;
  }

  /** Whether the file has every record that the node can get, up to a recent final block. */
  get isComplete(): boolean {
    const isWaiting = this.#spans.length > 0 || this.#confirmed.length > 0;
    return !isWaiting && this.completeThrough !== null;
  }

  /** The block through which the file has all logs that the endpoints serve. Null until it has. */
  get completeThrough(): bigint | null {
    const { writer, follower } = this.#deps;
    const isSettled = follower.final !== null && this.#newRewinds().length === 0;
    if (!isSettled || this.isFilling || !this.#isRecent(this.#atHeadMs)) return null;
    return writer.coverage?.throughBlock ?? null;
  }

  /** Whether earlier records are being read, so that many more are about to arrive. */
  get isFilling(): boolean {
    const { writer, follower } = this.#deps;
    if (writer.coverage === null) return this.problem === null;
    return follower.isFilling([...writer.coverage.holes, ...this.#holes]);
  }

  /** What the feed is reading, if it is not complete. */
  get waiting(): string {
    const holes = this.#holes;
    return holes.length > 0 && this.isFilling
      ? `it reads the contract's earlier records, and still lacks ${describeHoles(holes)}`
      : "it reads the contract's newest records";
  }

  /** Says so if the follower has stopped passing in new records. */
  get problem(): string | null {
    if (this.#isRecent(this.#progressMs)) return null;
    const { coverage } = this.#deps.writer;
    return coverage === null
      ? "the node has read no final block of the chain yet"
      : `the node has read the contract's final records only through block ${coverage.throughBlock}`;
  }

  /** Names the holes that the follower can't fill. */
  get lacking(): string | null {
    const holes = this.#deps.follower.describeLacking(this.#holes);
    return holes && `the feed may lack results of ${holes}`;
  }

  run(options: Options): Promise<void> {
    this.#isRunning = true;
    this.#progressMs = this.#deps.clock.monotonicMs();
    return this.#job.run(options);
  }

  onRecorded(span: RecordedSpan): void {
    const { clock } = this.#deps;
    const before = this.coverage;
    const isNewer = span.throughBlock > (before?.throughBlock ?? -1n);
    if (span.headAtMs !== null) this.#atHeadMs = clock.monotonicMs();
    if (span.headAtMs !== null || isNewer) this.#progressMs = clock.monotonicMs();
    const fillsHole = before?.holes.some(
      (hole) => hole.fromBlock <= span.throughBlock && span.fromBlock <= hole.throughBlock,
    );
    if (!isNewer && !fillsHole) return;
    this.#spans = this.#load < 1 ? [...this.#spans, span] : [span];
    this.#job.wake();
  }

  /** The job reads the rewind from the follower, which also keeps those that a closed feed missed. */
  onRewind(rewind: Rewind): void {
    if (this.#isRunning) this.#takenBack = [...this.#takenBack, rewind];
    this.#spans = [];
    this.#confirmed = [];
    this.#atHeadMs = null;
    this.#job.wake();
  }

  onConfirmed(txIds: ReadonlySet<TxId>, block: bigint): void {
    const buffered = this.#confirmed.reduce((sum, one) => sum + one.txIds.size, 0);
    // A new feed is compared with the contract's state once it has been built.
    const isBuilding = !reachesDeployment(this.#deps.writer.coverage) && this.isFilling;
    if (buffered >= BUFFERED_MAX || isBuilding) return;
    this.#confirmed = [...this.#confirmed, { txIds, block }];
    this.#job.wake();
  }

  /** Lists results that the contract's state holds at a block whose logs lacked their events. */
  async addOmitted(results: readonly ResultItem[]): Promise<void> {
    const { writer, logger, onOmitted } = this.#deps;
    const unlisted = results.filter(({ txId }) => !writer.has(txId, "result"));
    if (unlisted.length === 0 || writer.coverage === null) return;
    for (const { txId } of unlisted) writer.noteId(txId);
    const keys = unlisted.map(({ txId, value }) => ({ key: writer.keyOf(txId), value }));
    onOmitted?.(keys);
    await this.#store(keys, writer.coverage);
    logger.warn(
      "the chain endpoints have omitted the events of some results: add another provider",
      { key: keys[0]?.key, results: keys.length },
    );
  }

  get #holes(): readonly BlockRange[] {
    return this.coverage?.holes ?? [];
  }

  /** How full the memory for records is, from 0 to 1. */
  get #load(): number {
    const records = this.#spans.reduce((sum, { keys }) => sum + keys.length, 0);
    return Math.max(records / BUFFERED_MAX, this.#spans.length / SPANS_MAX);
  }

  #newRewinds(): readonly Rewind[] {
    const { follower, writer } = this.#deps;
    return follower.rewinds.filter(({ atMs }) => atMs > (writer.rewind?.atMs ?? 0));
  }

  #isRecent(atMs: number | null): boolean {
    const { clock, follower } = this.#deps;
    return atMs !== null && clock.monotonicMs() - atMs < follower.pollMs + GRACE_MS;
  }

  async #work(options: Options): Promise<void> {
    const { writer, follower, clock, onRewound } = this.#deps;
    for (const rewind of this.#newRewinds()) {
      writer.addRewind(rewind);
      onRewound();
    }
    const spans = new Set(this.#spans);
    const takenBack = this.#takenBack.length;
    const keys = this.#spans.flatMap((span) => span.keys);
    const { coverage } = this;
    if (spans.size + takenBack > 0 && coverage !== null) await this.#store(keys, coverage);
    this.#takenBack = this.#takenBack.slice(takenBack);
    this.#spans = this.#spans.filter((span) => !spans.has(span));
    follower.fillHoles();
    await this.#addConfirmed();
    if (spans.size === 0) return;
    const pauseMs = BATCH_MS.min + BATCH_MS.perRecord * keys.length;
    await clock.sleep(Math.min(pauseMs, BATCH_MS.max), options);
  }

  /**
   * Adds results that the node has found in the contract's state, although the endpoints have not
   * listed their events. An index of logs can omit one without an error.
   */
  async #addConfirmed(): Promise<void> {
    const { writer, confirmed } = this.#deps;
    if (this.#confirmed.length === 0) return;
    const throughBlock = writer.coverage?.throughBlock ?? -1n;
    const due = this.#confirmed.filter(({ block }) => block <= throughBlock);
    const unlisted = due.flatMap(({ txIds }) =>
      [...txIds].filter((id) => !writer.has(id, "result")),
    );
    // Their events may be in a hole that is about to be filled.
    if (unlisted.length > 0 && this.isFilling) return;
    if (unlisted.length > 0) await writer.name(unlisted);
    const results = unlisted.flatMap((txId) => {
      const value = confirmed(txId);
      return value === null ? [] : { txId, value };
    });
    if (this.#newRewinds().length === 0) await this.addOmitted(results);
    this.#confirmed = this.#confirmed.filter((one) => !due.includes(one));
  }

  async #store(keys: RecordedKeys["keys"], coverage: Coverage): Promise<void> {
    const { writer, onStoring, onStored } = this.#deps;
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
    onStoring();
    await writer.addRecords(records.sort(byBlock), coverage);
    if (records.length > 0) onStored();
  }
}

const byBlock = (a: FinalRecord, b: FinalRecord): number =>
  Number((a.block ?? 0n) - (b.block ?? 0n));
