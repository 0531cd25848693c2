import { getPriority, setPriority } from "node:os";
import { parentPort } from "node:worker_threads";
import { assert, hashesCompiled, messageOf } from "@quorate/core";
import { configureNode } from "@quorate/platform/settings/configure-node";
import { TASKS } from "./tasks.ts";

export interface TaskCall {
  readonly name: keyof typeof TASKS;
  readonly argument: unknown;
}

export type TaskMessage =
  | { readonly kind: "progress"; readonly text: string }
  | { readonly kind: "done"; readonly result: unknown }
  | { readonly kind: "failed"; readonly why: string };

/** On a busy core, the thread then gets about a tenth of the time that the node's own gets. */
const NICENESS = 10;

/** The program of a node's worker thread. It runs the tasks that `TaskThreads` sends. */
export function runDocumentThread(): void {
  const port = parentPort;
  assert(port !== null, "the tasks of documents run in a worker thread");
  configureNode();
  // Only Linux has a priority for each thread. Elsewhere this would slow the whole node.
  if (process.platform === "linux" && getPriority() < NICENESS) setPriority(NICENESS);
  const send = (message: TaskMessage): void => port.postMessage(message);
  const run = async ({ name, argument }: TaskCall): Promise<void> => {
    try {
      await hashesCompiled();
      const progress = (text: string): void => send({ kind: "progress", text });
      send({ kind: "done", result: await TASKS[name](argument as never, progress) });
    } catch (error) {
      send({ kind: "failed", why: messageOf(error) });
    }
  };
  port.on("message", (call: TaskCall) => void run(call));
}
