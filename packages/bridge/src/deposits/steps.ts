import type { Clock } from "@quorate/core/ports";
import type { Task } from "@quorate/core/runtime";

/**
 * One iteration of a polling loop. It reports an outage to the health checks, and rejects on any
 * other failure.
 * @returns the delay before the next iteration, in ms
 */
export type Step = (signal: AbortSignal) => Promise<number>;

/** Repeats each step in a task of its own, so that an outage stops only the steps that it concerns. */
export function tasksOf(steps: Readonly<Record<string, Step>>, clock: Clock): Record<string, Task> {
  const tasks = Object.entries(steps).map(([name, step]): [string, Task] => [
    name,
    async (options) => {
      for (;;) await clock.sleep(await step(options.signal), options);
    },
  ]);
  return Object.fromEntries(tasks);
}
