export type LogFields = Readonly<Record<string, unknown>>;

/**
 * A structured log, where each line is a constant message plus fields. Never log keys or raw
 * network bytes. Use `error` if an operator must act, `warn` for something to monitor, `info` for a
 * change of state, and `debug` for developers.
 */
export interface Logger {
  error(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  debug(message: string, fields?: LogFields): void;
  child(fields: LogFields): Logger;
}

/** A logger that discards everything, for callers that report failures in another way. */
export const SILENT: Logger = {
  error: () => {},
  warn: () => {},
  info: () => {},
  debug: () => {},
  child: () => SILENT,
};
