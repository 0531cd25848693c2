/**
 * A permanent fault that stops a route or a watch. Its message tells the operator what to change.
 */
export class ObserverError extends Error {
  override readonly name = "ObserverError";
  readonly code = "OBSERVER";
}
