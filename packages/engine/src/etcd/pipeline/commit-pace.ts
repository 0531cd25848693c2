import { MovingAverage } from "../../shared/util/moving-average.ts";
import { ViewLag } from "./view-lag.ts";
import type { PipelineOptions } from "./vote-pipeline-options.ts";

/** The longest that a slow etcd makes the batching window. */
const WINDOW_MS_MAX = { calm: 100, busy: 1_500 } as const;
/** Transactions under way after a timeout. */
const ROOM_MIN = 8;
/** Other owners' transactions under way, while those turn out to be written already. */
const BACKUP_ROOM_MIN = 2;
/** Beyond it an owner counts as gone, however slow everything is. Backups that write too soon make a slow cluster slower. */
const FIRST_BACKUP_MS_MAX = 5_000;
/** Between two backups. */
const STAGGER_MS_MAX = 1_000;

/** How long a node waits before it commits. It waits longer while etcd or the other nodes are slow. */
export class CommitPace {
  /** Of own commit calls. */
  readonly commitMs = new MovingAverage();
  /** Of how long others took to record what was pending here. */
  readonly othersMs = new MovingAverage();
  readonly viewLag = new ViewLag();
  readonly #least: PipelineOptions;
  #openedAtMs = Number.NEGATIVE_INFINITY;
  /** How far apart the votes of one transaction come, because each waits for its node's next frame. */
  #spreadMs = 0;
  /** How many transactions may be under way, like TCP's congestion window. */
  room = Number.POSITIVE_INFINITY;
  /** The same for other owners' transactions. In a backlog every rank's time has come, and all nodes would write everything. */
  backupRoom = BACKUP_ROOM_MIN;

  constructor(least: PipelineOptions) {
    this.#least = least;
  }

  /** Tells of a new transaction. Frames are held back only while transactions follow each other closely. */
  opened(nowMs: number, frameIntervalMs: number): void {
    const spreadMs = 1.5 * frameIntervalMs;
    this.#spreadMs = nowMs - this.#openedAtMs < spreadMs ? spreadMs : 0;
    this.#openedAtMs = nowMs;
  }

  committed(transactions: number, tookMs: number): void {
    this.commitMs.add(tookMs);
    this.room += transactions;
  }

  /** The room doubles with each round trip while backups are needed. A lost race is in vain only if it leaves nothing to write. */
  recordBackup(was: "needed" | "in vain"): void {
    const room = was === "needed" ? this.backupRoom + 1 : Math.floor(this.backupRoom / 2);
    this.backupRoom = Math.max(room, BACKUP_ROOM_MIN);
  }

  /** etcd still carries out a call that timed out. Full batches sent again would keep its queue longer than the timeout for good. */
  timedOut(): void {
    this.room = ROOM_MIN;
  }

  /** How long a commit under way holds up the next. Every commit wakes every process. */
  get holdMs(): number {
    return Math.min(this.commitMs.value, STAGGER_MS_MAX);
  }

  waitMs(rank: number): number {
    // Slow nodes send their frames far apart. A commit for each would make them slower.
    const slowMs =
      this.#spreadMs > 0
        ? Math.min(3 * this.commitMs.value, WINDOW_MS_MAX.busy)
        : Math.min(this.commitMs.value, WINDOW_MS_MAX.calm);
    const windowMs = Math.max(this.#least.windowMs, this.#spreadMs, slowMs);
    const patienceMs = Math.max(this.#least.staggerMs, 3 * this.othersMs.value);
    // More than a stagger only when own commits are slow too: an owner can be slow at will.
    const mostMs = Math.min(
      Math.max(10 * this.commitMs.value, STAGGER_MS_MAX),
      FIRST_BACKUP_MS_MAX,
    );
    const firstMs = rank === 0 ? 0 : Math.min(patienceMs, mostMs);
    return windowMs + firstMs + Math.max(0, rank - 1) * Math.min(patienceMs, STAGGER_MS_MAX);
  }
}
