import { addAbortListener } from "node:events";
import type { Clock } from "@quorate/core/ports";

/** A deadline passed before the work was done. */
export class DeadlineError extends Error {
  override readonly name = "DeadlineError";
}

/**
 * Runs `work` with a signal that aborts on the timeout or on any of `signals`, with the reason of
 * whichever fires first. The listeners are removed afterwards, whereas `AbortSignal.any` would leak
 * them on a long-lived signal.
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
