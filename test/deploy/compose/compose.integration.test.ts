import { stopAll } from "@quorate/dev/servers";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { isWell } from "./container-state.ts";
import { RECIPE_STEPS } from "./recipe-steps.ts";
import { RESTART_STEPS } from "./restart-steps.ts";
import { type ComposeOutcome, LAST_STEP, runCompose } from "./run-compose.ts";
import { STEPS, STOP_STEP } from "./scenario.ts";
import type { Stack } from "./stack.ts";

/** Builds of a Debian and of our images included, on a machine that does other things too. */
const RUN_MS = 1_800_000;
const TAKE_DOWN_MS = 120_000;

const stopped = new AbortController();
let outcome: ComposeOutcome | null = null;
let kept: Awaited<ReturnType<Stack["states"]>> = [];

beforeAll(async () => {
  // A machine of CI is there for this; on a person's own nothing is installed unasked.
  const install = process.env["CI"] !== undefined;
  const hold = async (stack: Stack): Promise<void> => {
    kept = await stack.states();
  };
  outcome = await runCompose({ install, hold }, stopped.signal);
}, RUN_MS);

afterAll(async () => {
  stopped.abort(new Error("the tests have ended"));
  await stopAll();
}, TAKE_DOWN_MS);

describe("docker-compose.yml on a container engine", () => {
  for (const name of [
    ...Object.keys({ ...STEPS, ...RECIPE_STEPS, ...STOP_STEP, ...RESTART_STEPS }),
    LAST_STEP,
  ])
    it(name, (context) => {
      if (outcome?.kind === "unavailable") return context.skip(outcome.reason);
      const step = outcome?.report.steps.find((one) => one.name === name);
      expect(step, "the step was reached").toBeDefined();
      expect(step?.ok, step?.detail).toBe(true);
    });

  it("--keep gets a stack that still runs", (context) => {
    if (outcome?.kind === "unavailable") return context.skip(outcome.reason);
    expect(kept.map(({ service }) => service)).toContain("trustee-1");
    expect(kept.filter((state) => !isWell(state))).toEqual([]);
  });
});
