import { on } from "node:events";
import { availableParallelism } from "node:os";
import { parentPort, Worker } from "node:worker_threads";

/** A worker says what it begins now. That renews the patience with its task. */
export type Beat = (doing: string) => void;

/** Makes this thread a worker of `runAll`. */
export function serve<Task>(carryOut: (task: Task, beat: Beat) => unknown): void {
  const answer = async (task: Task): Promise<void> => {
    const beat: Beat = (doing) => parentPort?.postMessage({ doing });
    parentPort?.postMessage({ answer: await carryOut(task, beat) });
  };
  parentPort?.on("message", (task: Task) => void answer(task));
}

/** Runs tasks in worker threads. One that throws or outlasts the patience gives an Error. */
export async function runAll<Task, Answer>(
  options: { readonly script: URL; readonly patienceMs: number; readonly threads?: number },
  tasks: readonly Task[],
  onAnswer: (answer: Answer | Error, task: Task) => void,
): Promise<void> {
  const { script, patienceMs, threads = availableParallelism() } = options;
  const waiting = tasks.values();
  const work = async (): Promise<void> => {
    let worker: Worker | undefined;
    for (const task of waiting) {
      worker ??= new Worker(script);
      const answer = await ask<Answer>(worker, task, patienceMs);
      if (answer instanceof Error) worker = void (await worker.terminate());
      onAnswer(answer, task);
    }
    await worker?.terminate();
  };
  await Promise.all(Array.from({ length: threads }, work));
}

async function ask<Answer>(worker: Worker, task: unknown, ms: number): Promise<Answer | Error> {
  const late = new Error(`it did not end within ${ms / 1_000} s`);
  const timer = setTimeout(() => worker.emit("error", late), ms);
  let doing = "";
  worker.postMessage(task);
  try {
    for await (const [message] of on(worker, "message", { close: ["exit"] })) {
      if ("answer" in message) return message.answer;
      doing = `${message.doing}: `;
      timer.refresh();
    }
    return new Error(`${doing}the worker ended`);
  } catch (error) {
    return new Error(doing + (error instanceof Error ? error.message : String(error)));
  } finally {
    clearTimeout(timer);
  }
}
