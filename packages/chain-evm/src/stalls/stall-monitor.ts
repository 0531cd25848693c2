import type { Gauge, MetricsFactory } from "@quorate/ports";
import {
  type HeadDependencies,
  type HeadOptions,
  HeadReader,
  type Section,
} from "./head-reader.ts";
import { isOneAhead, StallHistory } from "./stall-rules.ts";

export interface StallGauges {
  readonly stalled: Gauge<"chain" | "endpoint">;
  readonly standstillSeconds: Gauge<"chain">;
}

export function stallGauges(factory: MetricsFactory): StallGauges {
  return {
    stalled: factory.gauge({
      name: "chain_endpoint_stalled",
      help: "1 while an endpoint, by its place in rpcUrls, lacks a block that another has had for a minute.",
      labels: ["chain", "endpoint"],
    }),
    standstillSeconds: factory.gauge({
      name: "chain_standstill_seconds",
      help: "Time since a quorum of endpoints had a new block, from 20 usual gaps and two minutes on. Else 0.",
      labels: ["chain"],
    }),
  };
}

export interface MonitorDependencies extends HeadDependencies {
  readonly gauges: StallGauges;
  /** The value of the gauges' label `chain`, if it is not the section. */
  readonly label?: string;
  /** Called after each look, with null if all is well. */
  readonly report: (problem: string | null) => void;
}

/** The pause between two looks, in ms. Each costs one call to each endpoint. */
const LOOK_MS = 15_000;

/**
 * Notices endpoints that answer, but no longer follow their chain. They fail no read, and a reader
 * that is level with them has no lag.
 */
export class StallMonitor {
  readonly #label: string;
  readonly #isQuiet: boolean;
  readonly #deps: MonitorDependencies;
  readonly #heads: HeadReader;
  readonly #history: StallHistory;
  #standstillSeconds = 0;
  #isQuorumStalled = false;
  #isCurrent = true;
  #isDisputed = false;

  constructor(section: Section, options: HeadOptions, dependencies: MonitorDependencies) {
    this.#label = dependencies.label ?? section;
    this.#isQuiet = options.quiet === true;
    this.#deps = dependencies;
    this.#heads = new HeadReader(section, options, dependencies);
    this.#history = new StallHistory(this.#heads.quorum, dependencies.clock.monotonicMs());
  }

  /** For how long the process can't have known whether it is current. Zero while it can tell. */
  get standstillSeconds(): number {
    return this.#standstillSeconds;
  }

  /** Too few endpoints for a quorum keep up with the one ahead, which may be lying. */
  get isQuorumStalled(): boolean {
    return this.#isQuorumStalled;
  }

  /** The chain is quiet, and the only sign that the quorum is stalled is a single endpoint's later block. */
  get isDisputed(): boolean {
    return this.#isDisputed;
  }

  /** Some endpoint has had this block for a minute, so a reader with an earlier one is behind. -1 in a dispute. */
  get overdueBlock(): number {
    return this.#isDisputed ? -1 : this.#history.overdueBlock;
  }

  /** False in a standstill. On a quiet chain that takes an endpoint with a later block. */
  get isCurrent(): boolean {
    return this.#isCurrent;
  }

  /** @returns the pause before the next look, in ms */
  async look(signal: AbortSignal): Promise<number> {
    const { clock, gauges, report } = this.#deps;
    const chain = this.#label;
    const heights = await this.#heads.heights({ signal });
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
    report(this.#heads.describe(heights, { ...found, standstillMs }));
    return LOOK_MS;
  }

  /** Looks again and again, and rejects when the signal aborts. */
  async run({ signal }: { readonly signal: AbortSignal }): Promise<never> {
    for (;;) await this.#deps.clock.sleep(await this.look(signal), { signal });
  }
}
