// Scripts select the checks of `doctor --json` by name. Most checks appear only in some set-up, so
// the names are read from the source, and not from a run.

import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

const TEXT = '(?:"([^"]+)"|`([^`]+)`)';
/**
 * The functions that give a check its name, such as `check` and `verdicts`, take it first. One that
 * maps a name to a string, such as a reader of a metric's labels, makes no check.
 */
const NAMING_FUNCTION =
  /(?:function (\w+)|const (\w+) = (?:async )?)\(\s*name: (?:string(?!\): string\b)|Finding\[)/g;
const SOURCES = [
  "packages/cli/src/doctor/**/*.ts",
  "packages/cli/src/bridge/doctor/**/*.ts",
  "packages/*/src/**/adapters/installation/*.ts",
];

/** One line for each name that `doctor` gives a check. A variable part, such as a host, is `*`. */
export function doctorChecksOf(root: string, change = (source: string) => source): string[] {
  const source = change(
    globSync(SOURCES, { cwd: root })
      .filter((file) => !file.endsWith(".test.ts"))
      .map((file) => readFileSync(join(root, file), "utf8"))
      .join("\n"),
  );
  const functions = Array.from(source.matchAll(NAMING_FUNCTION), ([, a, b]) => a ?? b);
  const before = `\\b(?:${functions.join("|")})\\(\\s*|\\bconst (?:name|NAME) = |\\bformerName: `;
  const names = Array.from(source.matchAll(new RegExp(`(?:${before})${TEXT}`, "g")), ([, a, b]) =>
    (a ?? b).replaceAll(/\$\{[^}]*\}/g, "*"),
  );
  // One function with such a parameter takes the pattern of a file's name.
  return [...new Set(names)]
    .filter((name) => !name.includes("{"))
    .map((name) => `doctor check ${name}`)
    .toSorted();
}
