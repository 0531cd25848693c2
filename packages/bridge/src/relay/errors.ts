/** An error that the relay does not retry. The message is meant for the operator. */
export class RelayError extends Error {
  override readonly name = "RelayError";
  readonly code = "RELAY";
}
