import { refuse } from "@quorate/api";
import { StoreError } from "@quorate/core/ports";

/** The longest that a request waits for a read of etcd, in ms. */
const READ_TIMEOUT_MS = 5_000;

export const inTime = () => ({ signal: AbortSignal.timeout(READ_TIMEOUT_MS) });

/** Returns null if the error means that the store is unreachable, and rethrows any other error. */
export function nullWhenAway(error: unknown): null {
  if (error instanceof Error && error.name === "TimeoutError") return null;
  if (error instanceof StoreError && error.retryable) return null;
  throw error;
}

export const storeRefusal = (error: unknown) => nullWhenAway(error) ?? refuse("STORE_UNAVAILABLE");
