import type { Gauge, MetricsFactory } from "@quorate/core/ports";
import { NEVER_IDLE, type UsesIdlePace } from "@quorate/core/runtime";
import { slowsWhenIdle } from "../heads/block-time.ts";
import {
  type HeadDependencies,
  type HeadOptions,
  HeadReader,
  type Section,
} from "./head-reader.ts";
import { isOneAhead, reachedBy, StallHistory } from "./stall-rules.ts";

export interface StallGauges {
  readonly stalled: Gauge<"chain" | "endpoint">;
  readonly standstillSeconds: Gauge<"chain">;
}

export function stallGauges(factory: MetricsFactory): StallGauges {
  return {
    stalled: factory.gauge({
      name: "chain_endpoint_stalled",
      help: "1 while an endpoint lacks a block that another has had for a minute. Endpoints are labelled by their position in rpcUrls.",
      labels: ["chain", "endpoint"],
    }),
    standstillSeconds: factory.gauge({
      name: "chain_standstill_seconds",
      help: "Time since a quorum of endpoints had a new block. 0 until it exceeds both 20 usual block intervals and two minutes.",
      labels: ["chain"],
    }),
  };
}

export interface MonitorDependencies extends HeadDependencies, UsesIdlePace {
  readonly gauges: StallGauges;
  /** The value of the gauges' `chain` label. Default: the name of the configuration section. */
  readonly label?: string;
  /** Called after each poll with the problem, or null if there is none. */
  readonly report: (problem: string | null) => void;
}

/** The interval between polls, in ms. */
const LOOK_MS = 15_000;

/**
 * Detects endpoints that still answer, but no longer follow their chain. Nothing else would notice:
 * their reads succeed, and a reader that has caught up with them reports no lag.
 */
export class StallMonitor {
  readonly #label: string;
  readonly #isQuiet: boolean;
  /** A poll uses another reader's head up to this age, which may delay a report by as much. */
  readonly #headAgeMsMax: number;
  readonly #deps: MonitorDependencies;
  readonly #heads: HeadReader;
  readonly #history: StallHistory;
  #standstillSeconds = 0;
  #isQuorumStalled = false;
  #isCurrent = true;
  #isDisputed = false;
  /** When the last poll began, by the monotonic clock. Null unless it found a healthy quorum. */
  #passedAtMs: number | null = null;

  constructor(section: Section, options: HeadOptions, dependencies: MonitorDependencies) {
    this.#label = dependencies.label ?? section;
    this.#isQuiet = options.quiet === true;
    const { pollMs = 0, idlePollMs = 0 } = options;
    this.#headAgeMsMax = slowsWhenIdle({ pollMs, idlePollMs }) ? Math.min(idlePollMs, LOOK_MS) : 0;
    this.#deps = dependencies;
    this.#heads = new HeadReader(section, options, dependencies);
    this.#history = new StallHistory(this.#heads.quorum, dependencies.clock.monotonicMs());
  }

  /**
   * How long the quorum has had no new block, once that is unusually long, or else zero. During
   * that time the process can't tell whether it is up to date.
   */
  get standstillSeconds(): number {
    return this.#standstillSeconds;
  }

  /**
   * True if fewer than a quorum of endpoints keep up with the highest one, which may itself be
   * lying.
   */
  get isQuorumStalled(): boolean {
    return this.#isQuorumStalled;
  }

  /**
   * True if the only sign of a stall is one endpoint that is ahead of the quorum, on a chain
   * configured as `quiet` (without empty blocks).
   */
  get isDisputed(): boolean {
    return this.#isDisputed;
  }

  /**
   * The highest block that some endpoint has had for a minute, so a reader at an earlier block is
   * behind. -1 while `isDisputed`.
   */
  get overdueBlock(): number {
    return this.#isDisputed ? -1 : this.#history.overdueBlock;
  }

  /**
   * False if the quorum has had no new block for unusually long. A `quiet` chain (without empty
   * blocks) stays current unless an endpoint also reports a higher block.
   */
  get isCurrent(): boolean {
    return this.#isCurrent;
  }

  /**
   * Polls the endpoints' heads once, unless the process is idle and no poll is due.
   * @returns the delay before the next poll, in ms
   */
  async look(signal: AbortSignal): Promise<number> {
    const { clock, gauges, report, idlePace = NEVER_IDLE } = this.#deps;
    if (!idlePace.isDue("health", this.#passedAtMs)) return LOOK_MS;
    const beganMs = clock.monotonicMs();
    const chain = this.#label;
    const heights = await this.#heads.heights({ signal, ageMsMax: this.#headAgeMsMax });
    const found = this.#history.note(heights, clock.monotonicMs());
    const standstillMs = this.#isQuiet ? 0 : found.standstillMs;
    this.#standstillSeconds = standstillMs / 1_000;
    const keepingUp = heights.filter((height) => height !== null).length - found.stalled.length;
    this.#isQuorumStalled = found.stalled.length > 0 && keepingUp < this.#heads.quorum;
    this.#isCurrent = found.standstillMs === 0 || (this.#isQuiet && !this.#isQuorumStalled);
    this.#isDisputed = this.#isQuiet && isOneAhead(this.#heads.quorum, heights, found);
    gauges.standstillSeconds.set({ chain }, this.#standstillSeconds);
    for (const place of heights.keys())
      gauges.stalled.set(
        { chain, endpoint: String(place + 1) },
        Number(found.stalled.includes(place)),
      );
    const problem = this.#heads.describe(heights, { ...found, standstillMs });
    const hasQuorum = reachedBy(this.#heads.quorum, heights) !== null;
    this.#passedAtMs = problem === null && hasQuorum ? beganMs : null;
    report(problem);
    return LOOK_MS;
  }

  /** Polls repeatedly, and rejects when the signal aborts. */
  async run({ signal }: { readonly signal: AbortSignal }): Promise<never> {
    for (;;) await this.#deps.clock.sleep(await this.look(signal), { signal });
  }
}
