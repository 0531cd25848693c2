import type { Stoppable } from "./child-registry.ts";
import { DevkitError, type DevkitErrorCode, hasCode } from "./errors.ts";
import { type LoggedProcess, type SpawnLoggedParameters, spawnLogged } from "./spawn-logged.ts";
import { type Cancellable, type WaitUntilParameters, waitUntil } from "./wait-until.ts";

const READY_TIMEOUT_MS = 30_000;

/** The controls that all local servers share. */
export interface Server extends Pick<LoggedProcess, "stop" | "kill" | "pause" | "resume"> {
  /** The pid of the running process, or of the last one if the server is stopped. */
  readonly pid: number;
  readonly logFile: string;
  /** Restarts the server with the same address and data, stopping it first if it is running. */
  restart(options?: Cancellable): Promise<void>;
}

type IsReady = (signal: AbortSignal, pid: number) => Promise<boolean>;

/**
 * Starts a server and waits until it is ready. A server that does not become ready is killed.
 * @throws DevkitError as `waitReady` does
 */
export async function startServer(
  program: SpawnLoggedParameters,
  isReady: IsReady,
  start: Cancellable,
): Promise<Server> {
  const launch = async ({ signal }: Cancellable = {}): Promise<LoggedProcess> => {
    const started = await spawnLogged(program);
    const wait = { name: program.name, timeoutMs: READY_TIMEOUT_MS, signal };
    await waitReady(started, isReady, wait).catch(async (error: unknown) => {
      await started.kill();
      throw error;
    });
    return started;
  };
  let running = await launch(start);
  return {
    get pid() {
      return running.pid;
    },
    logFile: program.logFile,
    stop: (options) => running.stop(options),
    kill: (options) => running.kill(options),
    pause: (options) => running.pause(options),
    resume: (options) => running.resume(options),
    restart: async (options) => {
      await running.stop(options);
      running = await launch(options);
    },
  };
}

/**
 * Waits until a started process is ready, and fails early if it exits. The caller remains
 * responsible for stopping it.
 * @throws DevkitError with the last lines of the log, and the code `WAIT_TIMEOUT` or the cause of
 * the exit
 */
export async function waitReady(
  server: LoggedProcess,
  isReady: IsReady,
  { name, ...wait }: Omit<WaitUntilParameters, "what"> & { readonly name: string },
): Promise<void> {
  await waitUntil(
    // Also stop waiting when the process exits. The exit is checked again below, because another
    // process may have answered on its port.
    async ({ signal }) => (await isReady(signal, server.pid)) || server.exit() !== null,
    { ...wait, what: `${name} to be ready` },
  ).catch(async (error: unknown) => {
    if (!hasCode(error, "WAIT_TIMEOUT")) throw error;
    throw new DevkitError(error.code, `${error.message}; its log ends:\n${await server.logTail()}`);
  });
  const exit = server.exit();
  if (exit === null) return;
  const tail = await server.logTail();
  throw new DevkitError(
    failureIn(tail),
    `${name} exited during start-up (${exit.signal ?? `exit code ${exit.code}`}); its log ends:\n${tail}`,
  );
}

/** Classifies a failed start by the server's log. No other code matches log text. */
export function failureIn(log: string): DevkitErrorCode {
  // Test for data in use first. It is the more specific cause, and PostgreSQL's log may mention
  // both.
  if (/pre-existing shared memory block|postmaster\.pid" already exists/i.test(log))
    return "DATA_IN_USE";
  return /address already in use|could not bind/i.test(log) ? "PORT_TAKEN" : "SERVER_EXITED";
}

/**
 * Starts all servers concurrently. The first failure cancels the other starts, and stops the
 * servers that have started.
 */
export async function startTogether<Started extends readonly Stoppable[]>(
  starts: { readonly [I in keyof Started]: (signal: AbortSignal) => Promise<Started[I]> },
  { signal }: Cancellable,
): Promise<Started> {
  const givenUp = new AbortController();
  const either = signal ? AbortSignal.any([signal, givenUp.signal]) : givenUp.signal;
  const starting = starts.map((start) => start(either));
  try {
    return (await Promise.all(starting)) as readonly Stoppable[] as Started;
  } catch (error) {
    givenUp.abort(error);
    await Promise.allSettled(starting.map(async (started) => (await started).stop()));
    signal?.throwIfAborted();
    throw error;
  }
}

/**
 * Sends a GET, or a POST of `body`, and returns the JSON response. Null if there is none, because
 * the server is not up yet, is paused, or is another program.
 */
export async function askJson<Answer>(
  url: string,
  signal: AbortSignal | undefined,
  body?: object,
): Promise<Partial<Answer> | null> {
  const post = body && {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(body),
  };
  try {
    const response = await fetch(url, { ...post, signal: signal ?? null });
    return (await response.json()) as Partial<Answer>;
  } catch {
    return null;
  }
}

export const askRpc = (url: string, method: string, params: unknown[], signal?: AbortSignal) =>
  askJson<{ result: unknown; error: unknown }>(url, signal, {
    jsonrpc: "2.0",
    id: 1,
    method,
    params,
  });
