import { execFileSync } from "node:child_process";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { REPOSITORY } from "./lint.ts";

function install() {
  const directory = mkdtempSync(join(tmpdir(), "quorate-launcher-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const program = join(directory, "app.cjs");
  copyFileSync(join(REPOSITORY, "scripts/lib/launcher.cjs"), program);
  const run = (word: string): string => {
    writeFileSync(join(directory, "app.bundle.js"), `(() => process.stdout.write("${word}"))`);
    return execFileSync(process.execPath, [program], { encoding: "utf8" });
  };
  return { run, cache: join(directory, "app.v8cache") };
}

test("a bundle's compiled code is saved once, and used again", () => {
  const { run, cache } = install();
  run("one");
  const { ino } = statSync(cache);
  expect(run("one")).toBe("one");
  expect(statSync(cache).ino).toBe(ino);
});

test("the code of another bundle of the same length is not run", () => {
  const { run } = install();
  expect([run("one"), run("two")]).toEqual(["one", "two"]);
});

test("damaged code is not run", () => {
  const { run, cache } = install();
  run("intact");
  writeFileSync(cache, readFileSync(cache, "latin1").replace("intact", "broken"), "latin1");
  expect(run("intact")).toBe("intact");
});
