import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type Answer, check } from "./checker.ts";
import { type Counterexample, counterexampleOf } from "./counterexample.ts";
import { instanceOf, parseCfg, TLA_DIRECTORY } from "./source.ts";

/** Far above the largest instance: to run into it is an error, never a pass. */
const STATES_MAX = 200_000;

export type Verdict =
  | { readonly kind: "holds" }
  | {
      readonly kind: "broken";
      /** The invariant or property, or "no deadlock". */
      readonly property: string;
      readonly counterexample: Counterexample;
    }
  /** The checker could not say: a mistake in the module, or too many states. */
  | { readonly kind: "failed"; readonly message: string };

export type InstanceReport = ReturnType<typeof checkInstance>;

/** The module that an instance is of: the part of its file's name before the first "-". */
export function moduleOf(file: string): string {
  return basename(file).split("-")[0] ?? "";
}

/**
 * Explores every reachable state of one instance and checks all that its .cfg names.
 * @param file the .cfg, from `tla/`
 */
export function checkInstance(file: string, directory: string = TLA_DIRECTORY) {
  const startedMs = performance.now();
  const cfg = parseCfg(readFileSync(join(directory, file), "utf8"), file);
  const instance = instanceOf(moduleOf(file), cfg, directory);
  const { source, plainSource, cfgWith, temporal } = instance;
  const answer = check({ source, cfg: cfgWith(cfg.invariants, temporal) }, STATES_MAX);
  const holds = (source: string, cfg: string) => check({ source, cfg }, STATES_MAX).success;
  const failed = (message: string): Verdict => ({ kind: "failed", message });

  function brokenProperty({ error_type, error_message }: Answer): string | undefined {
    const message = error_message ?? "";
    if (error_type === "Deadlock") return "no deadlock";
    if (error_type === "NextError") return /^Assertion failed: "(\w+)"/.exec(message)?.[1];
    // The checker counts them, from 0.
    if (error_type === "InvariantViolation")
      return cfg.invariants[Number(/^Invariant (\d+) violated/.exec(message)?.[1])] ?? message;
    if (error_type !== "LivenessViolation") return undefined;
    // The checker says which formula fails, not its name: each is asked for by itself, but the last.
    // (What is asserted of steps has held on all of them by then.)
    return temporal.find(
      (one) => one === temporal.at(-1) || !holds(plainSource, cfgWith([], [one])),
    );
  }

  function verdictOf(): Verdict {
    if (answer.success) {
      const idle = temporal.find((name) => holds(source, cfgWith([`${name}Never`], [])));
      const why = "can't fail in it, for what is left of ~> never happens: take it out of the .cfg";
      return idle === undefined ? { kind: "holds" } : failed(`${idle} ${why}`);
    }
    const property = brokenProperty(answer);
    if (property === undefined) return failed(answer.error_message ?? "no reason given");
    const unstable = temporal.find((name) => property === `${name}Stays`);
    if (unstable !== undefined)
      return failed(
        `what is left of ~> in ${unstable} does not stay true until what is right of it: the checker would not see it (tla/README.md)`,
      );
    const counterexample = counterexampleOf(instance, answer.trace ?? [], property);
    return { kind: "broken", property, counterexample };
  }

  return {
    file,
    about: cfg.about,
    verdict: verdictOf(),
    /** Distinct states found. */
    states: answer.states_explored,
    durationMs: performance.now() - startedMs,
    properties: [...cfg.invariants, ...cfg.properties, "no deadlock"],
  };
}
