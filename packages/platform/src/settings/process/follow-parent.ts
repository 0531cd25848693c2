/** Not a setting, so it lacks the prefix of Quorate's variables. */
const PARENT_VARIABLE = "ATTACHED_TO_PID";
const POLL_MS = 1_000;

/** The environment for a child that is to end with this process. */
export const attachedEnvironment = (): NodeJS.ProcessEnv => ({
  ...process.env,
  [PARENT_VARIABLE]: `${process.pid}`,
});

/**
 * Stops this process, as SIGTERM does, once the parent that attached it is gone. A parent can't
 * forward SIGKILL, and an operator who believes that a node has ended may start its keys elsewhere.
 */
export function followParent(): void {
  const parent = Number(process.env[PARENT_VARIABLE]);
  // This process's own children, such as a detached cluster, must not inherit the variable.
  delete process.env[PARENT_VARIABLE];
  if (!(parent > 0)) return;
  const timer = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(timer);
    process.kill(process.pid, "SIGTERM");
  }, POLL_MS).unref();
}
