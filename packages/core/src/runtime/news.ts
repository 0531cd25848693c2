import type { AbortOptions } from "../ports/lifecycle.ts";

/**
 * A wake-up signal: lets a loop or a request sleep until `tell` is called. Polling timers would use
 * most of an idle process's CPU.
 */
export class News {
  readonly #waiting = new Set<() => void>();

  get isAwaited(): boolean {
    return this.#waiting.size > 0;
  }

  tell(): void {
    for (const end of this.#waiting) end();
  }

  /** Resolves at the next `tell`, or when the signal aborts. */
  next({ signal }: AbortOptions = {}): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        this.#waiting.delete(end);
        signal?.removeEventListener("abort", end);
        resolve();
      };
      this.#waiting.add(end);
      signal?.addEventListener("abort", end);
      if (signal?.aborted) end();
    });
  }
}
