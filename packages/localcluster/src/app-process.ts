import { askJson, type LoggedProcess, spawnLogged, waitReady } from "@quorate/devkit";
import type { AbortOptions } from "@quorate/ports";
import { cleanEnvironment } from "./app-command.ts";
import { LocalClusterError } from "./errors.ts";

// Two cores shared with other clusters' starts.
const READY_TIMEOUT_MS = 60_000;
// Each question takes CPU from the processes that start.
const READY_POLL_MS = 200;
const PROBE_TIMEOUT_MS = 2_000;

/** Starts an app in a process of its own, with its output in a file. It is not ready yet. */
export function startApp(parameters: {
  /** Node's arguments that run it, as `appCommand` gives them. */
  readonly program: readonly string[];
  readonly name: string;
  readonly configFile: string;
  readonly logFile: string;
  /** Put in front of it. */
  readonly command?: readonly string[] | undefined;
  /** Added to its environment. */
  readonly env?: Readonly<Record<string, string>> | undefined;
}): Promise<LoggedProcess> {
  const program = [process.execPath, ...parameters.program];
  const [command = "", ...args] = [...(parameters.command ?? []), ...program];
  return spawnLogged({
    name: parameters.name,
    command,
    args: [...args, "--config", parameters.configFile],
    logFile: parameters.logFile,
    env: { ...cleanEnvironment(), ...parameters.env },
  });
}

/** Waits until an app's `/ready` says yes. @throws LocalClusterError with its reasons and the last lines of its log */
export async function awaitReady(
  running: LoggedProcess,
  name: string,
  url: string,
  { signal }: AbortOptions = {},
): Promise<void> {
  let answer = { ready: false, reasons: "it does not answer" };
  const isReady = async (asking: AbortSignal): Promise<boolean> => {
    const now = await readReadiness(url, { signal: asking });
    if (!asking.aborted) answer = now;
    return now.ready;
  };
  const wait = { name, timeoutMs: READY_TIMEOUT_MS, pollMs: READY_POLL_MS, signal };
  await waitReady(running, isReady, wait).catch((cause: Error) => {
    signal?.throwIfAborted();
    throw new LocalClusterError(`${name} (${url}): ${answer.reasons}; ${cause.message}`, { cause });
  });
}

/** Asks `/ready` once. Never throws: whoever does not answer is not ready. */
export async function readReadiness(
  url: string,
  { signal }: AbortOptions = {},
): Promise<{ readonly ready: boolean; readonly reasons: string }> {
  const timeout = AbortSignal.timeout(PROBE_TIMEOUT_MS);
  const either = signal === undefined ? timeout : AbortSignal.any([signal, timeout]);
  const answer = await askJson<{ ready: boolean; reasons: string[] }>(`${url}/ready`, either);
  if (answer?.ready === true) return { ready: true, reasons: "" };
  return { ready: false, reasons: answer?.reasons?.join("; ") ?? `nothing answers at ${url}` };
}
