/** A failed step of making a cluster, or of running a local one; the message says what and where. */
export class LocalClusterError extends Error {
  override readonly name = "LocalClusterError";
  /** An error with a `code` is shown to the user as just its message, without the error's name. */
  readonly code = "LOCAL_CLUSTER";
}
