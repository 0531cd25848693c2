import { hashesCompiled, messageOf } from "@quorate/core";
import type { Lifecycle, Logger } from "@quorate/core/ports";
import type { z } from "zod";
import { type AppCommand, readCommandLine } from "./app-command.ts";
import { logNodeWarnings } from "./node-warnings.ts";
import { configureNode } from "./process/configure-node.ts";

/** A node or a submitter that is composed but not started yet. */
export interface App extends Lifecycle {
  readonly logger: Logger & { flush(): Promise<void> };
  /** Resolves with the error if the program fails permanently and must exit. */
  readonly fatal: Promise<unknown>;
}

/**
 * Runs a whole program: reads the command line, composes the app, runs it, and exits the process.
 */
export async function runMain<Schema extends z.ZodType<{ readonly shutdownMs: number }>>(
  command: AppCommand<Schema>,
  compose: (settings: z.output<Schema>) => App | Promise<App>,
): Promise<never> {
  configureNode();
  const { name } = command;
  // A closed stderr must not stop the app.
  process.stderr.on("error", () => {});
  const line = readCommandLine(command, process.argv.slice(2), process.env);
  if (line.kind === "exit") process.exit(line.code);
  const advice = command.advise?.(line.settings) ?? null;
  if (advice !== null) process.stderr.write(`${name}: ${advice}\n`);
  try {
    await hashesCompiled();
    process.exitCode = await runApp(name, await compose(line.settings), line.settings.shutdownMs);
  } catch (error) {
    // Building the program's components failed before anything was opened, usually because of a bad
    // key file.
    process.stderr.write(`${name}: ${messageOf(error)}\n`);
    process.exitCode = 1;
  }
  // Exit explicitly, because handles that libraries close lazily would keep the process alive.
  process.exit();
}

/**
 * Runs an app until SIGTERM or SIGINT, then stops it within `shutdownMs`. A second signal exits
 * immediately.
 * @returns the exit code: 0 after a clean stop, even during start-up, and 1 after a failed start, a
 * fatal error or a stop that timed out
 */
async function runApp(name: string, app: App, shutdownMs: number): Promise<number> {
  const { logger } = app;
  logNodeWarnings(logger);
  const starting = new AbortController();
  const signalled = new Promise<{ readonly kind: "signal"; readonly signal: string }>((resolve) => {
    for (const signal of ["SIGTERM", "SIGINT"] as const)
      process.once(signal, () => {
        starting.abort(new Error(`the process received ${signal} while starting`));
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
      // Log the full error, and print one readable line to stderr.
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
    logger.error("the shutdown was cut short", { error });
  }
  await logger.flush();
  return end.kind === "signal" && clean ? 0 : 1;
}
