import { spawn } from "node:child_process";
import { resolve as resolvePath } from "node:path";

export const ROOT = resolvePath(import.meta.dirname, "../../..");

export interface ProgramOptions {
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
  readonly input?: string;
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
}

/** What one program's output may take in memory, in characters: builds talk much, and their end tells most. */
const OUTPUT_MAX = 2_000_000;
const TAIL_LINES = 25;

/** Runs a program to its end. Only an abort is thrown. The code is 127 when it could not be started, 124 when it took too long. */
export function run(command: string, args: readonly string[], options: ProgramOptions = {}) {
  const { cwd, env = process.env, input, timeoutMs = 60_000, signal } = options;
  return new Promise<{ code: number; stdout: string; stderr: string }>((resolve, reject) => {
    if (signal?.aborted === true) return reject(signal.reason);
    const child = spawn(command, args, { env, cwd });
    let stdout = "";
    let stderr = "";
    let late = false;
    const timer = setTimeout(() => {
      late = true;
      child.kill("SIGKILL");
    }, timeoutMs);
    const onAbort = (): void => void child.kill("SIGTERM");
    signal?.addEventListener("abort", onAbort, { once: true });
    const settle = (code: number): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", onAbort);
      if (signal?.aborted === true) reject(signal.reason);
      else resolve({ code, stdout, stderr });
    };
    child.stdout.on("data", (chunk) => (stdout = `${stdout}${String(chunk)}`.slice(-OUTPUT_MAX)));
    child.stderr.on("data", (chunk) => (stderr = `${stderr}${String(chunk)}`.slice(-OUTPUT_MAX)));
    child.on("error", (error) => {
      stderr = error.message;
      settle(127);
    });
    child.on("close", (code) => {
      if (late) stderr += `\nended after ${timeoutMs / 1_000} s`;
      settle(late ? 124 : (code ?? 1));
    });
    // A program that does not read its input may be gone before it is written.
    child.stdin.on("error", () => {});
    child.stdin.end(input ?? "");
  });
}

/** Runs a program that has to work. @throws Error with its last lines */
export async function must(command: string, args: readonly string[], options: ProgramOptions = {}) {
  const { code, stdout, stderr } = await run(command, args, options);
  if (code === 0) return stdout;
  const said = `${stderr.trim() === "" ? stdout : stderr}`.trimEnd().split("\n").slice(-TAIL_LINES);
  throw new Error(`${[command, ...args].join(" ")} ended with ${code}:\n  ${said.join("\n  ")}`);
}
