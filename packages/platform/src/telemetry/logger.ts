import { createRequire } from "node:module";
import { isatty } from "node:tty";
import type { LogFields, Logger } from "@quorate/core/ports";
import { pino } from "pino";
import { safeFields } from "./log-fields.ts";
import { LogStream } from "./log-stream.ts";

type LogLevel = "error" | "warn" | "info" | "debug";

export interface LoggerOptions {
  /** The least severe level that is written. */
  readonly level: LogLevel;
  /** Human-readable output instead of JSON lines. */
  readonly pretty?: boolean;
  /** A file descriptor or its name. Default: standard output. */
  readonly destination?: "stderr" | number;
  /** Fields added to every line. */
  readonly base?: LogFields;
}

export interface FlushableLogger extends Logger {
  /** Resolves when every line so far has reached the destination, or after 2 s if its reader has stalled. Idempotent. @throws TelemetryError LOG_FLUSH */
  flush(): Promise<void>;
}

/**
 * Makes a logger that writes one JSON object a line: level, ISO time, msg, fields.
 * Secrets are redacted by name at any depth. Errors carry code and cause; their stack only on warn and error lines,
 * or on every line when the level is debug. Lines are written in the background and at exit, so that a slow reader
 * does not stop the caller.
 */
export function createLogger(options: LoggerOptions): FlushableLogger {
  const fd = options.destination === "stderr" ? 2 : (options.destination ?? 1);
  const stream = new LogStream(fd);

  const root = pino(
    {
      level: options.level,
      base: null,
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    options.pretty ? prettyStream(stream, isatty(fd)) : stream,
  );
  const bound = safeFields(options.base ?? {}, { stacks: options.level === "debug" });
  return { ...bindLogger(root, bound), flush: () => stream.flush() };
}

/**
 * Keeps a child logger's fields here, because pino's own `child` would write a repeated field name
 * twice.
 */
function bindLogger(root: pino.Logger, bound: LogFields): Logger {
  const debugging = root.level === "debug";
  const write = (level: LogLevel, message: string, fields: LogFields | undefined): void => {
    if (!root.isLevelEnabled(level)) return;
    const stacks = debugging || level === "warn" || level === "error";
    root[level](
      fields === undefined ? bound : { ...bound, ...safeFields(fields, { stacks }) },
      message,
    );
  };
  return {
    error: (message, fields) => write("error", message, fields),
    warn: (message, fields) => write("warn", message, fields),
    info: (message, fields) => write("info", message, fields),
    debug: (message, fields) => write("debug", message, fields),
    child: (fields) => bindLogger(root, { ...bound, ...safeFields(fields, { stacks: debugging }) }),
  };
}

/** Formats lines with pino-pretty in this thread. The library is loaded only when needed. */
function prettyStream(stream: LogStream, colorize: boolean): { write(line: string): void } {
  const require = createRequire(import.meta.url);
  const pretty: typeof import("pino-pretty") = require("pino-pretty");
  const format = pretty.prettyFactory({ colorize, translateTime: "SYS:HH:MM:ss.l" });
  return { write: (line) => stream.write(format(line)) };
}
