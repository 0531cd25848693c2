/** A permanent failure of the logger or the HTTP server. */
export class TelemetryError extends Error {
  override readonly name = "TelemetryError";
  readonly code: "ADDRESS_IN_USE" | "LISTEN_FAILED" | "STOPPED" | "LOG_FLUSH" | "TOKENS_FILE";
  constructor(code: TelemetryError["code"], message: string, cause?: unknown) {
    super(message, { cause });
    this.code = code;
  }
}

/** The `code` of a system error such as EADDRINUSE, if it has one. */
export function systemErrorCode(error: unknown): string | undefined {
  return error instanceof Error && "code" in error && typeof error.code === "string"
    ? error.code
    : undefined;
}
