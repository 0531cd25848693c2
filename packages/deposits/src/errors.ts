/** A setting of the source that can't be used. Its message says what to change. */
export class SourceSettingError extends Error {
  // Programs know this error by the name and the code that the observer has released.
  override readonly name = "ObserverError";
  readonly code = "OBSERVER";
}

/** The endpoints give no answer that is safe to vote on. The read is repeated later. */
export class Doubt extends Error {
  override readonly name = "Doubt";
  readonly code = "DOUBT";
}

export const isDoubt = (error: unknown): error is Doubt => error instanceof Doubt;

export const messageOf = (error: unknown): string =>
  error instanceof Error ? error.message : String(error);
