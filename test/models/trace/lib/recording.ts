import { globSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import type { Run } from "../../../kit/hooks/steps/step-file.ts";
import type { Step } from "../../../kit/hooks/steps/steps.ts";

/** What every recorded call has. Times are µs of the run's boot. */
interface Timed {
  readonly run: Run;
  /** "file:line" */
  readonly place: string;
  readonly beganAt: number;
  /** Null without a reply: such a call may take effect at any later time, or never. */
  readonly endedAt: number | null;
  readonly outcome: "done" | "refused" | "unknown";
}

export type Op = Step["op"];
export type Call<Of extends Op = Op> = Extract<Step, { readonly op: Of }> & Timed;

/** A step that the model does not allow. */
export interface Refusal {
  /** The transaction, nonce or peer. */
  readonly about: string;
  readonly call: Call;
  readonly guard: string;
  /** The order of the record itself, or a module. */
  readonly by: "order" | "TraceVoting" | "TraceSubmission";
  /** What the model holds before the step. */
  readonly state?: Readonly<Record<string, string>>;
}

/** Reports a step that the order of the record refuses. */
export type Refuse = (call: Call, about: string, guard: string) => void;

export class StepFileError extends Error {}

/** The step files that paths name: files as they are, folders with all that is below them. */
export function findStepFiles(paths: readonly string[]): readonly string[] {
  const below = (cwd: string) => globSync("**/*.ndjson", { cwd }).map((name) => join(cwd, name));
  return paths.flatMap((path) => (statSync(path).isDirectory() ? below(path).sort() : [path]));
}

/** @throws StepFileError at the first line that can't be part of a record */
export function readCalls(files: readonly string[]): Call[] {
  const runs = new Set<string>();
  return files.flatMap((file) => {
    const damaged = (line: number, why: string): never => {
      throw new StepFileError(`${file}:${line}: ${why}`);
    };
    // What follows the last end of line was torn by a kill.
    const texts = readFileSync(file, "utf8").split("\n").slice(0, -1);
    const [run, ...lines] = texts.map((text, i) => {
      try {
        return Object(JSON.parse(text));
      } catch {
        return damaged(i + 1, "it is not JSON");
      }
    });
    if (run === undefined) return [];
    if (typeof run.id !== "string") damaged(1, "the first line must name the run");
    if (runs.has(run.id)) damaged(1, "another file records the same run");
    runs.add(run.id);
    const calls = new Map<number, Call>();
    for (const [i, line] of lines.entries()) {
      const begun = calls.get(line.call);
      const fits = "op" in line ? begun === undefined : begun?.endedAt === null;
      if (!fits) damaged(i + 2, `call ${line.call} must begin once, and then end at most once`);
      const first = { run, place: `${file}:${i + 2}`, endedAt: null, outcome: "unknown" };
      calls.set(line.call, { ...first, ...begun, ...line });
    }
    return [...calls.values()];
  });
}

export function callsOf<Of extends Op>(calls: readonly Call[], ...ops: Of[]): Call<Of>[] {
  return calls.filter((call) => ops.some((op) => op === call.op)) as Call<Of>[];
}

/** Items by each of their keys, so that no trace has to search the whole record. */
export function indexBy<Item, Key>(
  items: readonly Item[],
  keysOf: (item: Item) => readonly Key[],
): (key: Key) => readonly Item[] {
  const pairs = items.flatMap((item) => keysOf(item).map((key) => ({ key, item })));
  const groups = Map.groupBy(pairs, ({ key }) => key);
  return (key) => groups.get(key)?.map(({ item }) => item) ?? [];
}

export const shareClock = ({ run: a }: Timed, { run: b }: Timed): boolean =>
  a === b || (a.boot !== null && a.boot === b.boot);

/** Whether one call is known to have been over before the other began. */
export const wasBefore = (first: Timed, second: Timed): boolean =>
  shareClock(first, second) && first.endedAt !== null && first.endedAt < second.beganAt;

/** Whether the process that made the second call had the first one's reply by then. */
export const knew = (first: Timed, second: Timed): boolean =>
  first.run === second.run && first.endedAt !== null && first.endedAt <= second.beganAt;
