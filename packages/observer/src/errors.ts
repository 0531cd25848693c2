/** A fault that no retry cures. It ends the process, and its message says what to change. */
export class ObserverError extends Error {
  override readonly name = "ObserverError";
  readonly code = "OBSERVER";
}

/** The endpoints give no answer that is safe to vote on. The read is repeated later. */
export class Doubt extends Error {
  override readonly name = "Doubt";
  readonly code = "DOUBT";
}

export const messageOf = (error: unknown): string =>
  error instanceof Error ? error.message : String(error);
