import { join } from "node:path";
import { type AppName, bundleOf } from "@quorate/dev/cluster";
import { STEPS_OPTION } from "./hooks.ts";

/**
 * Node's arguments that run an app through the tests' own entry, which obeys `CHAOS_FAULT_POINT`.
 * @param stepsDirectory where it records its steps on durable state; null: nowhere
 */
export function hookedProgram(app: AppName, stepsDirectory: string | null): readonly string[] {
  return [bundleOf(entryOf(app)), `${STEPS_OPTION}${stepsDirectory ?? ""}`];
}

/** The same, not bundled: only so can a preload change a module of the product or of a library. */
export const unbundledProgram = (app: AppName, stepsDirectory: string | null): readonly string[] =>
  programAt(entryOf(app), stepsDirectory);

/** The same for another entry that calls `takeHooks`. */
export function programAt(entry: string, stepsDirectory: string | null): readonly string[] {
  return ["--conditions=@quorate/source", entry, `${STEPS_OPTION}${stepsDirectory ?? ""}`];
}

const entryOf = (app: AppName): string =>
  join(import.meta.dirname, app === "@quorate/node" ? "node-process.ts" : "submitter-process.ts");
