import type { Beat } from "../../../kit/threads.ts";
import type { Finding, LawName } from "./laws/law.ts";
import { findMutant, type Mutant } from "./mutants.ts";
import { planOf } from "./retirement.ts";
import { type RunResult, runPlan } from "./run-seed.ts";
import { shrink } from "./shrink.ts";

/** What a worker is asked. */
export type Task = { readonly seed: number; readonly mutant: string | null } & (
  | { readonly kind: "seed"; readonly twice: boolean }
  | { readonly kind: "hunt"; readonly seeds: number }
  | { readonly kind: "shrink"; readonly law: LawName }
);

/** `isRepeatable` is null when the seed was run once only. */
export type SeedAnswer = RunResult & { readonly isRepeatable: boolean | null };

/** Null when no seed found the mutant. */
export type HuntAnswer = { readonly seed: number; readonly finding: Finding } | null;

/** @throws Error when the task says nothing: the simulator failed, or a seed fails without the mutant too */
export async function carryOut(task: Task, beat: Beat) {
  const mutant = task.mutant === null ? null : findMutant(task.mutant);
  // What the product throws is caught where it runs, and is a finding.
  const run = (seed: number, planted: Mutant | null): Promise<RunResult> => {
    beat(`seed ${seed}`);
    return runPlan(planOf(seed), { mutant: planted }).catch((error: Error) => {
      throw new Error(`the simulator itself failed: ${error.stack}`);
    });
  };
  if (task.kind === "shrink") return await shrink(planOf(task.seed), task.law, mutant);
  if (task.kind === "seed") {
    const result = await run(task.seed, mutant);
    const again = task.twice ? await run(task.seed, mutant) : null;
    return {
      ...result,
      isRepeatable: again && again.digest === result.digest,
    } satisfies SeedAnswer;
  }
  for (let seed = task.seed; seed < task.seed + task.seeds; seed++) {
    const [finding] = (await run(seed, mutant)).findings;
    if (finding === undefined) continue;
    const [unplanted] = (await run(seed, null)).findings;
    if (unplanted) throw new Error(`it breaks a law without the mistake as well: ${unplanted.law}`);
    return { seed, finding } satisfies HuntAnswer;
  }
  return null;
}
