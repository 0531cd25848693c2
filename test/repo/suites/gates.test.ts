import { execFileSync } from "node:child_process";
import { mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
import { dueGates, filesOf, GATES, PASSED_FILE, passGates } from "../../../scripts/lib/gates.mjs";
import { SUITES } from "./suites.ts";

const TWO_GATES = { chart: { inputs: ["chart"] }, model: { inputs: ["model"] } };

/** A repository in which both gates have passed. */
async function passedRepository() {
  const root = dirname(scratchFile("unused"));
  for (const file of ["chart/values", "chart/pod", "model/spec", PASSED_FILE]) {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), "{}");
  }
  execFileSync("sh", ["-c", "git init -q && git add ."], { cwd: root });
  expect(dueGates(TWO_GATES, root)).toEqual(["chart", "model"]);
  await passGates(["chart", "model"], () => ({ failed: 0, skipped: 0 }), TWO_GATES, root);
  expect(dueGates(TWO_GATES, root)).toEqual([]);
  return root;
}

test.for([
  ["edited", (file) => writeFileSync(file, "[]")],
  ["added, and not yet committed", (file) => writeFileSync(`${file}.new`, "")],
  ["renamed", (file) => renameSync(file, `${file}.new`)],
  ["removed", (file) => rmSync(file)],
])("a gate is due, and no other, once an input is %s", async ([, change]) => {
  const root = await passedRepository();
  change(join(root, "chart/values"));
  expect(dueGates(TWO_GATES, root)).toEqual(["chart"]);
});

test.for([
  { failed: 1, skipped: 0 },
  { failed: 0, skipped: 1 },
])("a gate stays due after a run with %j", async (result) => {
  const root = await passedRepository();
  writeFileSync(join(root, "chart/values"), "[]");
  expect(await passGates(["chart"], () => result, TWO_GATES, root)).toEqual(["chart"]);
  expect(dueGates(TWO_GATES, root)).toEqual(["chart"]);
});

test("a source archive without a repository has the same inputs", async () => {
  const root = await passedRepository();
  rmSync(join(root, ".git"), { recursive: true });
  expect(dueGates(TWO_GATES, root)).toEqual([]);
  expect(filesOf(["chart/v*s", "model/spec", "gone"], root)).toEqual([
    "chart/values",
    "model/spec",
  ]);
});

test.for(Object.keys(GATES))("each input of %s exists, and its test is among them", (name) => {
  const { inputs, test: file } = GATES[name];
  expect(inputs.filter((input) => filesOf([input]).length === 0)).toEqual([]);
  expect(filesOf(inputs)).toContain(file);
});

test("test:release runs the test of each gate", () => {
  const checks = SUITES.filter(({ command }) => command[0] === "check");
  const played = checks.flatMap(({ command: [, part, ...args] }) => {
    // These programs do all that the gate of their name does.
    if (part === "compose" || part === "tla") return [part];
    return part === "gated" ? args : [];
  });
  expect(new Set(played)).toEqual(new Set(Object.keys(GATES)));
});
