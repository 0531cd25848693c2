import type { Clock } from "@quorate/core/ports";

// A learnt minimum tip expires after this many ms, because governance changes minimums, and a full
// mempool raises them only temporarily.
const LEARNT_FOR_MS = 3_600_000;
// The first guess after a zero tip was refused: the lowest minimum tip of any known chain.
const FIRST_TIP_WEI = 1_000_000n;

/**
 * Remembers the minimum tip that endpoints accept, learnt from their refusals. It is not persisted,
 * because learning it again costs only refused transactions, which pay no fee.
 */
export class TipMemory {
  readonly #clock: Clock;
  #leastWei = 0n;
  #untilMs = 0;

  constructor({ clock }: { readonly clock: Clock }) {
    this.#clock = clock;
  }

  /** The estimated minimum tip, in wei per gas. Zero if no tip was refused recently. */
  get leastWei(): bigint {
    return this.#clock.monotonicMs() < this.#untilMs ? this.#leastWei : 0n;
  }

  /**
   * Raises the minimum after a tip was refused.
   * @param namedWei the minimum tip that the error message states, if any
   */
  refused(offeredWei: bigint, namedWei: bigint | null): void {
    // Ignore an offer below the known minimum. Several transactions may be refused before the first
    // is replaced.
    if (offeredWei < this.leastWei) return;
    const named = namedWei !== null && namedWei > offeredWei;
    const guessWei = 2n * offeredWei > FIRST_TIP_WEI ? 2n * offeredWei : FIRST_TIP_WEI;
    this.#leastWei = named ? namedWei : guessWei;
    this.#untilMs = this.#clock.monotonicMs() + LEARNT_FOR_MS;
  }

  /** Forgets the learnt minimum if a lower tip was accepted. */
  accepted(offeredWei: bigint): void {
    if (offeredWei < this.leastWei) this.#untilMs = 0;
  }
}
