import { beforeEach, expect, test, vi } from "vitest";
import type { Mutant } from "./mutants.ts";
import type { Plan } from "./plan.ts";
import { type RunResult, runPlan } from "./run-seed.ts";
import { carryOut, type Task } from "./tasks.ts";

vi.mock("./run-seed.ts", () => ({ runPlan: vi.fn() }));

const MUTANT = "no-status-guard";
const BROKEN = { law: "I1 one effect", text: "two of them", atMs: 7 } as const;

/** What a run comes to: null when the simulator itself fails. */
function runsAre(findingsOf: (seed: number, isPlanted: boolean) => RunResult["findings"] | null) {
  vi.mocked(runPlan).mockImplementation(
    async ({ seed }: Plan, { mutant }: { readonly mutant?: Mutant | null } = {}) => {
      const findings = findingsOf(seed, (mutant ?? null) !== null);
      if (findings === null) throw new Error("no such world");
      return { seed, findings } as RunResult;
    },
  );
}

const hunt: Task = { kind: "hunt", mutant: MUTANT, seed: 1, seeds: 4 };
const beats: string[] = [];
const ask = (task: Task) => carryOut(task, (seed) => void beats.push(seed));
beforeEach(() => void beats.splice(0));

test("a mutant is found by a seed that breaks a law with it and none without it", async () => {
  runsAre((seed, isPlanted) => (isPlanted && seed === 3 ? [BROKEN] : []));
  expect(await ask(hunt)).toEqual({ seed: 3, finding: BROKEN });
  // Told before each run, so that the patience is each one's.
  expect(beats).toEqual(["seed 1", "seed 2", "seed 3", "seed 3"]);
});

test("a mutant that no seed finds is not found", async () => {
  runsAre(() => []);
  expect(await ask(hunt)).toBeNull();
});

test.each([
  ["with the mutant", (_: number, isPlanted: boolean) => (isPlanted ? null : [])],
  ["without it", (_: number, isPlanted: boolean) => (isPlanted ? [BROKEN] : null)],
])("a simulator that fails %s has found nothing, and says so", async (_, findingsOf) => {
  runsAre(findingsOf);
  await expect(ask(hunt)).rejects.toThrow(/the simulator itself/);
  expect(beats.at(-1)).toBe("seed 1");
});

test("a law that is broken without the mutant as well is no finding of the mutant", async () => {
  runsAre((seed) => (seed === 2 ? [BROKEN] : []));
  await expect(ask(hunt)).rejects.toThrow(/.*without the mistake/);
  expect(beats.at(-1)).toBe("seed 2");
});

test("a seed whose run fails by itself breaks no law, and is told as the simulator's failure", async () => {
  runsAre(() => null);
  const asked = ask({ kind: "seed", seed: 5, twice: false, mutant: null });
  await expect(asked).rejects.toThrow(/the simulator itself failed: .*no such world/);
});
