import { systemErrorCode, TelemetryError } from "@quorate/core/runtime";
import { pino } from "pino";
import { TELEMETRY_LIMITS } from "./limits.ts";

/**
 * Error codes that do not fail a flush. After the last write the stream calls fsync, which pipes
 * and terminals do not support. And a closed or stalled reader must not change the program's
 * result.
 */
const HARMLESS: ReadonlySet<string | undefined> = new Set(["EINVAL", "ENOTSUP", "EPIPE", "EAGAIN"]);

/** Writes log lines in the background. A stalled reader or a full disk delays an exit only briefly. */
export class LogStream {
  readonly #stream: ReturnType<typeof pino.destination>;
  /** When to stop waiting for a stalled reader. Until the first flush there is no limit. */
  #giveUpAtMs = Number.POSITIVE_INFINITY;
  #hasFailed = false;

  constructor(fd: number) {
    // Touch the stream so that Node makes its pipe non-blocking. Otherwise a write to a full pipe
    // would block a worker thread, which even `process.exit` waits for.
    if (fd === 1 || fd === 2) void process[fd === 1 ? "stdout" : "stderr"];
    const stream = pino.destination({
      dest: fd,
      sync: false,
      // With a `minLength` of 0, sonic-boom's flush would return at once, even with writes still in
      // flight.
      minLength: 1,
      maxLength: TELEMETRY_LIMITS.logBufferBytesMax,
      retryEAGAIN: () => performance.now() < this.#giveUpAtMs,
    });
    // A full disk or a closed pipe must not end the process. Unwritten bytes stay in the bounded
    // buffer and are tried again with the next line.
    stream.on("error", () => (this.#hasFailed = true));
    stream.on("write", () => (this.#hasFailed = false));
    // pino calls `flushSync` at exit, and the original would retry a failing write for ever.
    const flushSync = stream.flushSync.bind(stream);
    stream.flushSync = () => this.#flushAtExit(flushSync);
    this.#stream = stream;
  }

  write(line: string): void {
    this.#stream.write(line);
  }

  /**
   * Writes out the buffered lines.
   * @throws TelemetryError LOG_FLUSH
   */
  flush(): Promise<void> {
    this.#limitWaiting();
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.#stream.flush((cause) => {
      if (!cause || HARMLESS.has(systemErrorCode(cause))) resolve();
      else reject(new TelemetryError("LOG_FLUSH", "log lines could not be written", cause));
    });
    return promise;
  }

  #flushAtExit(flushSync: () => void): void {
    if (this.#hasFailed) return;
    this.#limitWaiting();
    try {
      flushSync();
    } catch {
      // Ignore the error: the log's reader has stalled, and there is nowhere else to report that.
    }
  }

  #limitWaiting(): void {
    this.#giveUpAtMs = performance.now() + TELEMETRY_LIMITS.logFlushMsMax;
  }
}
