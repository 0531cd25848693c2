import { Job, type JobDependencies, paced, type Step, type Task } from "@quorate/core/runtime";

/**
 * Repeats each step in a job of its own, so that an outage stops only the steps that it concerns. A
 * step reports an outage to `problems`. Any other error stops the route, the watch or the relay.
 */
export function jobsOf(
  steps: Readonly<Record<string, Step>>,
  dependencies: JobDependencies,
): Record<string, Task> {
  const jobs = Object.entries(steps).map(([name, step]): [string, Task] => [
    name,
    (options) => new Job({ name, ...paced(step), fatal: true }, dependencies).run(options),
  ]);
  return Object.fromEntries(jobs);
}
