import { quorumOf } from "@quorate/core";
import type { ChangeSet, FinalityMode, LedgerDatabase, LedgerFiles } from "@quorate/core/ports";
import { Job, type JobDependencies, runTogether } from "@quorate/core/runtime";
import { type Check, ClaimFeed, MovingAverage, type Options, Sources } from "@quorate/engine";
import {
  CheckpointPace,
  type HealthDependencies,
  headIn,
  isLonger,
  LedgerCopy,
  LedgerError,
  LedgerHealth,
  originOf,
  parseReply,
  Round,
  readText,
  Shard,
  StaleLedgerError,
  tileIn,
} from "@quorate/ledger";
import { cutTile } from "@quorate/ledger/tlog";
import { LRUCache } from "lru-cache";
import { countChanges } from "../history/change-bytes.ts";
import type { LedgerFollower, StagedEntries } from "../history/projector.ts";
import { Appender, type AppenderDependencies } from "./appender.ts";
import { type CertificationDependencies, RollCall } from "./certification.ts";
import { ChainFacts, type ChainFactsDependencies } from "./chain-facts.ts";
import { hasLostLastCommit } from "./last-commit.ts";

export interface WriterOptions {
  readonly finality: FinalityMode;
  /** How often a checkpoint is stored in the contract (anchored), in ms. */
  readonly anchorMs: number;
  /**
   * The challenge with which the writer asks trustees for their last cosigned checkpoint. It must
   * differ with each start of a process.
   */
  readonly rollCall: string;
}

export type WriterDependencies = AppenderDependencies &
  CertificationDependencies &
  ChainFactsDependencies &
  HealthDependencies &
  JobDependencies & {
    readonly files: LedgerDatabase;
    /** The trustees' copies, from which a restored database fetches the entries that it lacks. */
    readonly sources: readonly LedgerFiles[];
  };

/**
 * Minimum time between two checkpoints, in ms. An unanswered request is repeated after
 * `ASK_AGAIN_MS`.
 */
const ROUND_MS = 1_000;
const ASK_AGAIN_MS = 5_000;
/**
 * How long requests must stay unanswered while etcd takes writes, before a gap may be entered, in ms.
 * Trustees can't reply to a full etcd, and may still have the compacted commits in memory.
 */
const GAP_AFTER_MS = 2 * ASK_AGAIN_MS;
const STRAGGLERS_MS = 2_000;
/**
 * After this many changes in etcd, a checkpoint does not wait for `CheckpointPace`. Trustees buffer
 * the changes in memory until they cosign, and a round's fixed cost is small beside so many.
 */
const UNPACED_CHANGES = 1_000;
/** The size of the cache of recent tiles: two seconds of 50,000 votes a second. */
const RECENT_BYTES = 16_000_000;
const CHAIN_MS = 2_000;
/**
 * The delay after an attempt to anchor, in ms, because a failed attempt may have cost gas. A
 * shorter `anchorMs` replaces it.
 */
const ANCHOR_RETRY_MS = 60_000;

/**
 * The ledger's writer. It runs with the projector, which stores its entries together with history.
 * Its failures block neither history nor votes, and it catches up from etcd afterwards.
 *
 *     roll call → refill → append ⇄ certify → anchor
 */
export class LedgerWriter implements LedgerFollower {
  readonly #options: WriterOptions;
  readonly #deps: WriterDependencies;
  readonly #feed: ClaimFeed;
  readonly #health: LedgerHealth;
  #rollCall: RollCall;
  /** How often this writer has started over. Each roll call needs a new challenge. */
  #reloads = 0;
  readonly #facts: ChainFacts;
  readonly #certify: Job;
  readonly #tiles = new LRUCache<string, Uint8Array>({
    maxSize: RECENT_BYTES,
    sizeCalculation: (bytes) => bytes.length,
  });
  /**
   * Null until a quorum of trustees has reported its last checkpoints, and the store has every
   * reported entry that may have been certified.
   */
  #open: { readonly copy: LedgerCopy; readonly appender: Appender } | null = null;
  /**
   * True from `prepare` until its entries are stored, while the in-memory ledger is ahead of the
   * store. Initially true, because a gap entry may be due.
   */
  #isAppending = true;
  #appendProblem: string | null = null;
  #storeProblem: string | null = null;
  #anchorProblem: string | null = null;
  #wakeProjector = (): void => {};
  #round: Round | null = null;
  #certified: string | null = null;
  /** A certified round that the trustees have not been told about yet. */
  #untold: Round | null = null;
  #askedMs = Number.NEGATIVE_INFINITY;
  /**
   * When the first unanswered request was stored in etcd. A certified checkpoint or a failed write
   * resets it to null.
   */
  #unansweredSinceMs: number | null = null;
  #roundMs = Number.NEGATIVE_INFINITY;
  readonly #pace = new CheckpointPace();
  #changesSinceRound = 0;
  readonly #answerMs = new MovingAverage();
  /**
   * The round whose anchor is being signed. It is kept after certification, because a trustee may
   * cosign but withhold its signature for the contract.
   */
  #anchoring: Round | null = null;
  #anchorAfterMs = 0;

  constructor(options: WriterOptions, dependencies: WriterDependencies) {
    this.#options = options;
    this.#deps = dependencies;
    this.#feed = new ClaimFeed(dependencies);
    this.#health = new LedgerHealth(dependencies);
    this.#rollCall = new RollCall(options.rollCall, dependencies);
    this.#facts = new ChainFacts(options.finality, dependencies);
    const work = (call: Options): Promise<void> => this.#noting(this.#certifyOnce(call), call);
    this.#certify = this.#job("certifying the ledger", () => this.#pollMs(), work);
  }

  run(wakeProjector: () => void, options: Options): Promise<void> {
    this.#wakeProjector = wakeProjector;
    const everyMs = (): number => this.#paced(CHAIN_MS);
    const read = this.#job("reading final results", everyMs, (call) => this.#readChain(call));
    const anchor = this.#job("anchoring the ledger", everyMs, (call) => this.#sendAnchor(call));
    return runTogether([this.#certify, read, anchor], options);
  }

  /**
   * Keeps in memory the commits that the stored ledger lacks. Call it while history
   * is copied without a lease: any submitter may then compact etcd, and any may be elected. It must
   * have ended before `run` is called.
   */
  async readAhead(options: Options): Promise<void> {
    const { files, logger } = this.#deps;
    try {
      const head = await files.head(options);
      await this.#feed.readAhead(head?.next ?? { revision: 1, step: 0 }, options);
    } catch (error) {
      if (!options.signal.aborted)
        logger.warn("the commits that the ledger lacks could not be kept in memory", { error });
    }
  }

  #job(name: string, everyMs: () => number, work: (call: Options) => Promise<void>): Job {
    return new Job({ name, everyMs, work, advisory: true }, this.#deps);
  }

  /**
   * The delay until the next check for a due round, in ms. It is shortened if `CheckpointPace`
   * allows a round sooner.
   */
  #pollMs(): number {
    const waitMs = Math.ceil(this.#pace.dueMs - this.#deps.clock.monotonicMs());
    return waitMs > 0 ? Math.min(waitMs, ROUND_MS / 2) : ROUND_MS / 2;
  }

  /**
   * Stretches an interval while trustees answer slowly. A round costs about the same for few
   * entries as for many, so busy trustees get fewer rounds.
   */
  #paced(leastMs: number): number {
    return Math.max(leastMs, Math.min(2 * this.#answerMs.value, ASK_AGAIN_MS));
  }

  /**
   * Returns a recently committed tile from the cache, since all trustees are about to fetch it.
   * Null means read the database.
   */
  recentTile(path: string): Uint8Array | null {
    const named = tileIn(path);
    const bytes = named && this.#tiles.get(named.full);
    return bytes ? cutTile(named.tile, bytes) : null;
  }

  /**
   * Call when the ledger's files are damaged. Nothing more is signed until the process has
   * restarted and replayed its entries.
   */
  noteDamage(reason: string): void {
    this.#health.break(reason);
  }

  check(): Check {
    const check = this.#health.check();
    const detail = this.#anchorProblem;
    return check.ok && detail !== null ? { ...check, ok: false, detail } : check;
  }

  onWatch(after: bigint): void {
    this.#feed.restart(Number(after));
  }

  /** Discards the ledger in memory, and starts over with a roll call, as a new process would. */
  onOvertaken(): void {
    if (this.#open === null) return;
    this.#rollCall = new RollCall(`${this.#options.rollCall}.${++this.#reloads}`, this.#deps);
    this.#open = null;
    this.#isAppending = true;
    this.#round = null;
    this.#untold = null;
    this.#unansweredSinceMs = null;
    this.#askedMs = Number.NEGATIVE_INFINITY;
    this.#certify.wake();
  }

  onChanges(set: ChangeSet): void {
    this.#feed.onChanges(set);
    this.#changesSinceRound += countChanges(set);
    for (const change of set.changes) {
      if (change.kind !== "ledger" || change.nodeId === null) continue;
      const reply = parseReply(change.text);
      if (!reply.ok) continue;
      if (this.#open === null)
        this.#rollCall.take(change.nodeId, reply.value, this.#deps.config().set);
      for (const round of new Set([this.#round, this.#anchoring]))
        round?.take(change.nodeId, reply.value);
      if (this.#open === null || this.#round?.certified) this.#certify.wake();
    }
  }

  async prepare(
    revision: bigint,
    options: Options,
    isRolledBack = false,
  ): Promise<StagedEntries | null> {
    if (this.#open === null) return null;
    const { copy, appender } = this.#open;
    if (isRolledBack) appender.noteRollback();
    this.#isAppending = true;
    let hasMore = false;
    try {
      hasMore = await appender.advance(Math.min(Number(revision), this.#feed.revision), options);
      this.#appendProblem = null;
    } catch (error) {
      if (options.signal.aborted || !(error instanceof Error)) throw error;
      this.#appendProblem = `no ledger entries are being written: ${error.message}`;
    }
    if (copy.fold.isEmpty) return null;
    const { append, stored } = copy.stage(appender.next);
    return {
      append,
      coversRollback: appender.hasBegun,
      refused: (error) => {
        this.#storeProblem = `PostgreSQL refuses its entries: ${error.message}`;
      },
      stored: () => {
        stored();
        for (const [path, bytes] of append.tiles)
          this.#tiles.set(tileIn(`${append.head.year}/${path}`)?.full ?? path, bytes);
        this.#storeProblem = null;
        this.#isAppending = false;
        // Start the round here, because under load the next batch begins at once and would block
        // it.
        this.#beginRound(copy);
        if (hasMore) this.#wakeProjector();
      },
    };
  }

  async #noting(work: Promise<void>, { signal }: Options): Promise<void> {
    await work.catch((error: unknown) => {
      if (signal.aborted || !(error instanceof Error)) throw error;
      if (error instanceof LedgerError) this.#health.break(error.message);
      else this.#health.fail(error.message);
      throw error;
    });
  }

  async #certifyOnce(options: Options): Promise<void> {
    const { files, exchange, clock } = this.#deps;
    const open = this.#open;
    if (open === null) return await this.#begin(options);
    const problem = this.#appendProblem ?? this.#storeProblem;
    if (problem !== null) {
      this.#health.fail(problem);
      this.#wakeProjector();
    }
    this.#beginRound(open.copy);
    const done = this.#round;
    const certified = done?.certified ?? null;
    if (done !== null && certified !== null) {
      const tookMs = Math.min(clock.monotonicMs() - done.beganMs, ASK_AGAIN_MS);
      await files.put("checkpoint", certified, options);
      if (open !== this.#open) return;
      this.#answerMs.add(tookMs, 10);
      [this.#certified, this.#untold] = [certified, done];
      this.#unansweredSinceMs = null;
      if (this.#round === done) this.#round = null;
      if (problem === null) this.#health.succeed();
      this.#beginRound(open.copy);
    }
    // The next round's request also announces the last certified checkpoint.
    const round = this.#round ?? this.#untold;
    const isLate = clock.monotonicMs() - this.#askedMs >= ASK_AGAIN_MS;
    if (round === null || (this.#untold === null && !isLate)) return;
    try {
      await exchange.request(JSON.stringify(round.request(this.#certified)), options);
    } catch (error) {
      this.#unansweredSinceMs = null;
      throw error;
    }
    this.#untold = null;
    if (round !== this.#round) return;
    this.#askedMs = clock.monotonicMs();
    this.#unansweredSinceMs ??= this.#askedMs;
    if (round.certified !== null || this.#askedMs - round.beganMs < ASK_AGAIN_MS) return;
    this.#health.fail(round.progress);
    if (this.#askedMs - this.#unansweredSinceMs < GAP_AFTER_MS) return;
    const revision = await this.#agreedRevision(open.copy, options);
    if (await open.appender.excuseIfLost(revision, options)) this.#wakeProjector();
  }

  /**
   * The revision of the last certified entry, or of a later gap. Trustees compare everything after
   * it with etcd.
   */
  async #agreedRevision({ fold }: LedgerCopy, options: Options): Promise<number> {
    const [head, { gap, shard }] = [headIn(this.#certified ?? ""), fold.state];
    if (gap !== null && isLonger({ year: shard.year, size: gap.seq + 1 }, head))
      return gap.revision;
    if (head === null) return 1;
    return (await new Shard(this.#deps.files, head, options).entry(head.size - 1)).entry.revision;
  }

  /**
   * Starts a round of cosigning if one is due. A round without a quorum is replaced by a longer
   * one, which may include the charter or gap that trustees wait for.
   */
  #beginRound(copy: LedgerCopy): void {
    const { clock, sendAnchor } = this.#deps;
    const { head, fold } = copy;
    const pauseMs = this.#round === null ? this.#paced(ROUND_MS) : 2 * ASK_AGAIN_MS;
    if (this.#health.modes.isBroken) return;
    if (head === null || this.#isAppending || fold.charter === null || this.#round?.certified)
      return;
    const awaited = Math.max(fold.state.charterSeqs.at(-1) ?? 0, fold.state.gap?.seq ?? 0);
    const hasAwaited = awaited >= (this.#round?.head.size ?? Infinity);
    if (clock.monotonicMs() < this.#roundMs + pauseMs && !hasAwaited) return;
    const isUrgent = hasAwaited || this.#changesSinceRound >= UNPACED_CHANGES;
    if (clock.monotonicMs() < this.#pace.dueMs && !isUrgent) return;
    const { shard, anchor } = fold.state;
    const wantsAnchor =
      sendAnchor !== null &&
      this.#anchoring === null &&
      !this.#facts.awaitsAnchor &&
      clock.monotonicMs() >= this.#anchorAfterMs &&
      clock.nowMs() >= (anchor ?? shard).timeMs + this.#options.anchorMs &&
      // Do not anchor an idle ledger, whose only new entry is the previous anchor.
      shard.before + head.size > (anchor?.size ?? 0) + 1;
    const last = this.#round?.head ?? headIn(this.#certified ?? "");
    if (!isLonger(head, last) && !(wantsAnchor && this.#round === null)) return;
    this.#round = new Round(copy, wantsAnchor, this.#deps);
    if (wantsAnchor) this.#anchoring = this.#round;
    this.#roundMs = this.#round.beganMs;
    this.#pace.take(this.#roundMs);
    this.#changesSinceRound = 0;
    this.#askedMs = Number.NEGATIVE_INFINITY;
    this.#certify.wake();
  }

  async #begin(options: Options): Promise<void> {
    const { files, config, clock, logger, sources } = this.#deps;
    const { set, signed } = config();
    const [answered, needed] = [this.#rollCall.answered, quorumOf(set)];
    if (answered < needed) {
      if (clock.monotonicMs() - this.#askedMs < ASK_AGAIN_MS) return;
      this.#health.fail(
        `${answered} of ${needed} needed trustees answer: each needs ledger.sources`,
      );
      await this.#rollCall.ask(options);
      this.#askedMs = clock.monotonicMs();
      return;
    }
    // Wait briefly for the remaining trustees. One that has cosigned a longer ledger would refuse
    // everything that follows.
    const isEarly = clock.monotonicMs() - this.#askedMs < STRAGGLERS_MS;
    if (answered < set.trustees.length && isEarly) return;
    const copy = await LedgerCopy.load(files, this.#deps, options);
    this.#health.modes.replayed();
    const first = { ...set, charter: (signed[0]?.charter ?? set).fingerprint, year: 0 };
    const longer = this.#rollCall.longerThan(copy.head, set, originOf(first).slice(0, -1));
    for (const { head, mayBeCertified } of longer) {
      if (!isLonger(head, copy.head)) continue;
      logger.warn(
        "trustees have cosigned more ledger entries than the database holds; fetching the missing ones",
        {
          size: head.size,
        },
      );
      await new Sources(sources)
        .use((source) => copy.follow(source, head, options), options)
        .catch((error: unknown) => {
          // Failing to fetch a head that can't have been certified must not block the writer.
          const hasSpoiled =
            error instanceof StaleLedgerError ||
            (error instanceof LedgerError && error.at !== null);
          if (mayBeCertified || hasSpoiled) throw error;
        });
    }
    await copy.flush(options);
    // Adopt the trustees' certified checkpoint. With a restored database's old one, a gap would
    // wrongly seem due.
    for (const note of this.#rollCall.certified) await copy.publish(note, options);
    this.#certified = await readText(files, "checkpoint", options);
    // The previous writer may have stopped before announcing this checkpoint, and an idle ledger
    // has no next round to do so.
    const head = headIn(this.#certified ?? "");
    const isNewest = head !== null && !isLonger(copy.head ?? head, head);
    if (isNewest && this.#rollCall.certified.some((note) => isLonger(head, headIn(note ?? ""))))
      this.#untold = new Round(copy, false, this.#deps);
    const appender = new Appender(copy, this.#feed, this.#deps);
    if (await hasLostLastCommit(copy, this.#deps, options)) appender.noteRollback();
    this.#open = { copy, appender };
    this.#health.succeed();
    this.#wakeProjector();
  }

  async #readChain(options: Options): Promise<void> {
    const appender = this.#open?.appender;
    if (appender === undefined) return;
    // Wait until earlier facts are stored. Until then the database would list them as due again.
    if (appender.placing.length === 0 && !this.#open?.copy.waiting) {
      const claims = [
        ...(await this.#facts.finals(options)),
        ...(await this.#facts.anchors(options)),
      ];
      appender.placing.push(...claims);
    }
    const { fold } = this.#open?.copy ?? {};
    const lacksCharter = fold?.charter?.epoch !== this.#deps.config().set.epoch;
    if (appender.placing.length > 0 || lacksCharter) this.#wakeProjector();
  }

  async #sendAnchor(options: Options): Promise<void> {
    if (this.#anchoring === null) return;
    const { anchor, beganMs, certified } = this.#anchoring;
    // Send the anchor only once its checkpoint is served, or auditors would conclude that the
    // checkpoint is being withheld.
    const isServed = !isLonger(this.#anchoring.head, headIn(this.#certified ?? ""));
    const isLate = this.#deps.clock.monotonicMs() > beganMs + 2 * ASK_AGAIN_MS;
    if ((anchor === null || !isServed) && !isLate) return;
    if (certified === null || !isServed) return void (this.#anchoring = null);
    try {
      if (anchor === null) throw new Error("too few trustees have signed the ledger anchor");
      await this.#facts.send(anchor, options);
      this.#anchorProblem = null;
    } catch (error) {
      this.#anchorProblem = `the ledger can't be anchored on the chain: ${error instanceof Error ? error.message : ""}`;
      throw error;
    } finally {
      const pauseMs = Math.min(ANCHOR_RETRY_MS, this.#options.anchorMs);
      this.#anchorAfterMs = this.#deps.clock.monotonicMs() + pauseMs;
      this.#anchoring = null;
    }
  }
}
