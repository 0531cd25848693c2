import { spawnSync } from "node:child_process";
import { basename } from "node:path";
import { expect, test } from "vitest";
import vitestConfig from "../../../vitest.config.ts";
import { LEFT_OUT, WITH_TRUSTEES } from "../../scenarios/lib/ci-scenarios.ts";
import { findScenarios } from "../../scenarios/lib/find-scenarios.ts";
import { find, REPOSITORY, read } from "../architecture/lint.ts";
import { SHORT_FORMS } from "./short-forms.ts";
import { MEASURING, SHORTER_COMMANDS, SHORTER_SUITES, SUITES, type Suite } from "./suites.ts";

const { scripts } = JSON.parse(read("package.json"));
const { COMMANDS } = await import("../../../scripts/lib/main.mjs");
const SCENARIOS = await findScenarios();

/** Each script that runs without a part, and each part, such as `sim fuzz`. */
const RUNNABLE = Object.entries(COMMANDS).flatMap(([script, { run, parts = {} }]) => [
  ...(run ? [script] : []),
  ...Object.keys(parts).map((part) => `${script} ${part}`),
]);
const nameOf = ({ command: [script, part] }: Suite): string =>
  COMMANDS[script]?.parts ? `${script} ${part}` : script;

test("the scripts of package.json are the commands of bootstrap.mjs", () => {
  const lines = Object.keys(COMMANDS).map((name) => [name, `node scripts/bootstrap.mjs ${name}`]);
  expect(scripts).toEqual(Object.fromEntries(lines));
});

test("every script and part has a short form in test/repo/suites/short-forms.ts", () => {
  expect(Object.keys(SHORT_FORMS).toSorted()).toEqual(RUNNABLE.toSorted());
});

test("what is said to run elsewhere in CI is there", () => {
  const missing = Object.entries(SHORT_FORMS).filter(
    ([, form]) => "file" in form && !read(form.file).includes(form.text),
  );
  expect(missing).toEqual([]);
});

test("each suite runs a script or part that exists", () => {
  expect(RUNNABLE).toEqual(expect.arrayContaining([...SUITES, ...SHORTER_SUITES].map(nameOf)));
});

test.for([
  ["--help", 0, /^ {2}sim .*\n {4}etcd /m],
  ["sim --help", 0, /npm run sim -- PART[^]* consensus /],
  ["build client --help", 0, /npm run build -- client\n/],
  ["sim", 2, /Name a part[^]* consensus /],
  ["sim --seeds 3", 2, /has no part --seeds[^]* consensus /],
  ["check planetd", 2, /has no part planetd[^]* planted /],
  ["attacks", 2, /Unknown command[^]* scenarios /],
])("bootstrap.mjs %s exits with %i, and shows the choices", ([line, code, text]) => {
  const args = ["scripts/bootstrap.mjs", ...line.split(" ")];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: REPOSITORY });
  expect(String(code === 0 ? stdout : stderr)).toMatch(text);
  expect(status).toBe(code);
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
  const played = SUITES.map(nameOf);
  const leftOut = RUNNABLE.filter((name) => /^(sim|check) /.test(name) && !played.includes(name));
  // It only reports.
  expect(leftOut).toEqual(["check mutate"]);
  expect(new Set(SUITES.map(({ name }) => name)).size).toBe(SUITES.length);
});

test("CI and test:release together play every short scenario in etcd mode", () => {
  const inEtcdMode = SHORTER_SUITES.filter(({ order }) => order !== "trustees");
  const named = inEtcdMode.flatMap(({ command }) => (command[0] === "scenarios" ? command : []));
  const notInCi = [...LEFT_OUT, ...WITH_TRUSTEES];
  const leftOut = SCENARIOS.filter(({ scenario }) => notInCi.includes(scenario.name)).filter(
    ({ group, scenario }) => !named.includes(group) && !named.includes(scenario.name),
  );
  expect(leftOut.map(({ scenario }) => scenario.name)).toEqual([]);
});

test.for(Object.entries(SHORTER_COMMANDS).filter(([, line]) => line !== null))(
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

test("the index of the tests names every folder", () => {
  const folders = find("test/*/").filter((one) => !one.includes("."));
  expect(folders).toContain("test/sim");
  const index = read("test/README.md");
  expect(folders.filter((folder) => !index.includes(`\`${basename(folder)}\``))).toEqual([]);
});
