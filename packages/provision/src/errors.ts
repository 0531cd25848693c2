/** A failed step of making a cluster, or of running a local one; the message says what and where. */
export class LocalClusterError extends Error {
  override readonly name = "LocalClusterError";
  /** With it the message is shown to a person without the error's name. */
  readonly code = "LOCAL_CLUSTER";
}
