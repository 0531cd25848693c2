import type { App } from "@quorate/settings";
import { createLogger } from "@quorate/telemetry";
import { type FaultPoint, faultPointFrom } from "./faults/fault-point.ts";
import { STEPS_OPTION } from "./program.ts";
import { createStepFile, type StepFile, type StepFileOptions } from "./steps/step-file.ts";
import type { StepLog } from "./steps/step-log.ts";

/** What a test asked of this process. */
export interface Hooks {
  /** Null when no fault is armed. */
  readonly fault: FaultPoint | null;
  /** Begins the record of steps; null when none is wanted. */
  record(who: Omit<StepFileOptions, "directory">): StepLog | null;
  /** The same app, which ends the record after a clean stop. */
  around(app: App): App;
}

/** Takes the tests' own option off the command line, because the product refuses it. */
export function takeHooks(): Hooks {
  const [option = ""] = process.argv.splice(2, 1);
  if (!option.startsWith(STEPS_OPTION)) throw new Error(`${STEPS_OPTION}[DIR] must come first`);
  const directory = option.slice(STEPS_OPTION.length);
  let file: StepFile | null = null;
  return {
    fault: faultPointFrom(process.env),
    record: (who) => {
      if (directory === "") return null;
      const logger = createLogger({ level: "error", pretty: false, base: {} });
      file = createStepFile({ directory, ...who }, { logger });
      file.open();
      return file;
    },
    around: (app) => ({
      ...app,
      stop: async (options) => {
        await app.stop(options);
        file?.close();
      },
    }),
  };
}
