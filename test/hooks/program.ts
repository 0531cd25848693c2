import { join } from "node:path";
import type { AppName } from "@quorate/localcluster";

export const STEPS_OPTION = "--steps=";

/**
 * Node's arguments that run an app through the tests' own entry, which obeys `CHAOS_FAULT_POINT`.
 * @param stepsDirectory where it records its steps on durable state; null: nowhere
 */
export function hookedProgram(app: AppName, stepsDirectory: string | null): readonly string[] {
  const entry = app === "@quorate/node" ? "node-process.ts" : "submitter-process.ts";
  return programAt(join(import.meta.dirname, entry), stepsDirectory);
}

/** The same for another entry that calls `takeHooks`. */
export function programAt(entry: string, stepsDirectory: string | null): readonly string[] {
  return ["--conditions=@quorate/source", entry, `${STEPS_OPTION}${stepsDirectory ?? ""}`];
}
