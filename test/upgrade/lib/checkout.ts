// Reads and edits the files of a checkout that state its version.

import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

export const LIST = "test/upgrade/releases.json";
export const FIXTURES = "test/upgrade/fixtures";
export const CHANGELOG = "CHANGELOG.md";
/** The first paragraph of a changelog section, while the version ends in `-dev`. */
export const UNRELEASED = "Not released yet.";

/** @returns the output, or null if git fails */
export function git(cwd: string, ...args: readonly string[]): string | null {
  const { status, stdout } = spawnSync("git", args, { cwd, encoding: "utf8" });
  return status === 0 ? stdout.trimEnd() : null;
}

export const textOf = (root: string, file: string): string =>
  readFileSync(join(root, file), "utf8");

export const edit = (root: string, file: string, change: (text: string) => string): void =>
  writeFileSync(join(root, file), change(textOf(root, file)));

export const versionOf = (root: string): string => JSON.parse(textOf(root, "package.json")).version;

export const headingOf = (version: string): string => `## ${version}\n\n`;
