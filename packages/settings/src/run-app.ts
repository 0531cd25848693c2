import { hashesCompiled } from "@quorate/core/internal";
import type { Lifecycle, Logger } from "@quorate/ports";
import type { z } from "zod";
import { type AppCommand, readCommandLine } from "./app-command.ts";
import { logNodeWarnings } from "./node-warnings.ts";

/** A node or a submitter, put together and not started yet. */
export interface App extends Lifecycle {
  readonly logger: Logger & { flush(): Promise<void> };
  /** Resolves with the error when the app can't go on. */
  readonly fatal: Promise<unknown>;
}

/** A whole program: reads the command line, composes the app, runs it, and ends the process. */
export async function runMain<Schema extends z.ZodType<{ readonly shutdownMs: number }>>(
  command: AppCommand<Schema>,
  compose: (settings: z.output<Schema>) => App | Promise<App>,
): Promise<never> {
  const { name } = command;
  // A closed stderr must not stop the app.
  process.stderr.on("error", () => {});
  const line = readCommandLine(command, process.argv.slice(2), process.env);
  if (line.kind === "exit") process.exit(line.code);
  const advice = command.advise?.(line.settings) ?? null;
  if (advice !== null) process.stderr.write(`${name}: ${advice}\n`);
  await hashesCompiled();
  try {
    process.exitCode = await runApp(name, await compose(line.settings), line.settings.shutdownMs);
  } catch (error) {
    // Before anything was opened: a key file, mostly.
    process.stderr.write(`${name}: ${messageOf(error)}\n`);
    process.exitCode = 1;
  }
  // Handles of libraries that close lazily must not keep a stopped app alive.
  process.exit();
}

/**
 * Runs an app until SIGTERM or SIGINT, then stops it within `shutdownMs`. A second
 * signal ends it at once. Exit codes: 0 after a clean stop, also of one that still waits for its servers; 1 when starting
 * failed or something fatal happened, 1 as well when stopping took too long.
 */
async function runApp(name: string, app: App, shutdownMs: number): Promise<number> {
  const { logger } = app;
  logNodeWarnings(logger);
  const starting = new AbortController();
  const signalled = new Promise<{ readonly kind: "signal"; readonly signal: string }>((resolve) => {
    for (const signal of ["SIGTERM", "SIGINT"] as const)
      process.once(signal, () => {
        starting.abort(new Error(`${signal} while starting`));
        process.once(signal, () => process.exit(1));
        resolve({ kind: "signal", signal });
      });
  });
  try {
    await app.start({ signal: starting.signal });
  } catch (error) {
    const isStopped = starting.signal.aborted;
    if (isStopped) logger.info("stopping", { while: "starting" });
    else {
      // One line for a person; the cause is in the log.
      logger.error("could not start", { error });
      process.stderr.write(`${name}: could not start: ${messageOf(error)}\n`);
    }
    await app.stop({ signal: AbortSignal.timeout(5_000) }).catch(() => {});
    await logger.flush();
    return isStopped ? 0 : 1;
  }
  const end = await Promise.race([
    signalled,
    app.fatal.then((error) => ({ kind: "fatal", error }) as const),
  ]);
  if (end.kind === "signal") logger.info("stopping", { signal: end.signal });
  else logger.error("stopping after a fatal error", { error: end.error });
  let clean = true;
  try {
    await app.stop({ signal: AbortSignal.timeout(shutdownMs) });
    logger.info("stopped");
  } catch (error) {
    clean = false;
    logger.error("stopping was cut short", { error });
  }
  await logger.flush();
  return end.kind === "signal" && clean ? 0 : 1;
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
