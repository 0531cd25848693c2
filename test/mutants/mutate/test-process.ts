// Starts vitest in the copy, keeps it running, and replaces it if a mutant hangs or crashes it.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import type { Copy } from "./copy.ts";

export interface Request {
  readonly file: string;
  /** The ids of the tests to run. The default is all of the file's tests. */
  readonly tests?: readonly string[];
  /** The switch to turn on. With it, the run stops at the first test that fails. */
  readonly mutant?: string;
  /** Code that passes the switch more often is taken to loop forever. */
  readonly hitsMax?: number;
  /** The modules to load again, for a mutant in code that runs while they load. */
  readonly reload?: readonly string[];
}

export interface TestResult {
  readonly id: string;
  readonly name: string;
  readonly hasPassed: boolean;
  readonly cpuMs: number;
}

/** How often the code passed each mutant's switch. */
export type Hits = Readonly<Record<string, number>>;

export interface Reply {
  readonly tests: readonly TestResult[];
  /** An error that belongs to no single test. */
  readonly failure: string | null;
  readonly isEndless: boolean;
  // Only a run without a mutant reports the rest.
  readonly hitsByTest?: Readonly<Record<string, Hits>>;
  readonly hitsOutsideTests?: Hits;
  /** Pairs of an importer and the module that it imports. */
  readonly imports?: readonly (readonly [string, string])[];
}

interface Worker {
  readonly pid: number;
  readonly socket: Socket;
  readonly lines: AsyncIterator<string>;
  stop(): Promise<void>;
}

/** Node never unloads a module, and each run loads its test file again. */
const RUNS_PER_PROCESS = 1_000;
const POLL_MS = 100;
/** The unit of CPU times in /proc. */
const TICK_MS = 10;
/**
 * Kills vitest and all its children once standard input closes, so also after this process was
 * killed. Linux shares the CPU among sessions first, so the new session gets our niceness.
 */
const KILL_AT_END = `{ nice >/proc/self/autogroup; } 2>/dev/null
{ "$@" </dev/null; kill -KILL 0; } & read _; kill -KILL 0`;

async function startWorker({ root, scratch }: Copy): Promise<Worker> {
  const path = join(scratch, "runner.sock");
  const server = createServer().listen(path);
  const vitest = join(root, "node_modules", "vitest", "vitest.mjs");
  const config = join(root, "test/mutants/mutate/vitest.config.mjs");
  const command = [process.execPath, vitest, "run", "--config", config, "--configLoader=native"];
  const child = spawn("sh", ["-c", KILL_AT_END, "sh", ...command], {
    cwd: root,
    env: {
      ...process.env,
      MUTATE_SOCKET: path,
      TMPDIR: scratch,
      NODE_COMPILE_CACHE: join(scratch, "compiled"),
    },
    detached: true,
    stdio: ["pipe", "ignore", "pipe"],
  });
  let errors = "";
  child.stderr.on("data", (chunk) => (errors = `${errors}${chunk}`.slice(-4_000)));
  const ended = once(child, "exit");
  const [socket] = await Promise.race([once(server, "connection"), ended.then(() => [])]);
  server.close();
  if (socket === undefined) throw new Error(`vitest did not start:\n${errors}`);
  const lines = createInterface({ input: socket })[Symbol.asyncIterator]();
  const stop = async () => {
    child.stdin.end();
    await ended;
    socket.destroy();
  };
  return { pid: Number((await lines.next()).value), socket, lines, stop };
}

/**
 * Returns a clock that counts a process's CPU time and the time for which it sleeps, but not the
 * time for which it waits for a core. Read it once every `POLL_MS`.
 */
function startClock(pid: number): () => number {
  const read = () => {
    try {
      const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1).split(" ");
      const cpuMs = (Number(fields[11]) + Number(fields[12])) * TICK_MS;
      return { cpuMs, isAsleep: fields[0] === "S" };
    } catch {
      return { cpuMs: Infinity, isAsleep: false };
    }
  };
  const start = read();
  let asleepMs = 0;
  return () => {
    const { cpuMs, isAsleep } = read();
    if (isAsleep) asleepMs += POLL_MS;
    return cpuMs - start.cpuMs + asleepMs;
  };
}

export class TestProcess implements AsyncDisposable {
  readonly #copy: Copy;
  #worker: Worker | null = null;
  #runs = 0;
  readonly #loaded = new Set<string>();

  constructor(copy: Copy) {
    this.#copy = copy;
  }

  /** Whether the next run of this test file will find its modules loaded. */
  hasLoaded(file: string): boolean {
    return this.#loaded.has(file);
  }

  /** @returns null if the run exceeds the limit, or if the process crashes */
  async run(request: Request, limitMs: number): Promise<(Reply & { usedMs: number }) | null> {
    const { pid, socket, lines } = (this.#worker ??= await startWorker(this.#copy));
    const clock = startClock(pid);
    socket.write(`${JSON.stringify(request)}\n`);
    const line = lines.next().catch(() => ({ done: true, value: undefined }));
    for (let usedMs = 0; usedMs <= limitMs; usedMs = clock()) {
      const next = await Promise.race([line, setTimeout(POLL_MS, null)]);
      if (next?.done) break;
      if (next === null) continue;
      this.#loaded.add(request.file);
      if (request.mutant !== undefined && ++this.#runs >= RUNS_PER_PROCESS) await this.stop();
      return { ...JSON.parse(next.value), usedMs };
    }
    await this.stop();
    return null;
  }

  /** The next run starts a new process. */
  async stop(): Promise<void> {
    await this.#worker?.stop();
    this.#worker = null;
    this.#runs = 0;
    this.#loaded.clear();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
