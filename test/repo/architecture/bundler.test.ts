import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { adaptSource } from "../../../scripts/lib/bundler.mjs";
import { REPOSITORY } from "./lint.ts";

const read = (file: string): string => readFileSync(file, "utf8");
/** A checkout has such a file and an installation lacks it, so only an installed program would fail. */
const READS_FILE = /readFileSync\(\s*new URL\(\s*"\./;

test("each file that a program reads by a fixed path is embedded in its bundle", () => {
  const readers = globSync("packages/*/src/**/*.ts", { cwd: REPOSITORY })
    .filter((file) => !/\.test\.ts$|\/testing\//.test(file))
    .map((file) => join(REPOSITORY, file))
    .filter((file) => READS_FILE.test(read(file)));
  expect(readers).not.toEqual([]);
  expect(readers.filter((file) => READS_FILE.test(adaptSource(file, read, "")))).toEqual([]);
});
