import { execFileSync } from "node:child_process";
import { mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
import {
  dueGates,
  filesOf,
  GATES,
  hashOf,
  PASSED_FILE,
  recordPass,
} from "../../scripts/lib/gates.mjs";
import { SUITES } from "./suites.ts";

const TWO_GATES = { chart: { inputs: ["chart"] }, model: { inputs: ["model"] } };

/** A repository in which both gates have passed. */
function passedRepository() {
  const root = dirname(scratchFile("unused"));
  for (const file of ["chart/values", "chart/pod", "model/spec", PASSED_FILE]) {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), "{}");
  }
  execFileSync("sh", ["-c", "git init -q && git add ."], { cwd: root });
  expect(dueGates(TWO_GATES, root)).toEqual(["chart", "model"]);
  for (const name of ["chart", "model"]) recordPass(name, hashOf([name], root), root);
  expect(dueGates(TWO_GATES, root)).toEqual([]);
  return root;
}

test.for([
  ["edited", (file) => writeFileSync(file, "[]")],
  ["added, and not yet committed", (file) => writeFileSync(`${file}.new`, "")],
  ["renamed", (file) => renameSync(file, `${file}.new`)],
  ["removed", (file) => rmSync(file)],
])("a gate is due, and no other, once an input is %s", ([, change]) => {
  const root = passedRepository();
  change(join(root, "chart/values"));
  expect(dueGates(TWO_GATES, root)).toEqual(["chart"]);
});

test.for(Object.keys(GATES))("each input of %s exists, and its test is among them", (name) => {
  const { inputs, test: file } = GATES[name];
  expect(inputs.filter((input) => filesOf([input]).length === 0)).toEqual([]);
  expect(filesOf(inputs)).toContain(file);
});

test("test:release runs the test of each gate", () => {
  const played = SUITES.flatMap(({ command: [script, ...args] }) => {
    if (script === "test:compose") return ["compose"];
    return script === "test:gated" ? args : [];
  });
  expect(new Set(played)).toEqual(new Set(Object.keys(GATES)));
});
