import { addAbortListener } from "node:events";
import type { Clock } from "@quorate/ports";

/** A deadline passed before the work was done. */
export class DeadlineError extends Error {
  override readonly name = "DeadlineError";
}

/**
 * Runs work under a deadline and under the given signals; the first of them to
 * fire aborts it with its reason. Listeners are removed afterwards
 * (`AbortSignal.any` over a signal that lives as long as the process would gather them).
 */
export async function withDeadline<T>(
  work: (signal: AbortSignal, restartTimeout: () => void) => Promise<T>,
  parameters: {
    readonly clock: Clock;
    readonly timeoutMs: number;
    readonly signals: readonly (AbortSignal | undefined)[];
  },
): Promise<T> {
  const controller = new AbortController();
  using undo = new DisposableStack();
  for (const signal of parameters.signals) {
    if (signal === undefined) continue;
    signal.throwIfAborted();
    undo.use(addAbortListener(signal, () => controller.abort(signal.reason)));
  }
  const { clock, timeoutMs } = parameters;
  const expire = () => controller.abort(new DeadlineError(`no answer within ${timeoutMs} ms`));
  let cancel = clock.schedule(timeoutMs, expire);
  undo.defer(() => cancel());
  return await work(controller.signal, () => {
    cancel();
    cancel = clock.schedule(timeoutMs, expire);
  });
}
