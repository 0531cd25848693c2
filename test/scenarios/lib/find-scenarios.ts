import { globSync } from "node:fs";
import { join, sep } from "node:path";
import { pathToFileURL } from "node:url";
import type { Scenario } from "./scenario.ts";

export interface FoundScenario {
  /** The top folder it lies in. */
  readonly group: string;
  readonly scenario: Scenario;
}

const ROOT = join(import.meta.dirname, "..");

/** Every scenario, by folder and file. @throws Error for a file that exports none, or a name that is used twice */
export async function findScenarios(): Promise<readonly FoundScenario[]> {
  const found = new Map<string, FoundScenario>();
  for (const file of globSync("*/**/*.ts", { cwd: ROOT }).toSorted()) {
    const [group = ""] = file.split(sep);
    if (group === "lib" || file.endsWith(".test.ts")) continue;
    const module: { readonly scenario?: Scenario; readonly scenarios?: readonly Scenario[] } =
      await import(pathToFileURL(join(ROOT, file)).href);
    for (const scenario of module.scenarios ?? [module.scenario]) {
      if (scenario === undefined) throw new Error(`${file} exports no scenario`);
      if (found.has(scenario.name)) throw new Error(`two scenarios are named ${scenario.name}`);
      found.set(scenario.name, { group, scenario });
    }
  }
  return [...found.values()];
}
