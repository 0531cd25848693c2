import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import * as checker from "tla-checker";

const WASM = createRequire(import.meta.url).resolve("tla-checker/tla_checker_bg.wasm");
checker.initSync({ module: readFileSync(WASM) });

/** A module with those it extends in one text, as the checker wants it, and its constants. */
export interface Model {
  readonly source: string;
  readonly cfg: string;
}

export interface Answer {
  readonly success: boolean;
  readonly error_type: string | null;
  readonly error_message: string | null;
  readonly states_explored: number;
  readonly trace: readonly string[] | null;
}

export interface State {
  readonly json: Readonly<Record<string, unknown>>;
  readonly display: Readonly<Record<string, string>>;
}

export interface Transition {
  readonly action: string | null;
  readonly state: State;
}

/** Explores every reachable state. To reach `statesMax` is an error, never a pass. */
export function check({ source, cfg }: Model, statesMax: number): Answer {
  const limits = { max_states: statesMax, max_depth: statesMax, allow_deadlock: false };
  const options = JSON.stringify({ cfg_source: cfg, ...limits });
  return JSON.parse(checker.check_spec_with_options(source, options));
}

export const initialStates = ({ source, cfg }: Model): readonly State[] =>
  JSON.parse(checker.explore_init(source, cfg, "{}")).states ?? [];

export const successors = ({ source, cfg }: Model, from: State): readonly Transition[] =>
  JSON.parse(checker.explore_next(source, cfg, "{}", JSON.stringify(from.json))).transitions ?? [];

/** The value of an expression in a state, or why it has none. */
export function evaluate({ source, cfg }: Model, { json }: State, expression: string): string {
  const read = JSON.parse(
    checker.explore_eval(source, cfg, "{}", JSON.stringify(json), expression),
  );
  return read.ok ? read.value : `no value: ${read.error}`;
}
