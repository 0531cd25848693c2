import type { Logger } from "@quorate/core/ports";
import type { Step } from "@quorate/core/runtime";
import { messageOf } from "../../deposits/errors.ts";
import { WATCH_LIMITS } from "../limits.ts";
import type { Duty } from "./watch-state.ts";

/**
 * Runs the steps that are not needed for pausing the guard. An unexpected error in one of them only
 * makes the watch unhealthy, and the step is retried. An error in any other step stops the watch.
 */
export class SecondarySteps {
  readonly #logger: Logger;
  /** The error of each step whose last run failed. */
  readonly #failures = new Map<string, string>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  wrap(steps: Readonly<Record<string, Step>>): Record<string, Step> {
    const wrapped = Object.entries(steps).map(([name, step]): [string, Step] => [
      name,
      (signal) => this.#run(name, step, signal),
    ]);
    return Object.fromEntries(wrapped);
  }

  duties(): readonly Duty[] {
    return Array.from(this.#failures, ([name, error]) => ({
      reason: "behind",
      detail: `the step "${name}" has failed unexpectedly: ${error}`,
      lateMs: 0,
      isLapsed: true,
      blindAfterMs: Infinity,
    }));
  }

  async #run(name: string, step: Step, signal: AbortSignal): Promise<number> {
    try {
      const waitMs = await step(signal);
      this.#failures.delete(name);
      return waitMs;
    } catch (error) {
      signal.throwIfAborted();
      this.#failures.set(name, messageOf(error));
      this.#logger.error("a step of the watch has failed, and will be retried", {
        step: name,
        error,
      });
      return WATCH_LIMITS.secondaryRetryMs;
    }
  }
}
