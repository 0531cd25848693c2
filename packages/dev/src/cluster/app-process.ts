import type { AbortOptions } from "@quorate/core/ports";
import { waitReady } from "../servers/server.ts";
import { type LoggedProcess, spawnLogged } from "../servers/spawn-logged.ts";
import { cleanEnvironment } from "./app-command.ts";
import { LocalClusterError } from "./errors.ts";
import { StartProgress } from "./start-progress.ts";

// How long a start may go without any progress. It is generous, because several clusters may start
// at once on two cores.
const READY_TIMEOUT_MS = 60_000;
const PROBE_TIMEOUT_MS = 2_000;
/**
 * A shell script that runs a program at low priority. Linux shares the CPU among sessions first,
 * and each app is a session, so the script lowers its autogroup too. It retries, because Linux
 * allows non-root users only ten such changes a second.
 */
const YIELDING = `
for _ in $(seq 200); do
  [ -e /proc/self/autogroup ] || break
  echo 15 2>/dev/null >/proc/self/autogroup && break
  sleep 0.1
done
exec nice -n 15 "$@"`;

interface ReadinessOptions extends AbortOptions {
  /** Without a token, a node or submitter names its failing checks, but gives no details. */
  readonly token?: string | undefined;
}

export interface ReadyOptions extends ReadinessOptions {
  /** Tracks the progress of all processes that start together. */
  readonly progress?: StartProgress;
}

/**
 * Spawns a node or a submitter with its output in a log file, without waiting for it to be ready.
 */
export function startApp(parameters: {
  /** The arguments to pass to `node`, as returned by `appCommand`. */
  readonly program: readonly string[];
  readonly name: string;
  readonly configFile: string;
  readonly logFile: string;
  /** A wrapper command, which is put before `node` on the command line. */
  readonly command?: readonly string[] | undefined;
  /** If true, the process runs at low CPU priority. */
  readonly yields?: boolean;
  /** Variables to add to the process's environment. */
  readonly env?: Readonly<Record<string, string>> | undefined;
}): Promise<LoggedProcess> {
  const program = [process.execPath, ...parameters.program];
  const priority = parameters.yields === true ? ["sh", "-c", YIELDING, "sh"] : [];
  const [command = "", ...args] = [...priority, ...(parameters.command ?? []), ...program];
  return spawnLogged({
    name: parameters.name,
    command,
    args: [...args, "--config", parameters.configFile],
    logFile: parameters.logFile,
    env: { ...cleanEnvironment(), ...parameters.env },
  });
}

/**
 * Waits until a process's `/ready` succeeds. The wait continues as long as any of the processes
 * that started together makes progress.
 * @throws LocalClusterError with the failing checks and the last lines of the log
 */
export async function awaitReady(
  running: LoggedProcess,
  name: string,
  url: string,
  { signal, token, progress = new StartProgress() }: ReadyOptions = {},
): Promise<void> {
  let answer = { ready: false, reasons: "it does not answer" };
  const isReady = async (asking: AbortSignal): Promise<boolean> => {
    const now = await readReadiness(url, { signal: asking, token });
    if (!asking.aborted) answer = now;
    if (now.reasons !== silenceOf(url)) progress.noteAnswer(name, now);
    return now.ready;
  };
  for (let timeoutMs = READY_TIMEOUT_MS; ;) {
    try {
      return await waitReady(running, isReady, {
        name,
        timeoutMs,
        pollMs: progress.pollMs,
        signal,
      });
    } catch (cause) {
      signal?.throwIfAborted();
      timeoutMs = Math.ceil(READY_TIMEOUT_MS - progress.stillMs);
      if (timeoutMs > 0 && running.exit() === null) continue;
      const why = running.exit() === null ? ` no progress for ${READY_TIMEOUT_MS / 1_000} s:` : "";
      const { message } = cause as Error;
      throw new LocalClusterError(`${name} (${url}): ${answer.reasons};${why} ${message}`, {
        cause,
      });
    }
  }
}

const silenceOf = (url: string): string => `nothing answers at ${url}`;

/** Asks `/ready` once. Never throws: an app that does not answer is reported as not ready. */
export async function readReadiness(
  url: string,
  { signal, token }: ReadinessOptions = {},
): Promise<{ readonly ready: boolean; readonly reasons: string }> {
  const timeout = AbortSignal.timeout(PROBE_TIMEOUT_MS);
  const either = signal === undefined ? timeout : AbortSignal.any([signal, timeout]);
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
  const answer = await fetch(`${url}/ready`, { headers, signal: either })
    .then((response) => response.json() as Promise<{ ready?: boolean; reasons?: string[] } | null>)
    .catch(() => null);
  if (answer?.ready === true) return { ready: true, reasons: "" };
  return { ready: false, reasons: answer?.reasons?.join("; ") ?? silenceOf(url) };
}
