import { MovingAverage } from "@quorate/engine";
import { ViewLag } from "./view-lag.ts";
import type { PipelineOptions } from "./vote-pipeline-options.ts";

/**
 * Upper limits, in ms, on how long votes are collected for one commit while etcd is slow: on a
 * lightly loaded node and on a busy one.
 */
const WINDOW_MS_MAX = { calm: 100, busy: 1_500 } as const;
/** The limit on ids in flight drops to this value after a commit times out. */
const ROOM_MIN = 8;
/**
 * Minimum of `backupRoom`, the limit on ids whose votes this node is writing in place of their
 * owner (the node that should write first). The limit falls to this value while such writes prove
 * redundant.
 */
const BACKUP_ROOM_MIN = 2;
/**
 * Maximum delay, in ms, between the write attempts of an id's primary writer and its first backup
 * node, apart from watch lag. It is generous, because redundant writes make a slow cluster slower.
 */
const FIRST_BACKUP_MS_MAX = 5_000;
/** Maximum delay, in ms, between the write attempts of two backup nodes of consecutive rank. */
const STAGGER_MS_MAX = 1_000;

/** How long a node waits before it commits. It waits longer while etcd or the other nodes are slow. */
export class CommitPace {
  /** The average duration of this node's commit calls. */
  readonly commitMs = new MovingAverage();
  /** The average time that other nodes took to record votes pending here. */
  readonly othersMs = new MovingAverage();
  readonly viewLag = new ViewLag();
  readonly #least: PipelineOptions;
  #openedAtMs = Number.NEGATIVE_INFINITY;
  /**
   * The expected time between the first and last vote on an id, in ms. Votes arrive apart because
   * each node publishes them in periodic batches (frames).
   */
  #spreadMs = 0;
  /** Maximum ids in flight. It adapts like TCP's congestion window. */
  room = Number.POSITIVE_INFINITY;
  /**
   * Maximum ids in flight that this node writes as a backup for their primary writer. Without this
   * limit, every node would write every id during a backlog.
   */
  backupRoom = BACKUP_ROOM_MIN;

  constructor(least: PipelineOptions) {
    this.#least = least;
  }

  /**
   * Notes a new id, and updates `#spreadMs`. Nodes delay their votes for batching only under load,
   * so a spread is expected only if ids open in quick succession.
   */
  opened(nowMs: number, frameIntervalMs: number): void {
    const spreadMs = 1.5 * frameIntervalMs;
    this.#spreadMs = nowMs - this.#openedAtMs < spreadMs ? spreadMs : 0;
    this.#openedAtMs = nowMs;
  }

  committed(transactions: number, tookMs: number): void {
    this.commitMs.add(tookMs);
    this.room += transactions;
  }

  /**
   * Adapts `backupRoom` after this node wrote votes as a backup for another node. The limit doubles
   * per round trip while such writes are needed, and halves when other nodes had already written
   * everything.
   */
  recordBackup(was: "needed" | "in vain"): void {
    const room = was === "needed" ? this.backupRoom + 1 : Math.floor(this.backupRoom / 2);
    this.backupRoom = Math.max(room, BACKUP_ROOM_MIN);
  }

  /**
   * Lowers the limit on ids in flight. etcd still executes a call that timed out, so retrying with
   * full batches would keep it overloaded, and every retry would time out too.
   */
  timedOut(): void {
    this.room = ROOM_MIN;
  }

  /**
   * How long a commit in flight delays the next one. Fewer commits are cheaper, because each wakes
   * every process.
   */
  get holdMs(): number {
    return Math.min(this.commitMs.value, STAGGER_MS_MAX);
  }

  waitMs(rank: number): number {
    // Overloaded nodes publish their votes at long intervals. Wait longer for them, because one
    // commit per message would slow them further.
    const slowMs =
      this.#spreadMs > 0
        ? Math.min(3 * this.commitMs.value, WINDOW_MS_MAX.busy)
        : Math.min(this.commitMs.value, WINDOW_MS_MAX.calm);
    const windowMs = Math.max(this.#least.windowMs, this.#spreadMs, slowMs);
    const patienceMs = Math.max(this.#least.staggerMs, 3 * this.othersMs.value);
    // Wait beyond `STAGGER_MS_MAX` only if this node's commits are slow too, because the id's
    // primary writer can be slow on purpose.
    const mostMs = Math.min(
      Math.max(10 * this.commitMs.value, STAGGER_MS_MAX),
      FIRST_BACKUP_MS_MAX,
    );
    const firstMs = rank === 0 ? 0 : Math.min(patienceMs, mostMs);
    return windowMs + firstMs + Math.max(0, rank - 1) * Math.min(patienceMs, STAGGER_MS_MAX);
  }
}
