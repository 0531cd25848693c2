import { existsSync, readdirSync } from "node:fs";
import { mkdir, mkdtempDisposable, open } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import type { PlannedFile } from "@quorate/provision";
import { replaceFile } from "@quorate/settings";
import { MigrationError } from "../errors.ts";

export function requireEmpty(directory: string): void {
  if (existsSync(directory) && readdirSync(directory).length > 0)
    throw new MigrationError(`${directory} is not empty: name a new directory with --out`);
}

/** A folder that is removed after use. It is on the target's disk, because a history may outgrow /tmp. */
export function scratchFor(target: string): ReturnType<typeof mkdtempDisposable> {
  let parent = dirname(resolve(target));
  while (!existsSync(parent)) parent = dirname(parent);
  return mkdtempDisposable(join(parent, "quorate-migrate-"));
}

/** Writes each file whole and durably, in this order. */
export async function putFiles(directory: string, files: readonly PlannedFile[]): Promise<void> {
  for (const { path, content } of files) {
    await mkdir(dirname(join(directory, path)), { recursive: true });
    await replaceFile(join(directory, path), content);
  }
}

export async function syncFile(path: string): Promise<void> {
  await using file = await open(path);
  await file.sync();
}
