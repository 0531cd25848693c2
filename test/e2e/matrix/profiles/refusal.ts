import type { Refusal } from "./chain-profile.ts";

/** Ends a request with a refusal. Any other error breaks the connection. */
export const refusal = (cause: Refusal): Error => new Error("refused", { cause });

/** Null for any other error. */
export const refusalIn = (error: unknown): Refusal | null =>
  error instanceof Error && error.message === "refused" ? (error.cause as Refusal) : null;
