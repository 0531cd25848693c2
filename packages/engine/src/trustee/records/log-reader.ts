import { type BlockRange, BlockSpan } from "@quorate/core";
import type { Chain, RecordedKeys } from "@quorate/core/ports";
import { errorOf } from "@quorate/core/runtime";
import type { Options } from "../../shared/uses.ts";

export type RangeLogs = BlockRange & RecordedKeys;

export type LogRead =
  /** The logs of the first of the wanted blocks, and perhaps of all. */
  | { readonly kind: "served"; readonly logs: RangeLogs }
  /** The answer may have been truncated. The next read asks for fewer blocks. */
  | { readonly kind: "truncated" }
  /** The endpoints refuse the first of the wanted blocks, but serve the final block's logs. */
  | { readonly kind: "gone"; readonly why: string; readonly logs: RangeLogs };

export interface LogRequest extends BlockRange {
  /** The chain's final block. */
  readonly final: bigint;
  /**
   * Repeats a read that finds nothing, because a server behind a load balancer may lack the logs
   * and return an empty list. A node that is up to date needs no repeat: it also reads each new
   * result from the contract's state.
   */
  readonly repeatsEmpty: boolean;
}

/** A read that returns at least this many keys does not count towards `PACE.burstReads`. */
const KEYS_OF_A_BUSY_READ = 100;
/**
 * Limits the rate of reads, because voting shares the endpoints' request quota. The first
 * `burstReads` reads are fast, and are enough for most searches.
 */
const PACE = { burstReads: 1_000, burstMs: 50, steadyMs: 1_000 } as const;

/**
 * Reads the `Recorded` events on which the endpoints agree, in ranges that they accept.
 *
 * Providers word their errors freely, so a failure is explained by two more reads, of one block
 * each:
 *
 *     the range's first block is served    a range limit: ask for fewer blocks
 *     else the final block is served       the logs are gone
 *     else                                 an outage: fail, and keep the size of the range
 */
export class LogReader {
  readonly #order: "oldestFirst" | "newestFirst";
  readonly #chain: Pick<Chain, "recordedIn">;
  #span = new BlockSpan();
  /** The reads that returned few keys since `onDone`. */
  #sparseReads = 0;

  constructor(order: "oldestFirst" | "newestFirst", chain: Pick<Chain, "recordedIn">) {
    this.#order = order;
    this.#chain = chain;
  }

  /** The pause before the next read, in ms. */
  get pauseMs(): number {
    return this.#sparseReads < PACE.burstReads ? PACE.burstMs : PACE.steadyMs;
  }

  /** Call when nothing remains to be read. */
  onDone(): void {
    this.#sparseReads = 0;
  }

  /** @throws the endpoints' error, in an outage */
  async read(request: LogRequest, options: Options): Promise<LogRead> {
    const range = this.#firstBlocks(request, this.#span.blocks);
    const blocks = Number(range.throughBlock - range.fromBlock) + 1;
    const ask = (some: BlockRange): Promise<RangeLogs | Error> =>
      this.#ask(some, request.repeatsEmpty, options);

    const logs = await ask(range);
    if (!(logs instanceof Error))
      return this.#span.onServed(blocks, logs.keys.length)
        ? { kind: "served", logs }
        : { kind: "truncated" };

    const firstBlock = this.#firstBlocks(request, 1);
    const first = blocks === 1 ? logs : await ask(firstBlock);
    if (!(first instanceof Error)) {
      this.#span.onFailed(blocks);
      return { kind: "served", logs: first };
    }

    const { final } = request;
    if (firstBlock.fromBlock === final) throw first;
    const newest = await ask({ fromBlock: final, throughBlock: final });
    if (newest instanceof Error) throw newest;
    // The ranges that were refused on the way to the oldest served block say nothing about a limit.
    this.#span = new BlockSpan();
    return { kind: "gone", why: first.message, logs: newest };
  }

  #firstBlocks({ fromBlock, throughBlock }: BlockRange, count: number): BlockRange {
    const more = BigInt(count - 1);
    if (throughBlock - fromBlock <= more) return { fromBlock, throughBlock };
    return this.#order === "oldestFirst"
      ? { fromBlock, throughBlock: fromBlock + more }
      : { fromBlock: throughBlock - more, throughBlock };
  }

  async #ask(
    range: BlockRange,
    repeatsEmpty: boolean,
    options: Options,
  ): Promise<RangeLogs | Error> {
    const ask = (): Promise<RecordedKeys> =>
      this.#chain.recordedIn(range.fromBlock, range.throughBlock, { ...options, agreed: true });
    try {
      let read = await ask();
      if (repeatsEmpty && read.keys.length === 0 && !read.hasDeployment) read = await ask();
      if (read.keys.length < KEYS_OF_A_BUSY_READ) this.#sparseReads += 1;
      return { ...read, ...range };
    } catch (error) {
      options.signal.throwIfAborted();
      return errorOf(error);
    }
  }
}
