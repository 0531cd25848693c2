import { type ChildProcess, spawn } from "node:child_process";
import { Socket } from "node:net";
import type { Cancellable } from "./wait-until.ts";

export type Stoppable = { stop(options?: Cancellable): Promise<void> };

/** The signal that a child gets if it still runs when this process ends. */
export type OrphanSignal = "KILL" | "TERM";
type Child = Stoppable & { readonly orphanSignal: OrphanSignal };

// Process-wide by nature: what must not outlive this process is known here.
const live = new Map<number, Child>();
let watchdog: ChildProcess | null = null;

// Children run in sessions of their own, so that Ctrl-C reaches only the
// program, which then stops them in order. The price: nothing but us ends them.
// An 'exit' hook covers an ordinary end. SIGKILL of this process is covered by
// a shell that reads our pipe: the kernel closes the pipe whatever killed us,
// and the shell then kills what was still listed.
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

/** Lists a child as ours until `untrackChild`; it is killed when this process ends, however it ends. */
export function trackChild(
  child: Stoppable & { readonly pid: number },
  orphanSignal: OrphanSignal,
): void {
  if (watchdog === null) process.on("exit", killAll);
  live.set(child.pid, { stop: (options) => child.stop(options), orphanSignal });
  tellWatchdog(`+ ${child.pid} ${orphanSignal}\n`);
}

/** Takes an ended child off the list, so that its pid, once reused, is never signalled. */
export function untrackChild(pid: number): void {
  if (live.delete(pid)) tellWatchdog(`- ${pid}\n`);
}

/** Stops one after another. Rejects with the first failure after all have been tried. */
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
      // It ended by itself in the meantime, which is what was wanted.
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
  // Best effort: without the watchdog the exit hook still works.
  child.on("error", () => {});
  child.stdin?.on("error", () => {});
  // Neither the shell nor its pipe may keep this process alive.
  child.unref();
  if (child.stdin instanceof Socket) child.stdin.unref();
  return child;
}
