import * as fc from "fast-check";
import { it } from "vitest";

/** Tries a quick law on so many new cases. */
export function forAll<T extends [unknown, ...unknown[]]>(
  numRuns: number,
  ...law: [
    ...{ [K in keyof T]: fc.Arbitrary<T[K]> },
    NoInfer<(...values: [...T, fc.PredicateExecutionContext]) => void>,
  ]
): Promise<void> {
  return fc.assert(fc.property<T>(...law), { numRuns });
}

/** The test of a slow law, within its budget. */
export function slowLaw<T>(
  name: string,
  numRuns: number,
  plans: fc.Arbitrary<T>,
  check: (plan: T) => Promise<void>,
): void {
  const [title = name] = name.split(":");
  it(name, () => fc.assert(fc.property(plans, check), budget(title, numRuns)), timeoutMs());
}

/**
 * How often a property of the stores is tried, and from which seed. `QUORATE_PROPERTY_RUNS` multiplies the runs,
 * `QUORATE_PROPERTY_SEED` takes another seed; the default is the same each time, so that a red build is red again.
 */
export function budget<T>(name: string, numRuns: number): fc.Parameters<T> {
  const seed = Number(process.env["QUORATE_PROPERTY_SEED"] || "20260115");
  const runs = Math.max(1, Math.round(numRuns * times()));
  // The way to the same histories again, whoever reads the log.
  process.stdout.write(`${name}: ${runs} runs from QUORATE_PROPERTY_SEED=${seed}\n`);
  // A failure is told with the smallest case found so far, rather than lost to the test's timeout.
  const timeLimit = fc.interruptAfterTimeLimit(0.8 * timeoutMs(), { failOnInterrupt: true });
  return { numRuns: runs, seed, plugins: [timeLimit] };
}

/** The two sizes of a property on a real server. CI plays the first third of the runs. */
export const sizesOf = (runs: number) => [
  { runs: Math.ceil(runs / 3), tags: [] },
  { runs, tags: ["slow"] },
];

/** Ample for a machine that is busy with other things; more when more runs are asked for. In ms. */
export function timeoutMs(): number {
  return 150_000 * Math.max(1, times());
}

function times(): number {
  return Number(process.env["QUORATE_PROPERTY_RUNS"] || "1");
}
