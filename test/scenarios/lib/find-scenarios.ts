import { globSync } from "node:fs";
import { basename, join, sep } from "node:path";
import { pathToFileURL } from "node:url";
import type { Scenario } from "./scenario.ts";

export interface FoundScenario {
  /** The top folder it lies in. */
  readonly group: string;
  readonly scenario: Scenario;
}

const ROOT = join(import.meta.dirname, "..");

/** Every scenario there is, by folder and name. @throws Error for a file that exports none, or one of another name */
export async function findScenarios(): Promise<readonly FoundScenario[]> {
  const found: FoundScenario[] = [];
  for (const file of globSync("*/**/*.ts", { cwd: ROOT }).toSorted()) {
    const [group = ""] = file.split(sep);
    if (group === "lib" || file.endsWith(".test.ts")) continue;
    const module: { readonly scenario?: Scenario } = await import(
      pathToFileURL(join(ROOT, file)).href
    );
    if (module.scenario?.name !== basename(file, ".ts"))
      throw new Error(`${file} exports no scenario of its own name`);
    found.push({ group, scenario: module.scenario });
  }
  return found;
}
