import { check, evaluate, initialStates, type Model, successors } from "../../tla/lib/checker.ts";
import { loadModule, TLA_DIRECTORY } from "../../tla/lib/source.ts";
import type { Call, Refusal } from "./recording.ts";

/** A value of TLA+. Null is NONE, an array a sequence, an object a record. */
export type Tla = string | number | boolean | null | Set<Tla> | readonly Tla[] | Fields;
export interface Fields {
  readonly [name: string]: Tla;
}

/** What happened to one transaction or result. Each step names the call that it came from. */
export interface Trace {
  readonly about: string;
  readonly constants: Fields;
  readonly steps: readonly { readonly call: Call; readonly fields: Fields & { do: string } }[];
}

export interface Module {
  readonly name: "TraceVoting" | "TraceSubmission";
  /**
   * For each kind of step: conditions, and the guard to report for the first false one. `E` stands
   * for the step. A guard shows the value of an expression in backticks.
   */
  readonly guards: Readonly<Record<string, readonly (readonly [string, string])[]>>;
  /** The expressions that show the state before a refused step. */
  readonly shown: readonly string[];
}

/** The checker reads the module once a call, and each trace costs only a few states. */
const TRACES_PER_CHECK = 100;
const STATES_MAX = 10_000_000;

/** "n1", "n2", … */
export const numbered = (prefix: string, length: number): Set<Tla> =>
  new Set(Array.from({ length }, (_, i) => `${prefix}${i + 1}`));

/** Names things by the order in which they appear, so that traces of one shape get one text. */
export function namer(prefix: string): ((key: unknown) => string) & { count(): number } {
  const names = new Map<unknown, string>();
  const name = (key: unknown): string => {
    if (!names.has(key)) names.set(key, `${prefix}${names.size + 1}`);
    return names.get(key)!;
  };
  return Object.assign(name, { count: () => names.size });
}

function textOf(value: Tla): string {
  if (value === null) return "NONE";
  if (typeof value === "boolean") return value ? "TRUE" : "FALSE";
  if (typeof value !== "object") return JSON.stringify(value);
  if (value instanceof Set) return `{${[...value].map(textOf).join(", ")}}`;
  if (Array.isArray(value)) return `<<${value.map(textOf).join(", ")}>>`;
  const fields = Object.entries(value).map(([name, field]) => `${name} |-> ${textOf(field)}`);
  return `[${fields.join(", ")}]`;
}

const fieldsOf = ({ steps }: Trace): Tla => steps.map(({ fields }) => fields);
const shapeOf = (trace: Trace): string => textOf([trace.constants, fieldsOf(trace)]);

/** Follows traces through one module. Each shape is checked once. */
export class Follower {
  readonly #module: Module;
  readonly #source: string;
  /** Whether the model has a shape. */
  readonly #verdicts = new Map<string, boolean>();
  states = 0;

  constructor(module: Module) {
    this.#module = module;
    this.#source = loadModule(module.name, TLA_DIRECTORY, ["Traces"]);
  }

  accepts(trace: Trace): boolean {
    return this.#verdicts.get(shapeOf(trace)) ?? this.#stuck([trace]) === undefined;
  }

  /** At most one refusal for each call of the checker. */
  refusals(traces: readonly Trace[]): readonly Refusal[] {
    const shapes = [...Map.groupBy(traces, shapeOf)];
    const open = shapes.flatMap(([shape, [first]]) => (this.#verdicts.get(shape) ? [] : [first!]));
    const found: Refusal[] = [];
    for (const group of Map.groupBy(open, ({ constants }) => textOf(constants)).values())
      while (group.length > 0) {
        const stuck = this.#stuck(group.splice(0, TRACES_PER_CHECK));
        if (stuck !== undefined) found.push(this.#explain(stuck));
      }
    return found;
  }

  #model(traces: readonly Trace[]): Model {
    const common = { TxIds: new Set(["tx"]), NONE: null, Defects: new Set([]) };
    const constants = { ...common, ...traces[0]?.constants, Traces: traces.map(fieldsOf) };
    const lines = Object.entries(constants).map(([name, value]) => `  ${name} = ${textOf(value)}`);
    const cfg = ["INIT TraceInit", "NEXT TraceNext", "CONSTANTS", ...lines, ""].join("\n");
    return { source: this.#source, cfg };
  }

  /** Follows traces with equal constants at once. A refused step is a deadlock. */
  #stuck(traces: readonly Trace[]): Trace | undefined {
    const answer = check(this.#model(traces), STATES_MAX);
    this.states += answer.states_explored;
    if (answer.success) {
      for (const trace of traces) this.#verdicts.set(shapeOf(trace), true);
      return undefined;
    }
    const stuck = traces[Number(/^\s*which = (\d+)/m.exec(answer.trace?.at(-1) ?? "")?.[1]) - 1];
    if (answer.error_type !== "Deadlock" || stuck === undefined)
      throw new Error(`the model can't be checked: ${answer.error_type}: ${answer.error_message}`);
    this.#verdicts.set(shapeOf(stuck), false);
    return stuck;
  }

  #explain(trace: Trace): Refusal {
    const { name, guards, shown } = this.#module;
    const model = this.#model([trace]);
    let state = initialStates(model)[0]!;
    const ask = (expression: string): string =>
      evaluate(model, state, expression.replaceAll(/(?<!\\)\bE\b/g, "Traces[which][at]"));
    for (const { call, fields } of trace.steps) {
      const [next] = successors(model, state);
      if (next !== undefined) {
        state = next.state;
        continue;
      }
      const [, guard = `${fields.do} is not enabled here`] =
        guards[fields.do]?.find(([condition]) => ask(condition) !== "true") ?? [];
      return {
        about: trace.about,
        call,
        guard: guard.replaceAll(/`(.+?)`/g, (_, expression) => ask(expression)),
        by: name,
        state: Object.fromEntries(shown.map((expression) => [expression, ask(expression)])),
      };
    }
    throw new Error(`${trace.about} was refused among others, and is not refused alone`);
  }
}
