/** A fault that no retry cures. It ends the process, and its message says what to change. */
export class ObserverError extends Error {
  override readonly name = "ObserverError";
  readonly code = "OBSERVER";
}
