/** A fault that no retry cures. Its message says what to change. */
export class RelayError extends Error {
  override readonly name = "RelayError";
  readonly code = "RELAY";
}
