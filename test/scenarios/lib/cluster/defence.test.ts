import { readFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { join } from "node:path";
import { expect, test } from "vitest";
import { findScenarios } from "../find-scenarios.ts";
import { withoutDefences } from "./defence.ts";

const PACKAGES = join(import.meta.dirname, "..", "..", "..", "..", "packages");
const attacks = (await findScenarios()).flatMap(({ scenario: { name, without } }) =>
  without === undefined ? [] : [{ name, without }],
);

test.for(attacks)("$name: its defences can be taken out of the product", ({ without }) => {
  expect(without).not.toEqual([]);
  for (const [module, defences] of Map.groupBy(without, (defence) => defence.module)) {
    const source = readFileSync(join(PACKAGES, module), "utf8");
    stripTypeScriptTypes(withoutDefences(source, defences));
  }
});

test("a defence whose text is gone, or there twice, is not taken out", () => {
  const defence = { rule: "b comes once", module: "a.ts", text: "b", instead: "c" };
  expect(withoutDefences("abd", [defence])).toBe("acd");
  for (const source of ["ad", "abbd"])
    expect(() => withoutDefences(source, [defence])).toThrow("b comes once");
});

test("each name in the table of who can do what is a scenario", async () => {
  const notes = readFileSync(join(PACKAGES, "..", "test/scenarios/README.md"), "utf8");
  const [table = ""] = /^\| Holds .*?\n\n/ms.exec(notes) ?? [];
  const named = Array.from(table.matchAll(/`(.+?)`/g), ([, name]) => name);
  const played = (await findScenarios()).map(({ scenario }) => scenario.name);
  expect(named).not.toEqual([]);
  expect(played).toEqual(expect.arrayContaining(named));
});
