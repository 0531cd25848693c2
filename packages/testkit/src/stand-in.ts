import { StoreError } from "@quorate/core/ports";

// What several stand-ins are made of.

export type Mutable<Row> = { -readonly [Key in keyof Row]: Row[Key] };

/** A request that no state of the store makes right: a bug in the caller. */
export const refused = (message: string) =>
  new StoreError("REFUSED", message, { retryable: false });

/** Lets tasks wait for a change of something. */
export class Changes {
  readonly #waiting = new Set<() => void>();

  /** Resolves at the next change, or when the signal aborts. */
  async next(signal?: AbortSignal): Promise<void> {
    if (signal?.aborted === true) return;
    await new Promise<void>((resolve) => {
      const done = (): void => {
        this.#waiting.delete(done);
        signal?.removeEventListener("abort", done);
        resolve();
      };
      this.#waiting.add(done);
      signal?.addEventListener("abort", done);
    });
  }

  note(): void {
    for (const done of this.#waiting) done();
  }
}
