import type { Check } from "@quorate/api";

/** A part of the process that fails alone, and is started again: a route, or a route's watch. */
export interface Runner {
  /** Null for the only route. */
  readonly name: string | null;
  /** Why it is closed. Null while it is open. */
  readonly fault: unknown;
  checks(): readonly Check[];
  /** Sends no request. A failure is left in `fault`. */
  open(): void;
  /** Works until the signal aborts or it fails, and closes. A failure is left in `fault`. */
  run(signal: AbortSignal): Promise<void>;
  close(): void;
}
