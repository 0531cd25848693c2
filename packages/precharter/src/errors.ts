import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Result } from "@quorate/core";

/** The message says what is wrong and what to do. */
export class MigrationError extends Error {
  override readonly name = "MigrationError";
  readonly code = "MIGRATION";
}

/** Catches a wrong folder on the command line. @param wanted describes the right one */
export function requireFileIn(folder: string, name: string, wanted: string): void {
  if (!existsSync(join(folder, name)))
    throw new MigrationError(`${folder} has no ${name}: name ${wanted}`);
}

/** @throws MigrationError with the result's problem */
export function must<T>(result: Result<T, string>): T {
  if (result.ok) return result.value;
  throw new MigrationError(result.error);
}
