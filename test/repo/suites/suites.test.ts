import { expect, test } from "vitest";
import vitestConfig from "../../../vitest.config.ts";
import { find, read } from "../architecture/lint.ts";
import { findScenarios } from "../../scenarios/lib/find-scenarios.ts";
import { SHORT_FORMS } from "./short-forms.ts";
import { MEASURING, SHORTER_COMMANDS, SUITES } from "./suites.ts";

const { scripts } = JSON.parse(read("package.json"));
const { COMMANDS } = await import("../../../scripts/lib/main.mjs");
const SCENARIOS = await findScenarios();

test("every script of package.json has a short form in test/repo/suites/short-forms.ts", () => {
  expect(Object.keys(SHORT_FORMS).toSorted()).toEqual(Object.keys(scripts).toSorted());
});

test("what is said to run elsewhere in CI is there", () => {
  const missing = Object.entries(SHORT_FORMS).filter(([, form]) => {
    if ("file" in form) return !read(form.file).includes(form.text);
    if (!("group" in form)) return false;
    return !SCENARIOS.some(({ group, scenario }) => group === form.group && scenario.short);
  });
  expect(missing).toEqual([]);
});

test("bootstrap.mjs knows each command that a script or a suite gives it", () => {
  const ofScripts = Object.values<string>(scripts).flatMap(
    (line) => /bootstrap\.mjs (\S+)/.exec(line)?.[1] ?? [],
  );
  const given = [...ofScripts, ...SUITES.map(({ command }) => command[0])];
  expect(given.filter((command) => !Object.hasOwn(COMMANDS, command))).toEqual([]);
});

test("test:release --full plays every scenario that checks something, and names only those that exist", () => {
  const played = SUITES.filter(({ command }) => command[0] === "scenarios").flatMap(({ command }) =>
    command.slice(1),
  );
  const groups = new Set(SCENARIOS.map(({ group }) => group));
  const names = new Set(SCENARIOS.map(({ scenario }) => scenario.name));
  const leftOut = SCENARIOS.filter(
    ({ group, scenario }) => !played.includes(group) && !played.includes(scenario.name),
  );
  expect(leftOut.map(({ scenario }) => scenario.name)).toEqual(MEASURING);
  expect(played.filter((word) => !groups.has(word) && !names.has(word))).toEqual([]);
});

test("test:release plays every simulator and check, each under a name of its own", () => {
  const played = SUITES.map(({ command }) => command[0]);
  const long = Object.keys(scripts).filter((script) => /^(sim|check:)/.test(script));
  expect(long.filter((script) => !played.includes(script))).toEqual([]);
  expect(new Set(SUITES.map(({ name }) => name)).size).toBe(SUITES.length);
});

test.for(Object.entries(SHORTER_COMMANDS))(
  "the shorter form of %s is a part of the full one",
  ([name, line]) => {
    const [script, ...args] = line.split(" ");
    const full = SUITES.find((suite) => suite.name === name).command;
    expect(script).toBe(full[0]);
    if (script !== "scenarios") return;
    const inFull = SCENARIOS.map(({ group, scenario }) => [group, scenario.name]).filter((words) =>
      words.some((word) => full.includes(word)),
    );
    const named = args.filter((word) => !/^--|=/.test(word));
    expect(inFull.flat()).toEqual(expect.arrayContaining(named));
  },
);

// Vitest refuses to start otherwise, and only the suite `slow` selects tests of all projects.
test("the projects of one group have one number of workers", () => {
  const projects = vitestConfig.test.projects.map((project) => project.test);
  const groups = Map.groupBy(projects, ({ sequence }) => sequence?.groupOrder ?? 0);
  const mixed = [...groups.values()]
    .filter((group) => new Set(group.map(({ maxWorkers }) => maxWorkers)).size > 1)
    .map((group) => group.map(({ name }) => name));
  expect(mixed).toEqual([]);
});

test("the index of the tests names every folder, and every suite in a group", () => {
  const groups = "{contracts,deploy,e2e,models,mutants,repo,sim}";
  const folders = find("test/*/", `test/${groups}/*/`).filter((one) => !one.includes("."));
  expect(folders).toContain("test/sim/fuzz");
  const index = read("test/README.md");
  const isNamed = (folder: string) =>
    index.includes(`\`${folder}\``) || index.includes(`\`${folder.slice("test/".length)}\``);
  expect(folders.filter((folder) => !isNamed(folder))).toEqual([]);
});
