import type { Result } from "@quorate/core";

/** The message says what is wrong and what to do. */
export class MigrationError extends Error {
  override readonly name = "MigrationError";
  readonly code = "MIGRATION";
}

/** @throws MigrationError with the result's problem */
export function must<T>(result: Result<T, string>): T {
  if (result.ok) return result.value;
  throw new MigrationError(result.error);
}
