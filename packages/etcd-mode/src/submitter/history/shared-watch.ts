import type { ChangeSet, TallyFeed } from "@quorate/core/ports";
import { News } from "@quorate/core/runtime";
import { bytesOfSet } from "./change-bytes.ts";

/**
 * Maximum memory of the change sets buffered for the history projector, in bytes: about two seconds
 * of a saturated cluster.
 */
const KEPT_BYTES_MAX = 16_000_000;

/**
 * Lets one follower, the projector, read the process's own watch. etcd then sends each change once,
 * and it is decoded and verified once.
 *
 * Neither side waits for the other. A follower that needs revisions which are not kept here opens a
 * watch of its own, until it has caught up.
 */
export class SharedWatch {
  readonly #store: Pick<TallyFeed, "watch">;
  readonly #news = new News();
  /** Every change set after `#keptAfter` that the process has seen, oldest first. */
  readonly #kept: ChangeSet[] = [];
  #keptBytes = 0;
  /** The revision after which `#kept` is complete. Null while the shared watch can't be used. */
  #keptAfter: bigint | null = null;
  #isFollowed = false;

  constructor(store: Pick<TallyFeed, "watch">) {
    this.#store = store;
  }

  /** Call with each revision of the process's watch, in order. */
  onChanges(set: ChangeSet): void {
    if (!this.#isFollowed) return;
    this.#keptAfter ??= set.revision - 1n;
    this.#kept.push(set);
    this.#keptBytes += bytesOfSet(set);
    while (this.#keptBytes > KEPT_BYTES_MAX) this.#takeOldest();
    this.#news.tell();
  }

  /** Call when the shared watch may stall. The history projector then opens a separate watch. */
  detach(): void {
    this.#kept.length = 0;
    this.#keptBytes = 0;
    this.#keptAfter = null;
    this.#news.tell();
  }

  /**
   * Like the store's `watch`. It always starts with the store's own watch, which rejects a position
   * that etcd has lost.
   */
  readonly watch: TallyFeed["watch"] = async (after, onChanges, options) => {
    let position = after;
    const deliver = async (set: ChangeSet): Promise<void> => {
      if (set.revision <= position) return;
      await onChanges(set);
      position = set.revision;
    };
    const isKept = (): boolean => this.#keptAfter !== null && position >= this.#keptAfter;
    const isRunning = (): boolean => options.signal?.aborted !== true;
    this.#isFollowed = true;
    try {
      while (isRunning()) {
        const caughtUp = new AbortController();
        const signal = AbortSignal.any([caughtUp.signal, options.signal ?? caughtUp.signal]);
        const catchUp = async (set: ChangeSet): Promise<void> => {
          if (signal.aborted) return;
          await deliver(set);
          while (this.#kept[0] !== undefined && this.#kept[0].revision <= position)
            this.#takeOldest();
          // Switch to the shared watch only if its buffer is at most half full. An overflow would
          // force a new watch at a past revision, which is expensive for etcd.
          if (isKept() && this.#keptBytes <= KEPT_BYTES_MAX / 2) caughtUp.abort();
        };
        await this.#store.watch(position, catchUp, { signal });
        if (!caughtUp.signal.aborted) return;

        while (isRunning() && isKept()) {
          const set = this.#takeOldest();
          await (set === undefined ? this.#news.next(options) : deliver(set));
        }
      }
    } finally {
      this.#isFollowed = false;
      this.detach();
    }
  };

  #takeOldest(): ChangeSet | undefined {
    const set = this.#kept.shift();
    if (set === undefined) return undefined;
    this.#keptBytes -= bytesOfSet(set);
    this.#keptAfter = set.revision;
    return set;
  }
}
