import { spawn } from "node:child_process";
import { closeSync, createReadStream, mkdirSync, openSync, statSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname } from "node:path";
import { text } from "node:stream/consumers";
import { type OrphanSignal, trackChild, untrackChild } from "./child-registry.ts";
import { DevkitError } from "./errors.ts";
import { type Cancellable, waitUntil } from "./wait-until.ts";

const GRACE_MS = 10_000;
const PAUSE_TIMEOUT_MS = 5_000;
const TAIL_LINES = 20;
const TAIL_BYTES_MAX = 64 * 1024;

/** How a process ended: with an exit code, or by a signal. */
export type ProcessExit = { readonly code: number | null; readonly signal: string | null };

export type SpawnLoggedParameters = {
  /** The process's name in error messages. */
  readonly name: string;
  readonly command: string;
  readonly args: readonly string[];
  /** Standard output and error are appended here. */
  readonly logFile: string;
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
  /** The user to run the process as. This requires root. */
  readonly user?: { readonly uid: number; readonly gid: number } | null;
  /** The signal for a graceful shutdown. Default SIGTERM. */
  readonly stopSignal?: NodeJS.Signals;
  /** The signal that the child gets if this process ends first. Defaults to KILL. */
  readonly orphanSignal?: OrphanSignal;
};

/** A child process whose output goes to a file and which never outlives this process. */
export type LoggedProcess = {
  readonly pid: number;
  /** Settles when the process has ended; never rejects. */
  readonly exited: Promise<ProcessExit>;
  /** How the process ended, or null while it is running. */
  readonly exit: () => ProcessExit | null;
  /** The last lines that this process wrote, without those of earlier runs. */
  readonly logTail: () => Promise<string>;
  /**
   * Sends the stop signal, then SIGKILL if the process still runs after ten seconds. Idempotent.
   */
  readonly stop: (options?: Cancellable) => Promise<void>;
  /** Sends SIGKILL, to simulate a crash. Idempotent. */
  readonly kill: (options?: Cancellable) => Promise<void>;
  /**
   * Sends SIGSTOP: the process keeps its sockets but does nothing. Resolves once it has stopped.
   */
  readonly pause: (options?: Cancellable) => Promise<void>;
  /** Sends SIGCONT, to resume a paused process. */
  readonly resume: (options?: Cancellable) => Promise<void>;
};

/**
 * Starts a program with its output in a file.
 *
 * @throws DevkitError `COMMAND_FAILED` when the program cannot be started at all.
 */
export async function spawnLogged(parameters: SpawnLoggedParameters): Promise<LoggedProcess> {
  const { name, command, args, logFile, cwd, env, user, stopSignal = "SIGTERM" } = parameters;
  mkdirSync(dirname(logFile), { recursive: true });
  const log = openSync(logFile, "a");
  const logStart = statSync(logFile).size;

  const child = spawn(command, args, {
    stdio: ["ignore", log, log],
    detached: true,
    cwd,
    env,
    ...user,
  });
  closeSync(log);
  const exited = new Promise<ProcessExit>((resolve) => {
    child.once("exit", (code, signal) => resolve({ code, signal }));
  });
  const failed = new Promise<Error>((resolve) => child.once("error", resolve));
  const { pid } = child;
  if (pid === undefined)
    throw new DevkitError("COMMAND_FAILED", `cannot start ${name}: ${command}`, {
      cause: await failed,
    });
  let ended: ProcessExit | null = null;
  void exited.then((exit) => {
    ended = exit;
    untrackChild(pid);
  });
  const send = (posixSignal: NodeJS.Signals): void => {
    // After the exit, the pid may belong to another process.
    if (ended === null) process.kill(pid, posixSignal);
  };
  const gone = (timeoutMs: number, signal?: AbortSignal): Promise<void> =>
    waitUntil(() => ended !== null, { timeoutMs, what: `${name} to end`, signal });
  const kill = async ({ signal }: Cancellable = {}): Promise<void> => {
    send("SIGKILL");
    await gone(GRACE_MS, signal);
  };
  const running: LoggedProcess = {
    pid,
    exited,
    logTail: () => readTail(logFile, logStart),
    exit: () => ended,
    kill,
    stop: async ({ signal } = {}) => {
      send(stopSignal);
      // Resume the process, because it would not handle the stop signal while it is paused.
      send("SIGCONT");
      await gone(GRACE_MS, signal).catch(() => {
        signal?.throwIfAborted();
        return kill({ signal });
      });
    },
    pause: async ({ signal } = {}) => {
      send("SIGSTOP");
      const wait = { timeoutMs: PAUSE_TIMEOUT_MS, what: `${name} to pause`, signal };
      await waitUntil(() => standsStill(pid), wait);
    },
    resume: async () => send("SIGCONT"),
  };
  trackChild(running, parameters.orphanSignal ?? "KILL");
  return running;
}

/**
 * Whether the process is stopped, according to /proc. On other systems than Linux, assumes that
 * SIGSTOP worked.
 */
async function standsStill(pid: number): Promise<boolean> {
  if (process.platform !== "linux") return true;
  const stat = await readFile(`/proc/${pid}/stat`, "utf8").catch(() => "");
  // "pid (name) state …": the name may itself contain spaces and brackets.
  return stat.slice(stat.lastIndexOf(")") + 2).startsWith("T");
}

async function readTail(logFile: string, ownStart: number): Promise<string> {
  const start = Math.max(ownStart, statSync(logFile).size - TAIL_BYTES_MAX);
  const tail = await text(createReadStream(logFile, { start }));
  return tail.trimEnd().split("\n").slice(-TAIL_LINES).join("\n");
}
