export interface Progress {
  readonly step: "reading" | "hashing" | "comparing" | "writing";
  /** The rows that this step has finished. */
  readonly rows: number;
}

/** The options of a function that takes seconds for a large list. Call those in a worker thread. */
export interface Work {
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: Progress) => void) | undefined;
}

/** About a tenth of a second of the slowest step. */
const ROWS_PER_REPORT = 8_192;

/** Call it after each row. It reports progress at intervals, and throws if the work was aborted. */
export function advance(work: Work, step: Progress["step"], rows: number): void {
  if (rows % ROWS_PER_REPORT !== 0) return;
  work.signal?.throwIfAborted();
  work.onProgress?.({ step, rows });
}
