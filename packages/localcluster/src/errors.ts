/** A failed step of making or running a local cluster; the message says what and where. */
export class LocalClusterError extends Error {
  override readonly name = "LocalClusterError";
  /** With it the message is shown to a person without the error's name. */
  readonly code = "LOCAL_CLUSTER";
}

export function lacking(what: string): never {
  throw new LocalClusterError(`there is no ${what}: the trustees order the votes themselves`);
}
