import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { findScenarios } from "../../scenarios/lib/find-scenarios.ts";
import { find, read, REPOSITORY } from "./lint.ts";

// `packages/cli/src/runbooks.test.ts` does the same for each documented `quorate` command.

const PAGES = find("*.md", "{archive,deploy,docs,packages,test,tla}/**/*.md");
const { COMMANDS } = await import("../../../scripts/lib/main.mjs");
const TEST_FILES = find("{packages,test}/**/*.test.ts");

const matches = (text, pattern) => Array.from(text.matchAll(pattern), ([, found]) => found);

/** These programs run when they are imported, so their help is read instead. */
async function helpOf(program) {
  const args = ["--conditions=@quorate/source", program, "--help"];
  return (await promisify(execFile)(process.execPath, args, { cwd: REPOSITORY })).stdout;
}

const [SCENARIOS, SCENARIOS_HELP, BENCH_HELP] = await Promise.all([
  findScenarios(),
  helpOf("test/scenarios/main.ts"),
  helpOf("test/scenarios/bench.ts"),
]);
const BENCH_PARTS = matches(BENCH_HELP.split("\nParts:\n")[1], /^ {2}(\S+)/gm);

/** Puts each code span on one line. Code blocks keep their lines. */
const unwrapped = (text) =>
  text.replaceAll(/```[^]*?```|`[^`]+`/g, (code) =>
    code.startsWith("```") ? code : code.replaceAll(/\n */g, " "),
  );

/** A command ends with its code span or line, or where its explanation begins. */
const commandsIn = (text) =>
  matches(unwrapped(text), /\bnpm (?:run(?: -s)? (?=[a-z])|(?=test\b))([^`#)\n]*)/g).map((rest) =>
    rest.split(/ {2,}/)[0].trim(),
  );

/** Sorts a command's words by the options in its program's help. */
function parse(words, help) {
  const options = matches(help, /^ {2}(?:-\w, )?(--[\w-]+(?: <)?)/gm);
  const parsed = { names: [], settings: [], unknownFlags: [] };
  for (let i = 0; i < words.length; i++) {
    const word = words[i];
    if (word === "--set") parsed.settings.push(words[i + 1].split("=")[0]);
    if (options.includes(`${word} <`)) i++;
    else if (!word.startsWith("-")) parsed.names.push(word);
    else if (!options.includes(word)) parsed.unknownFlags.push(word);
  }
  return parsed;
}

function unknownToBench(words) {
  const { names, unknownFlags } = parse(words, BENCH_HELP);
  return [...names.filter((name) => !BENCH_PARTS.includes(name)), ...unknownFlags];
}

function unknownToScenarios(words) {
  const { names, settings, unknownFlags } = parse(words, SCENARIOS_HELP);
  const named = (name) =>
    SCENARIOS.filter(({ group, scenario }) => [group, scenario.name, "NAME"].includes(name));
  const chosen = names.length === 0 ? SCENARIOS : names.flatMap(named);
  const keys = chosen.flatMap(({ scenario }) => Object.keys(scenario.settings ?? {}));
  return [
    ...names.filter((name) => named(name).length === 0),
    ...settings.filter((key) => !keys.includes(key)),
    ...unknownFlags,
  ];
}

function unknownTestFiles(words) {
  const firstFlag = words.findIndex((word) => word.startsWith("-"));
  const paths = firstFlag < 0 ? words : words.slice(0, firstFlag);
  return paths.filter((path) => !TEST_FILES.some((file) => file.includes(path)));
}

function unknownWordsOf(command) {
  const [script, dashes, ...words] = command.split(" ");
  if (!Object.hasOwn(COMMANDS, script)) return [script];
  if (dashes !== "--") return [];
  const { parts } = COMMANDS[script];
  if (parts) return [...Object.keys(parts), "--help"].includes(words[0]) ? [] : [words[0]];
  if (script === "test") return unknownTestFiles(words);
  if (script === "bench") return unknownToBench(words);
  return script === "scenarios" ? unknownToScenarios(words) : [];
}

it("every npm command of a page names only what exists", () => {
  const commands = PAGES.flatMap((page) =>
    commandsIn(read(page)).map((command) => ({ page, command })),
  );
  expect(commands.length).toBeGreaterThan(50);
  expect(commands.filter(({ command }) => unknownWordsOf(command).length > 0)).toEqual([]);
});

it.each([
  ["script", "`npm run gone`", "gone"],
  ["script on the span's next line", "`npm\n  run gone`", "gone"],
  ["test file", "npm test -- packages/core packages/none    two folders", "packages/none"],
  ["scenario", "`npm run -s scenarios -- soak --short lost`", "lost"],
  ["part of a script", "`npm run sim -- log --seeds 1`", "log"],
  ["flag of the scenarios", "`npm run scenarios -- baseline --brief`", "--brief"],
  ["setting of this scenario", "`npm run scenarios -- committee --set ids=1 --set rate=1`", "rate"],
  ["part of the benchmark", "`npm run bench -- whole --rounds 1 half`", "half"],
  ["flag of the benchmark", "`npm run bench -- whole --alone --together`", "--together"],
])("an unknown %s is found", (_what, text, word) => {
  expect(commandsIn(text).flatMap(unknownWordsOf)).toEqual([word]);
});
