import { type AbortOptions, ChainError, type Hex } from "@quorate/core/ports";
import { middleOf, readSeveral } from "../client/agreement.ts";
import type { EndpointPool } from "../client/endpoint-pool.ts";
import { estimateResultGas } from "../client/result-gas.ts";
import { max } from "../rpc/figures.ts";
import { nullOn } from "../rpc/json-rpc.ts";
import { pairOf } from "../rpc/quorum.ts";

/**
 * What `estimateResultGas` gives on Ethereum before the Amsterdam fork, rounded up so that an
 * endpoint's imprecision causes no surcharge.
 */
const BASE_SLOT_GAS = 26_000n;
/**
 * A higher estimate is ignored. Either it is false, or the chain counts gas in other units, so that
 * Ethereum's figures say nothing about it. Amsterdam's estimate is less than half of this.
 */
const SLOT_GAS_MAX = 10n * BASE_SLOT_GAS;
/** How long the surcharge is cached, in ms: after a usable answer, and after none. */
const CACHE_MS = { known: 600_000, unknown: 60_000 } as const;

/**
 * How much more gas a new storage slot costs than it did on Ethereum before the Amsterdam fork.
 * Where a call can't be estimated, its gas is a figure measured at the old price, plus this
 * surcharge for each slot that it fills.
 *
 * Two endpoints must give a plausible estimate, unless only one is configured.
 */
export class SlotSurcharge {
  readonly #pool: EndpointPool;
  readonly #from: Hex;
  #gas = 0n;
  #untilMs = Number.NEGATIVE_INFINITY;

  constructor(pool: EndpointPool, from: Hex) {
    this.#pool = pool;
    this.#from = from;
  }

  /** If too few endpoints give an estimate, the last surcharge stays, which is 0 at first. */
  async read(options: AbortOptions): Promise<bigint> {
    const { clock, labels } = this.#pool;
    if (clock.monotonicMs() < this.#untilMs) return this.#gas;
    const answers = await readSeveral(
      this.#pool,
      (call) => estimateResultGas(call, this.#from),
      options,
    ).catch(nullOn(ChainError));
    const estimates = (answers ?? []).filter((gas) => gas !== null);
    const plausible = estimates.filter((gas) => gas <= SLOT_GAS_MAX);
    const isKnown = plausible.length >= pairOf(labels.length);
    if (isKnown) this.#gas = max(0n, middleOf(plausible) - BASE_SLOT_GAS);
    this.#untilMs = clock.monotonicMs() + (isKnown ? CACHE_MS.known : CACHE_MS.unknown);
    return this.#gas;
  }
}
