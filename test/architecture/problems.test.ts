import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { REPOSITORY } from "./lint.ts";

const FILES = [
  "api/src/problems.ts",
  "node/src/http/problems.ts",
  "node/src/http/submitter-routes.ts",
  "submitter/src/api.ts",
];

test("each problem names an alert that has a runbook", () => {
  const source = FILES.map((file) =>
    readFileSync(join(REPOSITORY, "packages", file), "utf8"),
  ).join();
  const named = Array.from(
    source.matchAll(/(?:\[|add\(|warn\()\s*"([A-Z][a-z]+[A-Z]\w+)"/g),
    ([, alert]) => `${alert}.md`,
  );
  expect(new Set(named).size).toBeGreaterThan(10);
  expect(readdirSync(join(REPOSITORY, "deploy/runbooks"))).toEqual(expect.arrayContaining(named));
});
