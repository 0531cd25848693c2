import { readFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { join } from "node:path";
import { expect, test } from "vitest";
import { withoutDefences } from "../../scenarios/lib/cluster/defence.ts";
import { FAULTS } from "./faults.ts";
import { ROOT } from "./play.ts";

const read = (...path: string[]) => readFileSync(join(ROOT, ...path), "utf8");

test.for(FAULTS)("$name fits the source, and names a test", (fault) => {
  const [file, name] = fault.test;
  expect(fault.instead).not.toBe(fault.text);
  stripTypeScriptTypes(withoutDefences(read("packages", fault.module), [fault]));
  expect(read(file).includes(name), `${file} has a test "${name}"`).toBe(true);
});

test("at least 40 faults have a name of their own, and no part is left out", () => {
  expect(new Set(FAULTS.map(({ name }) => name)).size).toBe(FAULTS.length);
  expect(FAULTS.length).toBeGreaterThanOrEqual(40);
  expect(new Set(FAULTS.map(({ part }) => part))).toEqual(
    new Set([
      "consensus",
      "log",
      "etcd",
      "trustee",
      "questions",
      "pre-votes",
      "journals",
      "sender",
      "observer",
      "guard",
      "relay",
      "watch",
    ]),
  );
});
