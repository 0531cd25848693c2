import type { Logger } from "../ports/telemetry/logger.ts";
import type { Options } from "./job.ts";
import { News } from "./news.ts";

export type Task = (options: Options) => Promise<unknown>;

export interface TaskDependencies {
  readonly logger: Logger;
  /** Ends the process, so that its supervisor starts a clean one. */
  readonly onFatal: (error: unknown) => void;
}

/**
 * Runs background tasks that must last as long as the process. If one ends early, with or without
 * an error, the process stops. Work that may fail and be retried belongs in a `Job` inside a task.
 */
export class Tasks {
  readonly #deps: TaskDependencies;
  readonly #stop = new AbortController();
  readonly #running: Promise<void>[] = [];
  /** Aborts when the process stops. */
  readonly untilStopped: Options = { signal: this.#stop.signal };

  constructor(dependencies: TaskDependencies) {
    this.#deps = dependencies;
  }

  /** Starts the task synchronously, so it runs up to its first `await` before this returns. */
  start(name: string, task: Task): void {
    this.#running.push(this.#watch(name, task));
  }

  /** Tells all tasks to end at once, and resolves when they have. */
  async stop(reason: Error): Promise<void> {
    this.#stop.abort(reason);
    await Promise.all(this.#running);
  }

  async #watch(name: string, task: Task): Promise<void> {
    try {
      await task(this.untilStopped);
      throw new Error(`the background task ${name} ended unexpectedly`);
    } catch (error) {
      if (this.#stop.signal.aborted) return;
      this.#deps.logger.error("background task failed", { task: name, error });
      this.#deps.onFatal(error);
    }
  }
}

/**
 * Runs the tasks until the signal aborts. A task that ends earlier stops the others.
 * @throws the error that ended that task
 */
export async function runTasks(
  named: Readonly<Record<string, Task>>,
  logger: Logger,
  options: Options,
): Promise<void> {
  const failure = new AbortController();
  const tasks = new Tasks({ logger, onFatal: (error) => failure.abort(error) });
  for (const [name, task] of Object.entries(named)) tasks.start(name, task);
  await untilAborted({ signal: AbortSignal.any([options.signal, failure.signal]) });
  await tasks.stop(new Error("the background tasks are stopping"));
  failure.signal.throwIfAborted();
}

/**
 * Resolves when the signal aborts. A task with nothing more to do awaits this, because returning
 * would stop the process.
 */
export function untilAborted(options: Options): Promise<void> {
  return new News().next(options);
}
