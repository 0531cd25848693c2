import type { Check } from "@quorate/api";
import { LogPace } from "@quorate/core";
import type { Clock, Logger } from "@quorate/ports";

/** The observer is not ready while one of these fails. All other checks are advisory. */
const ESSENTIAL: readonly string[] = ["source", "node"];

/** The present problem of each part, for `/ready`. A lasting problem is logged once a minute. */
export class Health {
  readonly #essential: readonly string[];
  readonly #problems: Map<string, string | null>;
  readonly #pace = new LogPace();
  readonly #clock: Clock;
  readonly #logger: Logger;

  constructor(
    dependencies: { readonly clock: Clock; readonly logger: Logger },
    essential: readonly string[] = ESSENTIAL,
  ) {
    this.#essential = essential;
    this.#problems = new Map(essential.map((name) => [name, "not asked yet"]));
    this.#clock = dependencies.clock;
    this.#logger = dependencies.logger;
  }

  /** @param problem null when the part works */
  report(check: string, problem: string | null): void {
    this.#problems.set(check, problem);
    if (problem === null) return;
    const withoutFigures = problem.replaceAll(/0x[0-9a-f]+|\d+/g, "");
    if (this.#pace.isDue(`${check} ${withoutFigures}`, this.#clock.monotonicMs()))
      this.#logger.warn("a check fails", { check, problem });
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
