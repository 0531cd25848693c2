import { assert } from "@quorate/core";
import type { AbortOptions, Clock } from "@quorate/core/ports";
import { TELEMETRY_LIMITS } from "./limits.ts";

/** The machine's clock. A pending sleep or schedule keeps the process alive; abort or cancel it at stop. */
export function systemClock(): Clock {
  return CLOCK;
}

/**
 * A singleton, because chain clients share an endpoint's request budget only if they use the same
 * clock object.
 */
const CLOCK: Clock = {
  nowMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  sleep,
  schedule,
};

async function sleep(ms: number, { signal }: AbortOptions = {}): Promise<void> {
  signal?.throwIfAborted();
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const cancel = schedule(ms, resolve);
  const abort = (): void => {
    cancel();
    reject(signal?.reason);
  };
  signal?.addEventListener("abort", abort, { once: true });
  await promise;
  signal?.removeEventListener("abort", abort);
}

function schedule(ms: number, callback: () => void): () => void {
  assert(Number.isFinite(ms), "a duration is a finite number of milliseconds");
  const endMs = performance.now() + ms;
  const arm = (restMs: number): NodeJS.Timeout =>
    setTimeout(
      () => {
        const leftMs = endMs - performance.now();
        // Node's timers may fire a fraction of a millisecond early. Re-arm then, so that the
        // callback is never early.
        if (leftMs > 0) timer = arm(leftMs);
        else callback();
      },
      // Add a millisecond to long waits, so that an early timer does not cost a second wake-up.
      Math.min(
        restMs < 20 ? Math.max(restMs, 0) : Math.ceil(restMs) + 1,
        TELEMETRY_LIMITS.timerMsMax,
      ),
    );
  let timer = arm(ms);
  return () => clearTimeout(timer);
}
