/** Lets one loop sleep until it has work. Timers that find nothing to do are most of an idle process's CPU. */
export class News {
  #endWait: (() => void) | null = null;

  tell(): void {
    this.#endWait?.();
  }

  /** Resolves at the next `tell`, or when the signal aborts. */
  async next({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    if (signal.aborted) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const end = (this.#endWait = (): void => resolve());
    signal.addEventListener("abort", end);
    await promise;
    signal.removeEventListener("abort", end);
    this.#endWait = null;
  }
}
