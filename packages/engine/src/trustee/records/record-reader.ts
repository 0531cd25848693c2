import { BlockSpan } from "@quorate/core/internal";
import type { Chain, FinalityMode } from "@quorate/ports";
import { Job, type Running } from "@quorate/runtime";
import { min, readRecorded } from "../../shared/contract/read-recorded.ts";
import type { Options, Uses } from "../../shared/uses.ts";
import type { RecordReview } from "./record-review.ts";

export interface RecordReaderDependencies extends Uses<"clock" | "problems"> {
  readonly chain: Pick<Chain, "finalizedHead" | "recordedIn">;
  readonly review: Pick<RecordReview, "throughBlock" | "onRecorded">;
}

/**
 * The pause between reads of the contract's events, in ms. It can be longer than for etcd mode's
 * index of recorded ids, because no vote waits for these reads.
 */
const PAUSE_MS = { current: 10_000, catchingUp: 1_000 } as const;

export const READER_JOB = "reading the contract's records";

/**
 * Reads the contract's final records for `RecordReview` and the outcome feed. It runs only on a
 * node without etcd mode's index of recorded ids, which would otherwise supply them.
 */
export class RecordReader implements Running {
  readonly #finality: FinalityMode;
  readonly #deps: RecordReaderDependencies;
  readonly #span = new BlockSpan();
  readonly #job: Job;
  #isCatchingUp = false;

  constructor(finality: FinalityMode, dependencies: RecordReaderDependencies) {
    this.#finality = finality;
    this.#deps = dependencies;
    const plan = {
      name: READER_JOB,
      everyMs: () => (this.#isCatchingUp ? PAUSE_MS.catchingUp : PAUSE_MS.current),
      work: (call: Options) => this.#readNext(call),
      advisory: true,
    };
    this.#job = new Job(plan, dependencies);
  }

  run(options: Options): Promise<void> {
    return this.#job.run(options);
  }

  /** Call when the contract has new records at this final block, so that they are read at once. */
  onConfirmed(block: bigint): void {
    const isKnown = block <= (this.#deps.review.throughBlock ?? block);
    if (!isKnown && !this.#isCatchingUp) this.#job.wake();
  }

  async #readNext(options: Options): Promise<void> {
    const { chain, review } = this.#deps;
    const head = await chain.finalizedHead(this.#finality, { ...options, agreed: true });
    if (head === null) return;
    const final = head.number;
    const fromBlock = (review.throughBlock ?? final) + 1n;
    const toBlock = min(final, fromBlock - 1n + BigInt(this.#span.blocks));
    const request = { fromBlock, toBlock, span: this.#span, isCatchingUp: toBlock < final };
    const read = fromBlock > final ? { keys: [] } : await readRecorded(chain, request, options);
    this.#isCatchingUp = read === null || toBlock < final;
    if (read !== null) review.onRecorded({ ...read, fromBlock, throughBlock: toBlock, final });
  }
}
