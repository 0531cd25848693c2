import type { Profiler } from "node:inspector";
import type { Session } from "node:inspector/promises";

/** Code whose blocks count: what decodes, judges and blames. */
const WATCHED =
  /\/packages\/(?:core\/(?:src|dist)\/(?:[\w-]+\/)?(?:vote|vote-json|merkle|ids|bytes|decide|evidence|tally|silence|trustee-set|receipt)|(?:engine\/src|etcd-mode\/src\/ordering)\/(?:[\w-]+\/)?(?:admission|accusations|vote-pipeline|ban-court|byzantine-response|tally-view|receipt-book|receipt-budget|refusal|refusal-tally|token-bucket|trustee-node|node-dispatcher)|node\/src\/network\/(?:[\w-]+\/)?(?:router-guard|identity|envelope))\.[jt]s/;

interface Script {
  /** By character: whether it was run. */
  readonly reached: boolean[];
  /** Every block that V8 has told of, by where it starts. */
  readonly blocks: Set<number>;
}

/**
 * Which blocks of the watched code have run, by V8's own counters. They count only in functions that are first
 * compiled after the start, and code runs unoptimised, several times slower, until the end.
 */
export class Coverage {
  readonly #session: Session;
  readonly #scripts = new Map<string, Script>();
  counting = false;

  constructor(session: Session) {
    this.#session = session;
  }

  async start(): Promise<void> {
    await this.#session.post("Profiler.enable");
    await this.#session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true });
    this.counting = true;
    await this.sample();
  }

  /** What was counted stays to be read. */
  async stop(): Promise<void> {
    if (!this.counting) return;
    this.counting = false;
    await this.#session.post("Profiler.stopPreciseCoverage");
    await this.#session.post("Profiler.disable");
  }

  /** @returns whether anything ran since the last time that had never run before. */
  async sample(): Promise<boolean> {
    const { result } = await this.#session.post("Profiler.takePreciseCoverage");
    let found = false;
    for (const { url, functions } of result) {
      if (!WATCHED.test(url)) continue;
      const script = this.#scripts.get(url) ?? { reached: [], blocks: new Set() };
      this.#scripts.set(url, script);
      for (const { ranges } of functions) if (fold(script, ranges)) found = true;
    }
    return found;
  }

  /** Blocks that have run, and all that V8 has told of. */
  get counts() {
    const all = [...this.#scripts.values()].flatMap(({ reached, blocks }) =>
      [...blocks].map((start) => reached[start]),
    );
    return { blocksReached: all.filter(Boolean).length, blocksKnown: all.length };
  }
}

/** Ranges come from the outside in: an inner one overrules what is around it. */
function fold(script: Script, ranges: readonly Profiler.CoverageRange[]): boolean {
  const [whole] = ranges;
  if (whole === undefined || whole.count === 0) return false;
  const { startOffset: from, endOffset: to } = whole;
  const ran = new Uint8Array(to - from).fill(1);
  for (const { startOffset, endOffset, count } of ranges) {
    script.blocks.add(startOffset);
    ran.fill(count > 0 ? 1 : 0, startOffset - from, endOffset - from);
  }
  let found = false;
  for (let i = 0; i < ran.length; i++)
    if (ran[i] === 1 && !script.reached[from + i]) {
      script.reached[from + i] = true;
      found = true;
    }
  return found;
}
