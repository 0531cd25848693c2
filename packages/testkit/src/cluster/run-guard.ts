import { assert } from "@quorate/core";

// A simulator changes these globals for one run, so a thread runs one at a time.

/** Tables of the product's limits, or changes to them, by the table's name. */
type Tables = Readonly<Record<string, object>>;

/** Changes limits until it is disposed of. That also undoes what the run itself has changed. */
export function withLimits(tables: Tables, ...changes: readonly Tables[]): Disposable {
  const apply = (values: Tables): void => {
    for (const [name, limits] of Object.entries(values)) {
      const table = tables[name];
      assert(table !== undefined, "a changed table of limits exists");
      Object.assign(table, limits);
    }
  };
  const before = structuredClone(tables);
  for (const change of changes) apply(change);
  return { [Symbol.dispose]: () => apply(before) };
}

/**
 * Prepares the thread for a run, until it is disposed of.
 * @param onStray gets each unhandled rejection, which would end a real process
 */
export function guardRun(onStray: (error: unknown) => void): Disposable {
  const restoreSignals = usePlainSignals();
  process.on("unhandledRejection", onStray);
  return {
    [Symbol.dispose]: () => {
      process.off("unhandledRejection", onStray);
      restoreSignals();
    },
  };
}

/**
 * Node never frees an `AbortSignal.any` that has a listener. That fills a simulator's memory,
 * because each seed leaves hundreds of killed processes. This one is held only by its sources.
 */
function usePlainSignals(): () => void {
  const original = Reflect.get(AbortSignal, "any") as typeof AbortSignal.any;
  AbortSignal.any = (signals) => {
    const controller = new AbortController();
    const sources = [...signals];
    const end = (): void => {
      for (const source of sources) source.removeEventListener("abort", end);
      controller.abort(sources.find(({ aborted }) => aborted)?.reason);
    };
    if (sources.some(({ aborted }) => aborted)) end();
    else for (const source of sources) source.addEventListener("abort", end);
    return controller.signal;
  };
  return () => {
    AbortSignal.any = original;
  };
}
