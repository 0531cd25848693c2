import { Session } from "node:inspector/promises";
import { Coverage } from "./coverage.ts";
import { caseFromHex, caseToHex, type FuzzCase } from "./fuzz-case.ts";
import { allCollections, COLLECTION_ENTRIES_MAX, heapBytes, tightenLimits } from "./memory.ts";
import { add, Broken, type Counts, must } from "./oracle.ts";
import { EPOCHS_MAX, ownerOf } from "./people.ts";
import { Source } from "./source.ts";
import { type Sabotage, Stage } from "./stage.ts";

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
  verdicts: {} as Counts,
  /** Byzantine trustees that were banned, and honest ones. */
  banned: 0,
  honestBanned: 0,
  /** Bans by reason. */
  bans: {} as Counts,
  refusals: 0,
  receipts: 0,
  /** Refused messages by reason. */
  reasons: {} as Counts,
  blocksReached: 0,
  blocksKnown: 0,
  corpus: 0,
  heapGrowthBytes: 0,
  largestCollection: 0,
  failure: null as FuzzFailure | null,
});

export type FuzzReport = ReturnType<typeof emptyReport>;

/** The heap may grow by so much from warmed up to the end: the corpus, the fuzzer's keys and compiled code. */
const HEAP_GROWTH_BYTES_MAX = 48 * 1_024 * 1_024;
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
  const { frames, seed, sabotage = {}, say = () => {} } = options;
  const [report, source, startedMs] = [emptyReport(seed), new Source(seed), performance.now()];
  const session = new Session();
  const coverage = new Coverage(session);
  const restore = tightenLimits();
  session.connect();
  await coverage.start();
  // What exists now is not the node's: the collections of the runtime and of the fuzzer itself.
  const others = new WeakSet<object>(await allCollections(session));
  let trail: FuzzCase[] = [];
  let sample: FuzzCase[] = [];
  let censusAt = 0;
  let heapAtStart: number | undefined;

  /** Keeps inputs that led to new code. */
  async function guide(input: FuzzCase): Promise<void> {
    if (input.target === "frame") sample.push(input);
    if (report.frames % SAMPLE !== 0) return;
    if (await coverage.sample()) for (const { bytes } of sample) source.keep(bytes);
    sample = [];
    if (report.frames >= Math.max(GUIDED_MIN, frames * GUIDED_SHARE)) await coverage.stop();
  }

  async function feed(stage: Stage): Promise<void> {
    let sinceLastBan = 0;
    while (report.frames < frames && trail.length < INPUTS_PER_NODE) {
      if (sinceLastBan > AFTER_LAST_BAN) {
        if (stage.epoch >= EPOCHS_MAX) return;
        sinceLastBan = 0;
        await stage.nextEpoch();
      }
      const { epoch, clock, atLarge } = stage;
      const input = source.next({ epoch, nowMs: clock.nowMs(), atLarge });
      report.frames++;
      trail.push(input);
      add(report.verdicts, await stage.run(input, source.pauseMs()));
      if (stage.atLarge.length === 0) sinceLastBan++;
      if (coverage.counting) await guide(input);
      if (report.frames % PROGRESS_EVERY === 0)
        say(`${report.frames} inputs, ${source.corpusSize} kept, ${report.banned} banned`);
    }
  }

  async function census(stage: Stage): Promise<void> {
    censusAt = report.frames + CENSUS_EVERY;
    // What a store in memory holds is the store's business.
    for (const twin of stage.twins()) others.add(twin);
    const own = (await allCollections(session)).filter((one) => !others.has(one));
    const most = own.reduce((most, { size }) => Math.max(most, size), 0);
    report.largestCollection = Math.max(report.largestCollection, most);
    must(most <= COLLECTION_ENTRIES_MAX, "every collection has a bound", `one has ${most} entries`);
  }

  /** The life of one node. */
  async function live(): Promise<void> {
    const stage = await Stage.open(sabotage);
    const { oracle } = stage;
    trail = [];
    source.world = ++report.nodes;
    try {
      await feed(stage);
      await stage.settle(5_000);
      if (report.frames >= censusAt) await census(stage);
      await stage.close();
    } finally {
      await stage.discard();
      report.epochs += stage.epoch;
      report.refusals += oracle.refusals;
      report.receipts += oracle.receipts;
      for (const peer of oracle.banned)
        report[ownerOf(peer)?.kind === "byzantine" ? "banned" : "honestBanned"]++;
      for (const counts of ["bans", "reasons"] as const)
        for (const [name, count] of Object.entries(oracle[counts]))
          add(report[counts], name, count);
    }
    const heap = heapBytes();
    // The first node's life warms everything up.
    const grown = heap - (heapAtStart ??= heap);
    report.heapGrowthBytes = grown;
    must(
      grown < HEAP_GROWTH_BYTES_MAX,
      "memory does not grow with what was refused",
      `by ${grown} bytes`,
    );
  }

  try {
    while (report.frames < frames) await live();
  } catch (error) {
    // No input is to blame.
    if (trail.length === 0) throw error;
    const hexes = trail.map(caseToHex);
    const hex = hexes.at(-1) ?? "";
    const alone = (await replay([hex], sabotage)) !== null;
    const law = error instanceof Broken ? error.law : "nothing throws";
    const inputs = { hex, alone, trail: alone ? [] : hexes };
    report.failure = { input: report.frames, law, error: describe(error), ...inputs };
  } finally {
    await coverage.stop();
    session.disconnect();
    restore();
  }
  const seconds = (performance.now() - startedMs) / 1_000;
  return { ...report, ...coverage.counts, seconds, corpus: source.corpusSize };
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

const describe = (error: unknown): string =>
  error instanceof Error ? (error.stack ?? error.message) : String(error);
