import { expect, it } from "vitest";
import { findScenarios } from "../scenarios/lib/find-scenarios.ts";
import { find, read } from "./lint.ts";

// `packages/cli/src/runbooks.test.ts` does the same for each documented `quorate` command.

const PAGES = find("*.md", "{deploy,docs,packages,test,tla}/**/*.md");
const SCRIPTS = Object.keys(JSON.parse(read("package.json")).scripts);
const TEST_FILES = find("{packages,test}/**/*.test.ts");
const SCENARIO_RUNNERS = ["scenarios", "attacks", "chaos", "load", "profiles"];
const SCENARIOS = await findScenarios();

/** A command ends with its code span or line, or where its explanation begins. */
const commandsIn = (text) =>
  Array.from(text.matchAll(/\bnpm (?:run(?: -s)? (?=[a-z])|(?=test\b))([^`#)\n]*)/g), ([, rest]) =>
    rest.split(/ {2,}/)[0].trim(),
  );

function unknownWordsOf(command) {
  const [script, dashes, ...rest] = command.split(" ");
  if (!SCRIPTS.includes(script)) return [script];
  if (dashes !== "--") return [];
  const firstFlag = rest.findIndex((word) => word.startsWith("-"));
  const names = (firstFlag < 0 ? rest : rest.slice(0, firstFlag)).filter((word) => word !== "NAME");
  if (script === "test")
    return names.filter((name) => !TEST_FILES.some((file) => file.includes(name)));
  if (!SCENARIO_RUNNERS.includes(script)) return [];
  const known = SCENARIOS.flatMap(({ group, scenario }) => [group, scenario.name]);
  return names.filter((name) => !known.includes(name));
}

it("every npm command of a page names a script, a scenario and test files that exist", () => {
  const commands = PAGES.flatMap((page) =>
    commandsIn(read(page)).map((command) => ({ page, command })),
  );
  expect(commands.length).toBeGreaterThan(50);
  expect(commands.filter(({ command }) => unknownWordsOf(command).length > 0)).toEqual([]);
});

it("an unknown script, scenario or test file is found", () => {
  const text = `\`npm run gone\`, \`npm run -s scenarios -- soak lost --short\`
    npm test -- packages/core packages/none    two folders`;
  expect(commandsIn(text).flatMap(unknownWordsOf)).toEqual(["gone", "lost", "packages/none"]);
});
