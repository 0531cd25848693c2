import { type Refusal, refuse } from "@quorate/api";
import type { Clock } from "@quorate/core/ports";
import type { Progress } from "./thread/tasks.ts";

/** Maximum works at once. Each may have a draft of 128 MiB on the disk. */
const RUNNING_MAX = 32;
/** How long an outcome waits for its caller to come back, in ms. */
const OUTCOME_MS = 30_000;

interface Work {
  outcome: Promise<unknown>;
  progress: string;
  /** When its outcome is dropped, by the monotonic clock. Infinite while it runs. */
  expiresAtMs: number;
}

/**
 * Work that may outlast an HTTP request. A request waits for a time, and then gets DOCUMENT_PENDING.
 * Its repetition joins the same work.
 */
export class LongWork {
  readonly #clock: Clock;
  readonly #works = new Map<string, Work>();
  #running = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @param key equal for requests that have the same outcome */
  async join<T>(
    key: string,
    waitMs: number,
    start: (progress: Progress) => Promise<T>,
  ): Promise<T | Refusal> {
    this.dropExpired();
    if (!this.#works.has(key) && this.#running >= RUNNING_MAX) {
      const why = `the node is working on ${RUNNING_MAX} documents already: try again later`;
      return refuse("DOCUMENTS_UNAVAILABLE", { why });
    }
    const work = this.#works.getOrInsertComputed(key, () => this.#start(start));
    const late = Promise.withResolvers<false>();
    const cancel = this.#clock.schedule(waitMs, () => late.resolve(false));
    const hasEnded = await Promise.race([Promise.allSettled([work.outcome]), late.promise]);
    cancel();
    if (!hasEnded) return refuse("DOCUMENT_PENDING", { why: work.progress });
    if (this.#works.get(key) === work) this.#works.delete(key);
    return (await work.outcome) as T;
  }

  dropExpired(): void {
    for (const [key, { expiresAtMs }] of this.#works)
      if (this.#clock.monotonicMs() >= expiresAtMs) this.#works.delete(key);
  }

  #start(start: (progress: Progress) => Promise<unknown>): Work {
    const work: Work = {
      outcome: Promise.resolve(),
      progress: "checking the stored file",
      expiresAtMs: Number.POSITIVE_INFINITY,
    };
    this.#running++;
    work.outcome = Promise.try(start, (text) => void (work.progress = text));
    void Promise.allSettled([work.outcome]).then(() => {
      this.#running--;
      work.expiresAtMs = this.#clock.monotonicMs() + OUTCOME_MS;
    });
    return work;
  }
}
