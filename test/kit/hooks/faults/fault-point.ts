import { writeSync } from "node:fs";

/**
 * A named place before or after a call of a port. A test ends the process there, holds it, or throws FaultLoss,
 * which the decorators of the ports turn into an error that their callers know.
 */
export type FaultPoint = (name: string) => void;

/** What goes past this place is lost: a request that did not arrive, or an answer that did not come back. */
export class FaultLoss extends Error {
  override readonly name = "FaultLoss";
  constructor(point: string) {
    super(`lost at fault point ${point}`);
  }
}

const VARIABLE = "CHAOS_FAULT_POINT";
const STDERR = 2;
const FAULT =
  /^(?<name>[a-z0-9][a-z0-9.-]*)(?:=(?<mode>kill|stop|lose))?(?:@(?<passage>[1-9]\d{0,8}))?$/;

/** Takes what befalls the process out of the module, for its tests. */
interface FaultActions {
  readonly signal: (signal: "SIGKILL" | "SIGSTOP") => void;
  readonly say: (line: string) => void;
}

// Written in one call and past every buffer: after SIGKILL nothing is flushed.
const REAL: FaultActions = {
  signal: (signal) => void process.kill(process.pid, signal),
  say: (line) => {
    try {
      writeSync(STDERR, `${line}\n`);
    } catch {
      // A closed standard error must not change what the fault does.
    }
  },
};

/**
 * `CHAOS_FAULT_POINT=name[=mode][@n]`, several separated by commas, names places at which
 * this process kills itself (`kill`, the default: as a crash would, with nothing flushed and nobody told), stands still
 * (`stop`, until somebody sends SIGCONT) or loses what goes past (`lose`). `@n` is the passage at which it fires, the first
 * by default; each fires once, after a line on standard error that says so. Null without the variable.
 * @throws TypeError naming the part that can't be read.
 */
export function faultPointFrom(env: NodeJS.ProcessEnv, { signal, say } = REAL): FaultPoint | null {
  const text = env[VARIABLE];
  if (text === undefined || text === "") return null;
  const faults = text.split(",").map(parseFault);
  return (name) => {
    // All count the passage, also when the first one throws.
    const firing = faults.filter((one) => one.name === name && ++one.passed === one.passage);
    for (const { mode, passage } of firing) {
      say(`fault point ${name}=${mode}@${passage}`);
      if (mode === "lose") throw new FaultLoss(name);
      signal(mode === "kill" ? "SIGKILL" : "SIGSTOP");
    }
  };
}

function parseFault(text: string) {
  const { name, mode = "kill", passage = "1" } = FAULT.exec(text.trim())?.groups ?? {};
  if (name === undefined)
    throw new TypeError(
      `${VARIABLE}: ${JSON.stringify(text)} is no fault; write name, name=kill, name=stop or name=lose, with @n for the n-th passage, and commas between several`,
    );
  return { name, mode, passage: Number(passage), passed: 0 };
}
