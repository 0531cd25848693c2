import { backoffMs } from "@quorate/core";
import type { Clock } from "@quorate/ports";
import { FencedError } from "./fenced-error.ts";
import { News } from "./news.ts";
import { errorOf, type Problems } from "./problems.ts";

/** Of work that runs until the signal aborts. */
export type Options = { readonly signal: AbortSignal };

/** What runs until it is aborted. */
export interface Running {
  run(options: Options): Promise<void>;
}

export interface JobPlan {
  /** What it does, for a person: "reading receipts". */
  readonly name: string;
  /** When it runs again though no news came, in ms; null: at news only. Asked after each run. */
  readonly everyMs: () => number | null;
  readonly work: (options: Options) => Promise<void>;
  /** The process stays ready while this job fails. */
  readonly advisory?: boolean;
}

export interface JobDependencies {
  readonly clock: Clock;
  readonly problems: Problems;
}

/** When a job that failed runs again, in ms: soon, then ever later. */
const RETRY_MS = { first: 100, most: 5_000 } as const;

/**
 * One thing that is done again and again: at news, and by the clock at the latest. It fails alone: the reason stands in
 * `problems` until a run succeeds, and other jobs go on.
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

  /** There is news for it: it runs at once, or once more when it is running. */
  wake(): void {
    this.#hasNews = true;
    this.#news.tell();
  }

  /** Resolves when aborted. Rejects with FencedError when another process leads. */
  async run(options: Options): Promise<void> {
    const { signal } = options;
    for (let failures = 0; !signal.aborted; ) {
      this.#hasNews = false;
      const error = await this.#try(options);
      if (signal.aborted) return;
      failures = error === null ? 0 : failures + 1;
      if (error === null) await this.#wait(this.#plan.everyMs(), options);
      else await this.#waitAfter(failures, options);
    }
  }

  /** @returns what it failed with, or null */
  async #try(options: Options): Promise<Error | null> {
    const { name, work, advisory } = this.#plan;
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
      if (error instanceof FencedError) throw error;
      note(error);
      return error;
    }
  }

  /** News may come in a stream, so the first moment passes in any case. */
  async #waitAfter(failures: number, options: Options): Promise<void> {
    await this.#deps.clock.sleep(RETRY_MS.first, options).catch(() => {});
    const retryMs = backoffMs(failures, RETRY_MS.first, RETRY_MS.most);
    if (!options.signal.aborted) await this.#wait(retryMs - RETRY_MS.first, options);
  }

  async #wait(ms: number | null, options: Options): Promise<void> {
    if (this.#hasNews) return;
    const cancel = ms === null ? null : this.#deps.clock.schedule(ms, () => this.#news.tell());
    await this.#news.next(options);
    cancel?.();
  }
}

/** Does something once, however often it fails before. @throws the signal's reason when aborted first */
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

/** Runs several until aborted. When one ends, all do. */
export async function runTogether(parts: readonly Running[], { signal }: Options): Promise<void> {
  const stop = new AbortController();
  const together = { signal: AbortSignal.any([signal, stop.signal]) };
  const running = parts.map((part) => part.run(together));
  try {
    await Promise.race(running);
  } finally {
    stop.abort(new Error("another part has ended"));
    await Promise.allSettled(running);
  }
}

/** So many of one job's calls go out at once. */
const AT_ONCE = 8;

/** Does the same with each of many. One that fails holds up no other. @throws the first failure, when each had its turn */
export async function eachAlone<T>(
  items: readonly T[],
  work: (item: T) => Promise<void>,
): Promise<void> {
  const failures: unknown[] = [];
  for (let at = 0; at < items.length; at += AT_ONCE)
    for (const result of await Promise.allSettled(items.slice(at, at + AT_ONCE).map(work)))
      if (result.status === "rejected") failures.push(result.reason);
  if (failures.length > 0)
    throw failures.find((error) => error instanceof FencedError) ?? failures[0];
}
