import { Coverage } from "./coverage.ts";
import { caseFromHex, caseToHex, type FuzzCase } from "./fuzz-case.ts";
import { MemoryWatch } from "./memory.ts";
import { Broken, must } from "./oracle.ts";
import { EPOCHS_MAX, ownerOf } from "./people.ts";
import { Source } from "./source.ts";
import { type Sabotage, Stage } from "./stage.ts";
import { COLLECTION_ENTRIES_MAX, tightenLimits } from "./tightened.ts";

export interface FuzzOptions {
  readonly frames: number;
  readonly seed: number;
  readonly sabotage?: Sabotage | undefined;
  readonly say?: (text: string) => void;
}

export interface FuzzFailure {
  /** Which input it was, from 1 up. */
  readonly input: number;
  readonly law: string;
  readonly error: string;
  /** For `--replay`. */
  readonly hex: string;
  /** Whether the input alone, on a fresh node, breaks a law too. */
  readonly alone: boolean;
  /** The inputs of the same node up to and with this one; empty when it fails alone. */
  readonly trail: readonly string[];
}

const emptyReport = (seed: number) => ({
  seed,
  /** Inputs run, of the three kinds. */
  frames: 0,
  nodes: 0,
  epochs: 0,
  seconds: 0,
  /** Inputs by what was said to them. */
  verdicts: {} as Record<string, number>,
  /** Byzantine trustees that were banned, and honest ones. */
  banned: 0,
  honestBanned: 0,
  /** Bans by reason. */
  bans: {} as Record<string, number>,
  refusals: 0,
  receipts: 0,
  /** Refused messages by reason. */
  reasons: {} as Record<string, number>,
  /** Inputs that were guided by coverage. */
  guided: 0,
  blocksReached: 0,
  blocksKnown: 0,
  corpus: 0,
  heapGrowthBytes: 0,
  largestCollection: 0,
  failure: null as FuzzFailure | null,
});

export type FuzzReport = ReturnType<typeof emptyReport>;

/** The heap may grow by so much from warmed up to the end: the corpus, the fuzzer's keys and compiled code. */
export const HEAP_GROWTH_BYTES_MAX = 48 * 1_024 * 1_024;
/** Inputs that one node gets: enough to fill every tightened cache, and not all with the same trustees banned. */
const INPUTS_PER_NODE = 2_000;
/** Inputs of one coverage sample. */
const SAMPLE = 20;
/**
 * The first tenth of a run is guided by coverage, and at least so many inputs: counting makes all the rest
 * slower, and by then new blocks have become rare. What was kept is mutated to the end.
 */
const GUIDED_MIN = 600;
const GUIDED_SHARE = 0.1;
/** Inputs after the last Byzantine trustee of an epoch is banned: what comes of the banned is tried as well. */
const AFTER_LAST_BAN = 4;
const CENSUS_EVERY = 4_000;
const PROGRESS_EVERY = 5_000;

/** Fuzzes until an input breaks a law or all are run. Everything random comes from the seed. */
export async function fuzz(options: FuzzOptions): Promise<FuzzReport> {
  const restore = tightenLimits();
  const run = new Run(options);
  try {
    return await run.all();
  } finally {
    await run.end();
    restore();
  }
}

/** Runs inputs that were written down, one after the other on one fresh node. @returns the law that they break, or null */
export async function replay(
  hexes: readonly string[],
  sabotage: Sabotage = {},
): Promise<string | null> {
  const inputs = hexes.map(caseFromHex);
  const [first] = inputs;
  if (first === undefined) return null;
  const restore = tightenLimits();
  let stage: Stage | null = null;
  try {
    stage = await Stage.open(sabotage, first.epoch, first.atMs);
    for (const input of inputs) {
      while (stage.epoch < input.epoch) await stage.nextEpoch();
      const waitMs = input.atMs - stage.clock.nowMs();
      if (waitMs > 0) await stage.settle(waitMs);
      await stage.run(input, 10);
    }
    await stage.close();
    return null;
  } catch (error) {
    return describe(error);
  } finally {
    await stage?.discard();
    restore();
  }
}

function addTo(sums: Record<string, number>, counts: ReadonlyMap<string, number>): void {
  for (const [name, count] of counts) sums[name] = (sums[name] ?? 0) + count;
}

const describe = (error: unknown): string =>
  error instanceof Error ? (error.stack ?? error.message) : String(error);

class Run {
  readonly #options: FuzzOptions;
  readonly #source: Source;
  readonly #coverage = new Coverage();
  readonly #memory = new MemoryWatch();
  readonly #report: FuzzReport;
  #stage: Stage | null = null;
  #trail: FuzzCase[] = [];
  #sample: FuzzCase[] = [];
  #sinceLastBan = 0;
  #censusAt = 0;
  #heapAtStart = 0;

  constructor(options: FuzzOptions) {
    this.#options = options;
    this.#source = new Source(options.seed);
    this.#report = emptyReport(options.seed);
  }

  async all(): Promise<FuzzReport> {
    const startedMs = performance.now();
    await this.#coverage.start();
    await this.#memory.start();
    const failure = await this.#inputs();
    return {
      ...this.#report,
      seconds: (performance.now() - startedMs) / 1_000,
      blocksReached: this.#coverage.blocks,
      blocksKnown: this.#coverage.blocksKnown,
      corpus: this.#source.corpusSize,
      failure,
    };
  }

  async end(): Promise<void> {
    await this.#stage?.discard();
    await this.#coverage.stop();
    this.#memory.stop();
  }

  async #inputs(): Promise<FuzzFailure | null> {
    const { frames, sabotage, say = () => {} } = this.#options;
    try {
      while (this.#report.frames < frames) {
        const stage = await this.#stageForNext();
        const input = this.#source.next({
          epoch: stage.epoch,
          nowMs: stage.clock.nowMs(),
          atLarge: stage.atLarge,
        });
        this.#report.frames++;
        this.#trail.push(input);
        const verdict = await stage.run(input, this.#source.pauseMs());
        this.#report.verdicts[verdict] = (this.#report.verdicts[verdict] ?? 0) + 1;
        if (stage.atLarge.length === 0) this.#sinceLastBan++;
        await this.#note(input);
        if (this.#report.frames % PROGRESS_EVERY === 0)
          say(
            `${this.#report.frames} inputs, ${this.#coverage.blocks} blocks, ${this.#source.corpusSize} kept, ${this.#report.banned} banned`,
          );
      }
      await this.#closeStage();
      return null;
    } catch (error) {
      if (this.#stage !== null) this.#countBans(this.#stage);
      const hexes = this.#trail.map(caseToHex);
      const hex = hexes.at(-1) ?? "";
      const alone = (await replay([hex], sabotage)) !== null;
      const law = error instanceof Broken ? error.law : "nothing throws";
      const trail = alone ? [] : hexes;
      return { input: this.#report.frames, law, error: describe(error), hex, alone, trail };
    }
  }

  /** Keeps inputs that led to new code. */
  async #note(input: FuzzCase): Promise<void> {
    if (!this.#coverage.counting) return;
    this.#report.guided++;
    if (input.target === "frame") this.#sample.push(input);
    if (this.#report.frames % SAMPLE !== 0) return;
    if (await this.#coverage.sample())
      for (const { bytes } of this.#sample) this.#source.keep(bytes);
    this.#sample = [];
    if (this.#report.frames < Math.max(GUIDED_MIN, this.#options.frames * GUIDED_SHARE)) return;
    await this.#coverage.stop();
  }

  async #stageForNext(): Promise<Stage> {
    if (this.#stage !== null && this.#sinceLastBan > AFTER_LAST_BAN) {
      this.#sinceLastBan = 0;
      if (this.#stage.epoch >= EPOCHS_MAX) await this.#closeStage();
      else {
        await this.#stage.nextEpoch();
        this.#report.epochs++;
      }
    }
    if (this.#trail.length >= INPUTS_PER_NODE) await this.#closeStage();
    return this.#stage ?? (await this.#openStage());
  }

  async #openStage(): Promise<Stage> {
    const stage = await Stage.open(this.#options.sabotage ?? {});
    this.#stage = stage;
    this.#trail = [];
    this.#sinceLastBan = 0;
    this.#report.nodes++;
    this.#report.epochs++;
    this.#source.nextWorld();
    return stage;
  }

  async #closeStage(): Promise<void> {
    const stage = this.#stage;
    if (stage === null) return;
    await stage.settle(5_000);
    if (this.#report.frames >= this.#censusAt) await this.#census(stage);
    await stage.close();
    this.#stage = null;
    this.#countBans(stage);
    this.#report.refusals += stage.oracle.refusals;
    this.#report.receipts += stage.oracle.receipts;
    addTo(this.#report.reasons, stage.oracle.reasons);
    const heap = this.#memory.heapBytes();
    // The first node's life warms everything up.
    if (this.#report.nodes === 1) this.#heapAtStart = heap;
    this.#report.heapGrowthBytes = heap - this.#heapAtStart;
    must(
      this.#report.heapGrowthBytes < HEAP_GROWTH_BYTES_MAX,
      "memory does not grow with what was refused",
      `by ${this.#report.heapGrowthBytes} bytes`,
    );
  }

  #countBans({ oracle }: Stage): void {
    for (const peer of oracle.banned)
      if (ownerOf(peer)?.kind === "byzantine") this.#report.banned++;
      else this.#report.honestBanned++;
    addTo(this.#report.bans, oracle.bans);
  }

  async #census(stage: Stage): Promise<void> {
    this.#censusAt = this.#report.frames + CENSUS_EVERY;
    this.#memory.exclude(stage.twins());
    const largest = await this.#memory.largestCollection();
    this.#report.largestCollection = Math.max(this.#report.largestCollection, largest);
    must(
      largest <= COLLECTION_ENTRIES_MAX,
      "every collection has a bound",
      `one has ${largest} entries`,
    );
  }
}
