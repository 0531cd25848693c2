/** Why a local server could not be found, started or stopped. */
export type DevkitErrorCode =
  | "ETCD_NOT_FOUND"
  | "POSTGRES_NOT_FOUND"
  | "ANVIL_NOT_FOUND"
  | "FETCH_FAILED"
  | "NO_UNPRIVILEGED_USER"
  | "DATA_DIR_MISMATCH"
  | "PORT_TAKEN"
  | "DATA_IN_USE"
  | "SERVER_EXITED"
  | "COMMAND_FAILED"
  | "WAIT_TIMEOUT";

/** A failed operation on a local server. */
export class DevkitError extends Error {
  override readonly name = "DevkitError";
  readonly code: DevkitErrorCode;

  constructor(code: DevkitErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

export const hasCode = (error: unknown, code: DevkitErrorCode): error is DevkitError =>
  error instanceof DevkitError && error.code === code;
