/** A persistent problem is logged again after this many ms. */
const AGAIN_MS = 60_000;
/**
 * Maximum distinct messages that are remembered. Beyond it the oldest is forgotten, and may be
 * logged again early.
 */
const TEXTS_MAX = 32;
/**
 * Matches long numbers such as wei amounts, block numbers and ports. They change constantly, so
 * they are ignored when messages are compared.
 */
const LONG_FIGURE = /\d{5,}/g;

/**
 * Rate-limits the logging of a persistent problem: each distinct message is logged at once, and
 * then again each minute.
 */
export class LogPace {
  readonly #saidMs = new Map<string, number>();

  /**
   * Whether to log this text now. If so, the text is recorded as logged.
   * @param nowMs from a monotonic clock
   */
  isDue(text: string, nowMs: number): boolean {
    for (const [said, atMs] of this.#saidMs)
      if (nowMs - atMs >= AGAIN_MS) this.#saidMs.delete(said);
    const words = text.replace(LONG_FIGURE, "#");
    if (this.#saidMs.has(words)) return false;
    const [oldest] = this.#saidMs.keys();
    if (oldest !== undefined && this.#saidMs.size >= TEXTS_MAX) this.#saidMs.delete(oldest);
    this.#saidMs.set(words, nowMs);
    return true;
  }
}
