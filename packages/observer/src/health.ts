import type { Check } from "@quorate/api";
import { LogPace } from "@quorate/core";
import type { Clock, Logger } from "@quorate/ports";

/** The observer is not ready while one of these fails. All other checks are advisory. */
const ESSENTIAL: readonly string[] = ["source", "node"];

/** The present problem of each part, for `/ready`. A lasting problem is logged once a minute. */
export class Health {
  readonly #problems = new Map<string, string | null>(
    ESSENTIAL.map((name) => [name, "not asked yet"]),
  );
  readonly #pace = new LogPace();
  readonly #clock: Clock;
  readonly #logger: Logger;

  constructor(dependencies: { readonly clock: Clock; readonly logger: Logger }) {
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
      advisory: !ESSENTIAL.includes(name),
    }));
  }
}
