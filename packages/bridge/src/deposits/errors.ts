/** An invalid setting of the source chain. The message says what to change. */
export class SourceSettingError extends Error {
  // The observer's released API uses this name and code, so they must not change.
  override readonly name = "ObserverError";
  readonly code = "OBSERVER";
}

/**
 * An inconclusive read: the endpoints gave no answer that is safe to vote on. The read is retried
 * later.
 */
export class Doubt extends Error {
  override readonly name = "Doubt";
  readonly code = "DOUBT";
}

export const isDoubt = (error: unknown): error is Doubt => error instanceof Doubt;

export { messageOf } from "@quorate/core";
