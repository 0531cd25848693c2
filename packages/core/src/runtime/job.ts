import pMap from "p-map";
import { backoffMs } from "../backoff.ts";
import type { Clock } from "../ports/clock.ts";
import { FencedError } from "./fenced-error.ts";
import { News } from "./news.ts";
import { errorOf, type Problems } from "./problems.ts";

/** The options of work that runs until the signal aborts. */
export type Options = { readonly signal: AbortSignal };

/** A component that runs until it is aborted. */
export interface Running {
  run(options: Options): Promise<void>;
}

export interface JobPlan {
  /** What the job does, as shown to an operator, such as "reading receipts". */
  readonly name: string;
  /**
   * The delay until the next run if `wake` is not called, in ms. Null means only on `wake`. Called
   * after each successful run.
   */
  readonly everyMs: () => number | null;
  readonly work: (options: Options) => Promise<void>;
  /** The process stays ready while this job fails. */
  readonly advisory?: boolean;
  /** The delay after this many consecutive failures, in ms. Default: a back-off of up to 5 s. */
  readonly retryMs?: (failures: number) => number;
  /**
   * A failure is not retried, and ends `run`. This is for work that reports outages itself, and
   * throws only if it is unsafe to continue.
   */
  readonly fatal?: boolean;
}

/** Work that chooses its own pace. It resolves to the delay until its next run, in ms. */
export type Step = (signal: AbortSignal) => Promise<number>;

/** The part of a plan that makes a job repeat this step. */
export function paced(step: Step): Pick<JobPlan, "everyMs" | "work"> {
  let delayMs = 0;
  return {
    everyMs: () => delayMs,
    work: async ({ signal }) => {
      delayMs = await step(signal);
    },
  };
}

export interface JobDependencies {
  readonly clock: Clock;
  readonly problems: Problems;
}

/** The first and the maximum delay of the back-off after a failed run, in ms. */
const RETRY_MS = { first: 100, most: 5_000 } as const;

/**
 * Repeats a piece of work, on `wake` or after an interval. A failed run is retried with back-off
 * and does not affect other jobs. Its error is listed in `problems` until a run succeeds.
 */
export class Job implements Running {
  readonly #plan: JobPlan;
  readonly #deps: JobDependencies;
  #hasNews = false;
  readonly #news = new News();

  constructor(plan: JobPlan, dependencies: JobDependencies) {
    this.#plan = plan;
    this.#deps = dependencies;
  }

  /** Runs the job at once, or once more if it is already running. */
  wake(): void {
    this.#hasNews = true;
    this.#news.tell();
  }

  /**
   * Resolves when aborted. Rejects with FencedError when another process leads, and with any error
   * of a `fatal` job.
   */
  async run(options: Options): Promise<void> {
    const { signal } = options;
    for (let failures = 0; !signal.aborted;) {
      this.#hasNews = false;
      const error = await this.#try(options);
      if (signal.aborted) return;
      failures = error === null ? 0 : failures + 1;
      if (error === null) await this.#wait(this.#plan.everyMs(), options);
      else await this.#waitAfter(failures, options);
    }
  }

  /** @returns the run's error, or null if it succeeded */
  async #try(options: Options): Promise<Error | null> {
    const { name, work, advisory, fatal } = this.#plan;
    const { problems } = this.#deps;
    const note = (error: Error | null): void =>
      advisory ? problems.advise(name, error) : problems.noteTask(name, error);
    try {
      await work(options);
      note(null);
      return null;
    } catch (thrown) {
      const error = errorOf(thrown);
      if (options.signal.aborted) return error;
      if (fatal || error instanceof FencedError) throw error;
      note(error);
      return error;
    }
  }

  /**
   * Backs off after a failure. `wake` can't shorten the first delay, or frequent wake-ups would
   * cause a busy retry loop.
   */
  async #waitAfter(failures: number, options: Options): Promise<void> {
    await this.#deps.clock.sleep(RETRY_MS.first, options).catch(() => {});
    const retryMs =
      this.#plan.retryMs?.(failures) ?? backoffMs(failures, RETRY_MS.first, RETRY_MS.most);
    if (!options.signal.aborted) await this.#wait(Math.max(0, retryMs - RETRY_MS.first), options);
  }

  async #wait(ms: number | null, options: Options): Promise<void> {
    if (this.#hasNews) return;
    const cancel = ms === null ? null : this.#deps.clock.schedule(ms, () => this.#news.tell());
    await this.#news.next(options);
    cancel?.();
  }
}

/**
 * Retries a task with back-off until it succeeds.
 * @throws the signal's reason if aborted first
 */
export async function untilDone<T>(
  name: string,
  task: (options: Options) => Promise<T>,
  dependencies: JobDependencies,
  { signal }: Options,
): Promise<T> {
  const done = new AbortController();
  const results: T[] = [];
  const work = async (options: Options): Promise<void> => {
    results.push(await task(options));
    done.abort();
  };
  const job = new Job({ name, everyMs: () => null, work }, dependencies);
  await job.run({ signal: AbortSignal.any([signal, done.signal]) });
  for (const result of results) return result;
  throw signal.reason;
}

/** Runs the parts concurrently until aborted. When one part ends, the others are stopped. */
export async function runTogether(parts: readonly Running[], { signal }: Options): Promise<void> {
  const stop = new AbortController();
  const together = { signal: AbortSignal.any([signal, stop.signal]) };
  const running = parts.map((part) => part.run(together));
  try {
    await Promise.race(running);
  } finally {
    stop.abort(new Error("another part of the job has ended"));
    await Promise.allSettled(running);
  }
}

/** Maximum concurrent calls in `eachAlone`. */
const AT_ONCE = 8;

/**
 * Runs `work` on every item, even if some fail.
 * @throws after all items were tried: a FencedError if there was one, or else the first failure
 */
export async function eachAlone<T>(
  items: readonly T[],
  work: (item: T) => Promise<void>,
): Promise<void> {
  const failures: unknown[] = [];
  const attempt = (item: T) => work(item).catch((error: unknown) => failures.push(error));
  await pMap(items, attempt, { concurrency: AT_ONCE });
  throwFirst(failures);
}

/** Maximum calls that `eachInBatches` starts together. It bounds the size of the answers. */
const BATCH_MAX = 64;

/**
 * Like `eachAlone`, for work that begins by reading the tally. It starts a batch of calls in one
 * tick, because the store combines the reads of one tick into a few requests.
 */
export async function eachInBatches<T>(
  items: readonly T[],
  work: (item: T) => Promise<void>,
): Promise<void> {
  const failures: unknown[] = [];
  const attempt = (item: T) => work(item).catch((error: unknown) => failures.push(error));
  for (let at = 0; at < items.length; at += BATCH_MAX)
    await Promise.all(items.slice(at, at + BATCH_MAX).map(attempt));
  throwFirst(failures);
}

function throwFirst(failures: readonly unknown[]): void {
  if (failures.length > 0)
    throw failures.find((error) => error instanceof FencedError) ?? failures[0];
}
