import { type ChildProcess, spawn } from "node:child_process";
import { Socket } from "node:net";
import type { Cancellable } from "./wait-until.ts";

export type Stoppable = { stop(options?: Cancellable): Promise<void> };

/** The signal that a child gets if it still runs when this process ends. */
export type OrphanSignal = "KILL" | "TERM";
type Child = Stoppable & { readonly orphanSignal: OrphanSignal };

// Module-level state, because it lists all children that must not outlive this process.
const live = new Map<number, Child>();
let watchdog: ChildProcess | null = null;

// Children run in their own sessions, so that Ctrl-C reaches only this process, which then stops
// them in order. As a result, nothing else ends them. An 'exit' hook covers a normal exit. For
// SIGKILL, this shell script reads a pipe from this process: when the kernel closes the pipe, the
// script kills the children that are still listed.
const WATCHDOG_SCRIPT = `
live=""
while read -r op pid signal; do
  case "$op" in
    +) live="$live $pid:$signal" ;;
    -) rest=""
       for p in $live; do [ "\${p%:*}" = "$pid" ] || rest="$rest $p"; done
       live="$rest" ;;
  esac
done
for p in $live; do
  kill -s "\${p#*:}" "\${p%:*}"
  kill -s CONT "\${p%:*}"
done
`;

/**
 * Registers a child until `untrackChild`. A registered child is killed when this process ends, for
 * any reason.
 */
export function trackChild(
  child: Stoppable & { readonly pid: number },
  orphanSignal: OrphanSignal,
): void {
  if (watchdog === null) process.on("exit", killAll);
  live.set(child.pid, { stop: (options) => child.stop(options), orphanSignal });
  tellWatchdog(`+ ${child.pid} ${orphanSignal}\n`);
}

/**
 * Unregisters a child that has exited, so that another process which reuses its pid is never
 * signalled.
 */
export function untrackChild(pid: number): void {
  if (live.delete(pid)) tellWatchdog(`- ${pid}\n`);
}

/**
 * Stops the processes one after another. If any fails, the rest are still stopped, and the call
 * rejects with the first failure.
 */
export async function stopEach(all: readonly Stoppable[], options?: Cancellable): Promise<void> {
  const failures: unknown[] = [];
  for (const one of all) await one.stop(options).catch((error: unknown) => failures.push(error));
  if (failures.length > 0) throw failures[0];
}

/** Stops every process that this one has started and that still runs, last started first. Idempotent. */
export const stopAll = (options?: Cancellable): Promise<void> =>
  stopEach([...live.values()].toReversed(), options);

function killAll(): void {
  for (const [pid, { orphanSignal }] of live)
    try {
      process.kill(pid, `SIG${orphanSignal}`);
    } catch {
      // The child has already exited.
    }
}

function tellWatchdog(line: string): void {
  if (watchdog === null || watchdog.exitCode !== null || watchdog.signalCode !== null) {
    watchdog = startWatchdog();
    line = [...live].map(([pid, { orphanSignal }]) => `+ ${pid} ${orphanSignal}\n`).join("");
  }
  watchdog.stdin?.write(line);
}

function startWatchdog(): ChildProcess {
  const child = spawn("/bin/sh", ["-c", WATCHDOG_SCRIPT], {
    stdio: ["pipe", "ignore", "ignore"],
    detached: true,
    cwd: "/",
    env: {},
  });
  // Ignore a failure to start the watchdog shell. The exit hook still kills the children on a
  // normal exit.
  child.on("error", () => {});
  child.stdin?.on("error", () => {});
  // Neither the watchdog shell nor its pipe may keep this process alive.
  child.unref();
  if (child.stdin instanceof Socket) child.stdin.unref();
  return child;
}
