import { type Diagnosis, diagnosisOf } from "./servers/diagnosis.ts";

/**
 * A store was unreachable or refused the call. After a retryable error the call may have taken
 * effect, so retry it with the same arguments.
 */
export class StoreError extends Error {
  override readonly name = "StoreError";
  /**
   * NO_SPACE means that the store has reached its quota, and refuses writes until space is freed.
   * It is retryable.
   */
  readonly code: "UNAVAILABLE" | "TIMEOUT" | "REFUSED" | "CORRUPT" | "SCHEMA" | "NO_SPACE";
  readonly retryable: boolean;
  /**
   * The server that failed. Null if the problem is in the request, the returned data or a local
   * store.
   */
  readonly server: "etcd" | "postgres" | null;
  /**
   * A code for the failure's cause, if the adapter knows it. The code selects the advice that an
   * operator is shown.
   */
  readonly diagnosis?: string | undefined;
  constructor(
    code: StoreError["code"],
    message: string,
    options: {
      readonly retryable: boolean;
      readonly server?: StoreError["server"];
      readonly diagnosis?: Diagnosis | undefined;
      readonly cause?: unknown;
    },
  ) {
    super(message, { cause: options.cause });
    this.code = code;
    this.retryable = options.retryable;
    this.server = options.server ?? null;
    this.diagnosis = options.diagnosis ?? diagnosisOf(options.cause);
  }
}

/** Whether an adapter's error is transient, so that the same call may succeed later. */
export function isRetryable(error: unknown): error is Error {
  return error instanceof Error && "retryable" in error && error.retryable === true;
}
