/** The outcome of one step of `cluster deploy`. */
export interface Step {
  readonly name: string;
  /** A step is `skipped` if this cluster does not need it. */
  readonly state: "done" | "skipped" | "waiting";
  readonly detail: string;
  /** What the operator must do. Null if the step is finished, or only waits for an earlier one. */
  readonly action: string | null;
}

/** Constructors for each possible outcome of the step with this name. */
export const outcomesOf = (name: string) => ({
  done: (detail: string): Step => ({ name, state: "done", detail, action: null }),
  skipped: (detail: string): Step => ({ name, state: "skipped", detail, action: null }),
  waiting: (detail: string, action: string | null = null): Step => ({
    name,
    state: "waiting",
    detail,
    action,
  }),
});

export const isWaiting = ({ state }: Step): boolean => state === "waiting";

/** The length of the longest name, so that steps line up although each is printed as it ends. */
const NAME_WIDTH = "certificates".length;

export const stepLine = ({ name, state, detail }: Step): string =>
  `${name.padEnd(NAME_WIDTH)}  ${state.padEnd("waiting".length)}  ${detail}`;
