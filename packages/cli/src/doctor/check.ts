import { reasonOf } from "@quorate/api";
import { remedyFor } from "@quorate/api/internal";
import { diagnosisOf, untilAborted } from "@quorate/core/ports";

/** A component's answer, or the reason why there is none. */
export type Probe<T> =
  | { readonly ok: true; readonly value: T }
  /** `remedy` is set if the error has a known diagnosis. */
  | { readonly ok: false; readonly problem: string; readonly remedy?: string | undefined };

/** The result of one check. The level `fail` means that the process can't do its work. */
export interface DoctorCheck {
  readonly name: string;
  readonly level: "ok" | "warn" | "fail";
  readonly detail: string;
  /** What the operator should do, or null if the check gives no advice. */
  readonly advice: string | null;
}

/** Timeout, in ms, for querying one component. */
export const PART_TIMEOUT_MS = 10_000;

export const check = (
  name: string,
  level: DoctorCheck["level"],
  detail: string,
  advice: string | null = null,
): DoctorCheck => ({ name, level, detail, advice });

/** A warning for a check that was skipped, because something it depends on has failed. */
export function notChecked(name: string, why: string): DoctorCheck {
  return check(name, "warn", `not checked: ${why}`);
}

/** Constructors for each possible result of the check with this name. */
export const verdicts = (name: string) => ({
  ok: (detail: string) => check(name, "ok", detail),
  warn: (detail: string, advice?: string) => check(name, "warn", detail, advice),
  fail: (detail: string, advice?: string) => check(name, "fail", detail, advice),
  skip: (why: string) => notChecked(name, why),
});

export const unasked = (problem: string): Probe<never> => ({ ok: false, problem });

/** Runs a query with a timeout. Never rejects: an error or a timeout becomes a failed `Probe`. */
export async function probe<T>(
  ask: (signal: AbortSignal) => Promise<T>,
  timeoutMs: number = PART_TIMEOUT_MS,
): Promise<Probe<T>> {
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    // Some clients do not react to the signal promptly, and `doctor` must not hang.
    return { ok: true, value: await untilAborted(ask(signal), signal) };
  } catch (error) {
    return { ok: false, problem: problemOf(error), remedy: remedyFor(diagnosisOf(error)) };
  }
}

function problemOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error.name === "TimeoutError") return "it did not answer in time";
  // A failed `fetch` has only a generic message. The reason is in the error's `cause`.
  return error.name === "TypeError" && error.cause instanceof Error
    ? reasonOf(error)
    : error.message;
}
