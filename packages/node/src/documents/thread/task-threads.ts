import { on } from "node:events";
import { Worker } from "node:worker_threads";
import type { TaskCall, TaskMessage } from "./run-tasks.ts";
import type { Progress, TASKS } from "./tasks.ts";

type Tasks = typeof TASKS;

/** A task on more bytes takes about a second or longer, and so has its own thread. */
const SMALL_BYTES_MAX = 4 * 2 ** 20;
/** An idle thread ends after this long, in ms, which frees its memory. Starting one takes 0.3 s. */
const IDLE_MS = 10_000;
/** V8's default would let the thread's young objects alone take 100 MiB or more. */
const YOUNG_GENERATION_MIB = 16;

/**
 * Runs the tasks of documents in worker threads. Large ones run one at a time, which bounds the
 * memory, and small ones do not wait for them.
 */
export class TaskThreads {
  readonly #small: TaskThread;
  readonly #large: TaskThread;

  /** @param program the file that a thread runs. It must call `runDocumentThread` */
  constructor(program: string) {
    this.#small = new TaskThread(program, IDLE_MS);
    this.#large = new TaskThread(program, 0);
  }

  /** @param work how many bytes the task reads, and where it reports */
  run<Name extends keyof Tasks>(
    name: Name,
    argument: Parameters<Tasks[Name]>[0],
    work: { readonly bytes: number; readonly progress: Progress },
  ): ReturnType<Tasks[Name]> {
    const thread = work.bytes > SMALL_BYTES_MAX ? this.#large : this.#small;
    return thread.run({ name, argument }, work.progress) as ReturnType<Tasks[Name]>;
  }

  /** Fails the running tasks, and all later ones. */
  async close(): Promise<void> {
    await Promise.all([this.#small.close(), this.#large.close()]);
  }
}

/** One thread, which starts on demand and runs its tasks in order. */
class TaskThread {
  readonly #program: string;
  readonly #idleMs: number;
  #worker: Worker | null = null;
  #queue: Promise<unknown> = Promise.resolve();
  #idle: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(program: string, idleMs: number) {
    this.#program = program;
    this.#idleMs = idleMs;
  }

  run(call: TaskCall, progress: Progress): Promise<unknown> {
    progress("waiting for other documents");
    const result = this.#queue.then(() => this.#run(call, progress));
    this.#queue = result.catch(() => {}).then(() => this.#rest());
    return result;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#end();
  }

  async #run(call: TaskCall, progress: Progress): Promise<unknown> {
    if (this.#isClosed) throw new Error("the node is stopping");
    clearTimeout(this.#idle);
    const worker = (this.#worker ??= this.#start());
    worker.postMessage(call);
    const messages = on(worker, "message", { close: ["exit"] }) as AsyncIterable<[TaskMessage]>;
    for await (const [message] of messages) {
      if (message.kind === "done") return message.result;
      if (message.kind === "failed") throw new Error(message.why);
      progress(message.text);
    }
    throw new Error("the thread that hashes documents has ended");
  }

  #start(): Worker {
    const worker = new Worker(this.#program, {
      name: "documents",
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MIB },
    });
    // The running task reports an error. The next task gets a new thread.
    const forget = (): void => {
      if (this.#worker === worker) this.#worker = null;
    };
    return worker.on("error", forget).on("exit", forget);
  }

  async #rest(): Promise<void> {
    if (this.#idleMs === 0) await this.#end();
    else this.#idle = setTimeout(() => void this.#end(), this.#idleMs).unref();
  }

  async #end(): Promise<void> {
    const worker = this.#worker;
    this.#worker = null;
    await worker?.terminate();
  }
}
