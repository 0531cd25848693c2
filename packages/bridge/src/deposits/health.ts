import type { Check } from "@quorate/api";
import { LogPace } from "@quorate/core";
import type { Clock, Logger } from "@quorate/core/ports";

/**
 * Tracks the current problem of each health check, for `/ready`. A persistent problem is logged
 * once a minute.
 */
export class Health {
  readonly #essential: readonly string[];
  readonly #problems: Map<string, string | null>;
  readonly #pace = new LogPace();
  readonly #clock: Clock;
  readonly #logger: Logger;

  /** @param essential the checks without which the process is not ready. All others are advisory. */
  constructor(
    dependencies: { readonly clock: Clock; readonly logger: Logger },
    essential: readonly string[] = [],
  ) {
    this.#essential = essential;
    this.#problems = new Map(essential.map((name) => [name, "not checked yet"]));
    this.#clock = dependencies.clock;
    this.#logger = dependencies.logger;
  }

  /** @param problem null if the check passes */
  report(check: string, problem: string | null): void {
    this.#problems.set(check, problem);
    if (problem === null) return;
    const withoutFigures = problem.replaceAll(/0x[0-9a-f]+|\d+/g, "");
    if (this.#pace.isDue(`${check} ${withoutFigures}`, this.#clock.monotonicMs()))
      this.#logger.warn("a health check fails", { check, problem });
  }

  /**
   * Runs `work`, and reports its success or outage under `check`.
   * @returns null in an outage
   * @throws any other error
   */
  async attempt<T>(
    check: string,
    isOutage: (error: unknown) => error is Error,
    work: () => Promise<T>,
  ): Promise<T | null> {
    try {
      const result = await work();
      this.report(check, null);
      return result;
    } catch (error) {
      if (!isOutage(error)) throw error;
      this.report(check, error.message);
      return null;
    }
  }

  checks(): readonly Check[] {
    return Array.from(this.#problems, ([name, problem]) => ({
      name,
      ok: problem === null,
      detail: problem ?? "works",
      advisory: !this.#essential.includes(name),
    }));
  }
}
