import type { Route } from "@quorate/chain-evm";
import type { Clock, Logger } from "@quorate/ports";
import { Doubt } from "../errors.ts";
import type { ObserverCounters } from "../metrics.ts";
import type { Cursor, ObserverState, OpenEvent, SourceEvent } from "../state.ts";
import type { AgreedSource, Range } from "./agreed-source.ts";
import { eventsOf } from "./events-of.ts";

export interface ScannerOptions {
  readonly route: Route;
  /** The least time between a block's two readings, in ms. With 0 there is no second one. */
  readonly recheckMs: number;
}

export interface ScannerDependencies {
  readonly source: AgreedSource;
  readonly state: ObserverState;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly counters: ObserverCounters;
  /** Called with new events once they are stored. */
  readonly onEvents: (events: readonly OpenEvent[]) => void;
  /** Called with an event that must get no more votes. */
  readonly onWithdrawn: (event: SourceEvent) => void;
}

const PROGRESS_MS = 10_000;

/**
 * Moves the cursor over the final blocks, and stores their events. It reads each block again later,
 * because a provider whose index is behind answers with an empty list and no error.
 */
export class Scanner {
  readonly #options: ScannerOptions;
  readonly #deps: ScannerDependencies;
  #caughtUpMs: number;
  #progressLoggedMs: number;
  /** Where the cursor stood at some moment. `recheckMs` later, the second reading goes that far. */
  #mark: { readonly block: number; readonly atMs: number };

  constructor(options: ScannerOptions, dependencies: ScannerDependencies) {
    this.#options = options;
    this.#deps = dependencies;
    const nowMs = dependencies.clock.monotonicMs();
    this.#caughtUpMs = nowMs;
    this.#progressLoggedMs = nowMs;
    this.#mark = { block: dependencies.state.cursor().block, atMs: nowMs };
  }

  get lagSeconds(): number {
    return (this.#deps.clock.monotonicMs() - this.#caughtUpMs) / 1_000;
  }

  /** Reads one range of new blocks. @returns whether more blocks wait @throws Doubt */
  async scan(signal: AbortSignal): Promise<boolean> {
    const { source, state, clock, counters } = this.#deps;
    const cursor = state.cursor();
    if (cursor.isReorged) throw reorgDoubt(cursor);
    const final = await source.finalBlock(signal);
    if (final > cursor.block) {
      const range = await source.read(cursor.block + 1, final, signal);
      if (cursor.hash !== null && range.parentHash !== cursor.hash) {
        state.setCursor({ ...cursor, isReorged: true });
        throw reorgDoubt(cursor);
      }
      const { block, hash, timeMs } = range;
      counters.events.inc({ step: "seen" }, this.#store({ ...cursor, block, hash, timeMs }, range));
      if (block < final) {
        this.#logProgress(block, final);
        return true;
      }
    }
    // A cursor beyond the final block counts as lag: the endpoints are behind, or the start block is wrong.
    if (final >= cursor.block) this.#caughtUpMs = clock.monotonicMs();
    return false;
  }

  /** Reads one range for the second time, if one is due. Call it after `scan`. @returns whether more are due */
  async recheck(signal: AbortSignal): Promise<boolean> {
    const { source, state, clock, logger, counters } = this.#deps;
    const { recheckMs } = this.#options;
    if (recheckMs === 0 || clock.monotonicMs() < this.#mark.atMs + recheckMs) return false;
    const cursor = state.cursor();
    if (cursor.rechecked >= this.#mark.block) {
      this.#mark = { block: cursor.block, atMs: clock.monotonicMs() };
      return false;
    }
    const from = cursor.rechecked + 1;
    const range = await source.read(from, this.#mark.block, signal);
    const events = this.#store({ ...cursor, rechecked: range.block }, range);
    counters.events.inc({ step: "recovered" }, events);
    if (events > 0)
      logger.warn("the endpoints had omitted logs", { events, from, to: range.block });
    return true;
  }

  /** @returns how many of the range's events were new */
  #store(cursor: Cursor, range: Range): number {
    const { state, clock, logger, counters, onEvents, onWithdrawn } = this.#deps;
    const events = eventsOf(this.#options.route, range.logs).map((event) => ({
      ...event,
      stored: state.hashOf(event.key),
    }));
    const doubted = new Set<string>();
    for (const { block, transactionHash, hash, stored } of events) {
      if (stored === null || stored === hash) continue;
      doubted.add(transactionHash);
      counters.conflicts.inc({});
      logger.error("a log differs from its first reading: its transaction gets no more votes", {
        block,
        transactionHash,
        hash,
        stored,
      });
    }
    // An omitted log shifts the ordinals of its transaction. A key that looks new may then belong
    // to a log that has a vote under another key, and the consumer would act on both.
    const isDoubted = (event: SourceEvent): boolean => doubted.has(event.transactionHash);
    for (const event of events.filter(isDoubted)) {
      state.closeEvent(event.key);
      onWithdrawn(event);
    }
    const fresh = events.filter((event) => event.stored === null && !isDoubted(event));
    onEvents(state.advance(cursor, fresh, Math.floor(clock.nowMs())));
    return fresh.length;
  }

  #logProgress(block: number, final: number): void {
    const nowMs = this.#deps.clock.monotonicMs();
    if (nowMs - this.#progressLoggedMs < PROGRESS_MS) return;
    this.#progressLoggedMs = nowMs;
    this.#deps.logger.info("catching up", { block, final });
  }
}

function reorgDoubt({ block }: Cursor): Doubt {
  return new Doubt(
    `the source has replaced block ${block}, which counted as final, so voting has stopped. ` +
      "Tell the other trustees, raise source.finality, and restart with --from-block before the reorg",
  );
}
