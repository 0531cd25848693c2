import type { Clock } from "@quorate/ports";

// Governance changes least tips, and a full pool asks for more for a while: what was learnt is forgotten again.
const LEARNT_FOR_MS = 3_600_000;
// Where a tip of zero was refused: the least that any known chain asks for.
const FIRST_TIP_WEI = 1_000_000n;

/** Remembers which tips endpoints refuse. In memory: to learn it again costs one refused transaction. */
export class TipMemory {
  readonly #clock: Clock;
  #leastWei = 0n;
  #untilMs = 0;

  constructor({ clock }: { readonly clock: Clock }) {
    this.#clock = clock;
  }

  /** The least tip that endpoints may take, in wei per gas; zero when none was refused of late. */
  get leastWei(): bigint {
    return this.#clock.monotonicMs() < this.#untilMs ? this.#leastWei : 0n;
  }

  /** @param namedWei the least tip by the refusal's own words, if it has any. */
  refused(offeredWei: bigint, namedWei: bigint | null): void {
    // Several may be refused before the first of them is replaced.
    if (offeredWei < this.leastWei) return;
    const named = namedWei !== null && namedWei > offeredWei;
    const guessWei = 2n * offeredWei > FIRST_TIP_WEI ? 2n * offeredWei : FIRST_TIP_WEI;
    this.#leastWei = named ? namedWei : guessWei;
    this.#untilMs = this.#clock.monotonicMs() + LEARNT_FOR_MS;
  }

  /** Forgets what was learnt when less is taken. */
  accepted(offeredWei: bigint): void {
    if (offeredWei < this.leastWei) this.#untilMs = 0;
  }
}
