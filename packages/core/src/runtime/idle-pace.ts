import type { Clock } from "../ports/clock.ts";
import type { Options } from "./job.ts";

/**
 * The intervals of an idle process, in rounds. With rounds of 50 s they keep a node below 0.7
 * million RPC calls a month on three endpoints.
 */
const ROUNDS = {
  /** Finds what third parties do: records, charters and rollbacks. */
  round: 1,
  /** Finds an endpoint that answers wrongly: chain id, sync and stalls. */
  health: 6,
  /** Reads what only a delivery needs, or what the rounds would normally reveal. */
  rare: 36,
} as const;

type IdleInterval = keyof typeof ROUNDS;

/** A process stays awake for this many ms after any work, because more work usually follows. */
const AWAKE_MS = 30_000;

/** Tells the readers of the chain whether their process is idle, and how often they then read. */
export interface IdlePace {
  readonly isIdle: boolean;
  /** The interval between rounds, in ms. */
  readonly roundMs: number;
  /** Call when work appears or advances. It wakes an idle process. */
  noteWork(): void;
  /** Call when a request to an endpoint has failed, or the others have contradicted its answer. */
  noteFault(): void;
  /** Whether `noteFault` was called after this monotonic time. */
  hasFaultSince(atMs: number): boolean;
  /**
   * Whether a check must read the chain now. That is always so, unless the process is idle, has had
   * no work since the check last passed, and the interval has not ended.
   * @param passedAtMs when the check last passed, by the monotonic clock. Null if it has found a problem,
   * or has never run
   */
  isDue(interval: IdleInterval, passedAtMs: number | null): boolean;
  /** Keeps the process awake whenever `isWaiting` returns true, until the signal aborts. */
  stayAwakeWhile(isWaiting: () => boolean, options: Options): void;
  /** Calls the listener whenever the process wakes, until the signal aborts. */
  onWake(listener: () => void, options: Options): void;
}

export interface UsesIdlePace {
  /** One for the whole process. If omitted, the process is never idle. */
  readonly idlePace?: IdlePace | undefined;
}

export const NEVER_IDLE: IdlePace = {
  isIdle: false,
  roundMs: 0,
  noteWork: () => {},
  noteFault: () => {},
  hasFaultSince: () => false,
  isDue: () => true,
  stayAwakeWhile: () => {},
  onWake: () => {},
};

/**
 * A process is idle once it has had no work for `AWAKE_MS`, and nothing waits for the chain. An id
 * that only waits for votes keeps no process awake, because its next vote is work.
 * @returns `NEVER_IDLE` unless `idlePollMs` exceeds `pollMs`
 */
export function createIdlePace(
  { pollMs, idlePollMs }: { readonly pollMs: number; readonly idlePollMs: number },
  clock: Clock,
): IdlePace {
  if (idlePollMs <= pollMs) return NEVER_IDLE;
  const waits = new Set<() => boolean>();
  const listeners = new Set<() => void>();
  let workAtMs = clock.monotonicMs();
  let faultAtMs = Number.NEGATIVE_INFINITY;
  // A part may begin to wait just before the work is noted, as when one block holds all votes of an
  // id. The process is then no longer idle, but the readers that have slowed down must still wake.
  let hasSlowedDown = false;
  const isIdle = (): boolean => {
    const isQuiet = clock.monotonicMs() - workAtMs >= AWAKE_MS;
    if (!isQuiet || waits.values().some((isWaiting) => isWaiting())) return false;
    hasSlowedDown = true;
    return true;
  };

  return {
    get isIdle() {
      return isIdle();
    },
    roundMs: idlePollMs,
    noteWork: () => {
      workAtMs = clock.monotonicMs();
      if (!hasSlowedDown) return;
      hasSlowedDown = false;
      for (const listener of listeners) listener();
    },
    noteFault: () => {
      faultAtMs = clock.monotonicMs();
    },
    hasFaultSince: (atMs) => faultAtMs > atMs,
    isDue: (interval, passedAtMs) => {
      if (passedAtMs === null || passedAtMs < workAtMs || !isIdle()) return true;
      return clock.monotonicMs() - passedAtMs >= ROUNDS[interval] * idlePollMs;
    },
    stayAwakeWhile: (isWaiting, options) => keepUntilAborted(waits, isWaiting, options),
    onWake: (listener, options) => keepUntilAborted(listeners, listener, options),
  };
}

function keepUntilAborted<T>(set: Set<T>, member: T, { signal }: Options): void {
  if (signal.aborted) return;
  set.add(member);
  signal.addEventListener("abort", () => set.delete(member), { once: true });
}
