import { initialStates, type State, successors, type Transition } from "./checker.ts";
import type { Instance } from "./source.ts";

/** One step of a counterexample: the action, and what it changed. */
export interface TraceStep {
  readonly action: string;
  readonly changes: readonly string[];
}

export interface Counterexample {
  readonly steps: readonly TraceStep[];
  /** Of a broken liveness property: what goes on for ever after those steps. Empty: nothing happens any more. */
  readonly cycle: readonly TraceStep[] | null;
}

/** The states of one of the checker's printed traces, each as one text that two equal states share. */
function printedStates(text = ""): readonly string[] {
  const states = text.split(/^State \d+.*$/m).slice(1);
  return states.map((state) => sorted(state.trim().split(/\s*\n\s*/)));
}

const sorted = (lines: readonly string[]): string => lines.toSorted().join("\n");

const textOf = ({ display }: State): string =>
  sorted(Object.entries(display).map(([name, value]) => `${name} = ${value}`));

/** Walks the checker's states again, to name the action of each step. */
export function counterexampleOf(
  instance: Instance,
  printed: readonly string[],
  property: string,
): Counterexample {
  const prefix = printedStates(printed[0]);
  const plain = { source: instance.plainSource, cfg: instance.cfgWith([], []) };
  let at = initialStates(plain).find((state) => textOf(state) === prefix[0]);
  const walk = (states: readonly string[]): TraceStep[] => {
    const steps: TraceStep[] = [];
    for (const text of states) {
      if (at === undefined) break;
      const taken = successors(plain, at).find((t) => textOf(t.state) === text);
      if (taken !== undefined) steps.push(stepOf(at, taken));
      else if (textOf(at) !== text) steps.push({ action: "?", changes: [] });
      at = taken?.state ?? at;
    }
    return steps;
  };
  const steps = walk(prefix.slice(1));
  const box = instance.boxOf(property);
  if (box !== undefined && at !== undefined) {
    // The step that a property forbids is gone when the property is a condition of every step.
    const allowed = successors({ ...plain, source: instance.sourceWith([box]) }, at);
    const texts = new Set(allowed.map(({ state }) => textOf(state)));
    const culprit = successors(plain, at).find(({ state }) => !texts.has(textOf(state)));
    if (culprit !== undefined) steps.push(stepOf(at, culprit));
  }
  const loop = printed[1] === undefined ? null : walk(printedStates(printed[1]).slice(1));
  return { steps, cycle: loop };
}

function stepOf(before: State, { action, state }: Transition): TraceStep {
  const changes = Object.entries(state.json).flatMap(([k, now]) =>
    differences(k, before.json[k], now),
  );
  return { action: action ?? "?", changes };
}

/** What differs between two values, each place by its path. */
function differences(path: string, before: unknown, after: unknown): readonly string[] {
  if (JSON.stringify(before) === JSON.stringify(after)) return [];
  const [a, b] = [entriesOf(before), entriesOf(after)];
  if (a !== null && b !== null && [...a.keys()].join() === [...b.keys()].join())
    return [...a].flatMap(([key, value]) => differences(path + key, value, b.get(key)));
  if (!Array.isArray(before) || !Array.isArray(after))
    return [`${path} becomes ${valueText(after)}`];
  const [had, has] = [new Set(before.map(valueText)), new Set(after.map(valueText))];
  return [
    ...[...has.difference(had)].map((one) => `${path} gets ${one}`),
    ...[...had.difference(has)].map((one) => `${path} loses ${one}`),
  ];
}

/** A function's, record's or tuple's parts; null for anything else. */
function entriesOf(value: unknown): ReadonlyMap<string, unknown> | null {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return null;
  const special = value as { __fn?: [unknown, unknown][]; __tuple?: unknown[]; __model?: string };
  if (special.__model !== undefined) return null;
  if (special.__fn !== undefined)
    return new Map(special.__fn.map(([key, of]) => [`[${valueText(key)}]`, of]));
  if (special.__tuple !== undefined)
    return new Map(special.__tuple.map((one, i) => [`[${i + 1}]`, one]));
  return new Map(Object.entries(value).map(([key, of]) => [`.${key}`, of]));
}

function valueText(value: unknown): string {
  if (Array.isArray(value)) return `{${value.map(valueText).join(", ")}}`;
  if (typeof value !== "object" || value === null) return String(value);
  const special = value as { __tuple?: unknown[]; __model?: string };
  if (special.__model !== undefined) return special.__model;
  if (special.__tuple !== undefined) return `<<${special.__tuple.map(valueText).join(", ")}>>`;
  const parts = [...(entriesOf(value) ?? [])].map(
    ([key, of]) => `${key.replace(/^\./, "")}: ${valueText(of)}`,
  );
  return `[${parts.join(", ")}]`;
}
