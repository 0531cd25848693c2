import type { BlockRef, Clock } from "@quorate/core/ports";
import { malformed, type RpcCall, requireBlock } from "@quorate/evm";

/**
 * How far a height or time may be beyond the endpoint's head. Nodes behind one URL may have
 * different heads, but by far less than this.
 */
const MARGIN = { blocks: 10_000, ms: 3_600_000 } as const;
/**
 * How far a block's time may be ahead of the local clock: ten years, because development chains can
 * skip time.
 */
const FUTURE_MS_MAX = 10 * 365 * 86_400_000;
/**
 * The earliest date assumed for the local clock, so that a clock that was reset does not make a
 * watch refuse every block.
 */
const CLOCK_MS_MIN = Date.UTC(2027, 0);

/**
 * Refuses a height or a time that lies beyond an endpoint's own head, before a scanner stores it.
 * The head is requested only for a value that is far beyond the block of the last poll.
 */
export class HeadBounds {
  readonly #clock: Clock;
  #polled: BlockRef | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Remembers the block from the latest poll. It replaces the previous one, so a false block has no
   * permanent effect.
   */
  notePoll(block: BlockRef): void {
    this.#polled = block;
  }

  /** @throws RpcFailure */
  async checkHeight(call: RpcCall, height: number, field: string): Promise<void> {
    await this.#check(
      call,
      `${field} ${height}`,
      ({ number }) => height <= Number(number) + MARGIN.blocks,
    );
  }

  /** @throws RpcFailure */
  async checkTime(call: RpcCall, timeMs: number): Promise<void> {
    const nowMs = this.#clock.nowMs();
    if (timeMs <= nowMs + MARGIN.ms) return;
    const value = `block timestamp ${timeMs / 1_000}`;
    if (timeMs > Math.max(nowMs, CLOCK_MS_MIN) + FUTURE_MS_MAX)
      throw malformed(`has the implausible ${value}, which is over ten years ahead`);
    await this.#check(
      call,
      value,
      (head) => timeMs <= 1_000 * Number(head.timestampSeconds) + MARGIN.ms,
    );
  }

  async #check(call: RpcCall, value: string, isWithin: (head: BlockRef) => boolean): Promise<void> {
    // Without an earlier poll, skip the check to save a request. Scanners, which store these
    // values, always poll first.
    if (this.#polled === null || isWithin(this.#polled)) return;
    const head = await requireBlock(call, "latest");
    if (!isWithin(head))
      throw malformed(
        `has the implausible ${value}, which is beyond its newest block ${head.number}`,
      );
  }
}
