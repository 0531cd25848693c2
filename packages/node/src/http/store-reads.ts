import { refuse } from "@quorate/api";
import { StoreError } from "@quorate/ports";

/** The longest that a request waits for a read of etcd, in ms. */
const READ_TIMEOUT_MS = 5_000;

export const inTime = () => ({ signal: AbortSignal.timeout(READ_TIMEOUT_MS) });

/** A store that can't be reached is no bug of ours. Any other error is thrown again. */
export function nullWhenAway(error: unknown): null {
  if (error instanceof Error && error.name === "TimeoutError") return null;
  if (error instanceof StoreError && error.retryable) return null;
  throw error;
}

export const storeRefusal = (error: unknown) => nullWhenAway(error) ?? refuse("STORE_UNAVAILABLE");
