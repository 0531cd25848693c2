import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Result } from "@quorate/core";

/** A failed migration. The message says what is wrong and what to do. */
export class MigrationError extends Error {
  override readonly name = "MigrationError";
  readonly code = "MIGRATION";
}

/**
 * Throws unless `folder` has the file `name`, which catches a wrong folder on the command line.
 * @param wanted describes the expected folder, for the error message
 */
export function requireFileIn(folder: string, name: string, wanted: string): void {
  if (!existsSync(join(folder, name)))
    throw new MigrationError(`${folder} has no ${name}: name ${wanted}`);
}

/**
 * Unwraps a result.
 * @throws MigrationError with the result's error text
 */
export function must<T>(result: Result<T, string>): T {
  if (result.ok) return result.value;
  throw new MigrationError(result.error);
}
