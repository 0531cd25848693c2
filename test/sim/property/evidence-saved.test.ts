import { writeFileSync } from "node:fs";
import { unwrap } from "@quorate/core";
import * as precharter from "@quorate/legacy/evidence";
import { loadEvidence } from "@quorate/platform/files";
import { JSON_SAVINGS, scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
import { INPUTS, placesIn, refused, TYPES, textOf } from "./evidence-cases.ts";

function load(content) {
  const path = scratchFile("evidence.json");
  writeFileSync(path, content);
  return loadEvidence(path, precharter.evidenceFile);
}

test.each(TYPES)("evidence of %s gives the exported bytes, however it was saved", (type) => {
  const exported = textOf(INPUTS[type]);
  for (const [how, save] of Object.entries(JSON_SAVINGS))
    expect(Buffer.from(unwrap(load(save(exported)))).toString(), how).toBe(exported);
});

test.each(TYPES)("no object in evidence of %s can carry an unsigned key", (type) => {
  const file = JSON.parse(textOf(INPUTS[type]));
  const holders = new Set(placesIn(file).map(({ holder }) => holder));
  for (const holder of [...holders].filter((one) => !Array.isArray(one))) {
    holder.note = "unsigned";
    expect(load(JSON.stringify(file)).error.problem).toContain('unknown key "note"');
    delete holder.note;
  }
});

test("evidence of another release is named as such", () => {
  expect(load('{"format": "quorate-evidence/3"}').error.problem).toMatch(
    /version 3, .* version 2\b/,
  );
  expect(load('{"format": "quorate-evidence/0"}').error.problem).toContain("older release");
});

test.each([
  ["its signature is not valid", 'Z"', '+01:00"'],
  ["detectedAt is not a time", 'Z"', '"'],
  ["rule is not printable text", "A trustee", "Ä trustee"],
])("a changed value stays changed: %s", (why, before, after) => {
  const changed = textOf(INPUTS.DOUBLE_VOTING).replace(before, after);
  expect(refused(Buffer.from(unwrap(load(changed))).toString())).toContain(why);
});
