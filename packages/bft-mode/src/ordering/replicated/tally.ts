import { assert, type Charter, type ResultItem } from "@quorate/core";
import type { Block } from "../../consensus/messages.ts";
import { BlockExecution, type Executed, type OnVotes } from "./block-execution.ts";
import { fitsState, type Opened, openBlock } from "./block-validity.ts";
import { stateHashIn } from "./state-hash.ts";
import type { StateTables } from "./state-tables.ts";
import { type TallyDependencies, TallyState } from "./tally-state.ts";

/**
 * Maximum difference between a new block's time and this trustee's wall clock, in ms. The trustee
 * signs no PREPARE beyond it.
 */
const TIME_SKEW_MS_MAX = 86_400_000;

/**
 * The tally as a state machine over final blocks. All trustees must reach the same state, so nothing
 * in this folder may read a clock, or anything that only this node knows.
 */
export class ReplicatedTally extends TallyState {
  readonly #store: StateTables;
  readonly #deps: TallyDependencies;
  readonly #opened = new WeakMap<Block, Opened | null>();
  /**
   * The results that the last block confirmed. They are evicted from the cache when the next block
   * is executed.
   */
  #confirmed: readonly ResultItem[] = [];

  constructor(first: Charter, store: StateTables, dependencies: TallyDependencies) {
    super(first, store, dependencies);
    this.#store = store;
    this.#deps = dependencies;
  }

  /**
   * Whether this trustee may sign a PREPARE for the block. Final blocks are executed without this
   * check.
   * @param opening the charter that restarts the log with this block, if the contract holds one
   */
  isValid(block: Block, nowMs: number, opening?: Charter): boolean {
    const opened = this.#open(block);
    if (opened === null || Math.abs(opened.timeMs - nowMs) > TIME_SKEW_MS_MAX) return false;
    return fitsState(block, opened, this, opening);
  }

  /** The state hash that the block names, even if the block is invalid in this node's state. */
  stateHashNamedBy(block: Block): string | undefined {
    return this.#opened.get(block)?.state ?? stateHashIn(block);
  }

  /** Executes the next final block. The caller commits the store. */
  execute(block: Block, onVotes?: OnVotes): Executed {
    const opened = this.#open(block);
    assert(block.height === this.head.height + 1, "blocks are executed in order");
    assert(opened !== null, "honest trustees have verified a final block");
    for (const { txId } of this.#confirmed) this.forget(txId);
    const execution = new BlockExecution(opened, this, this.#store, this.#deps.verify);
    const executed = execution.execute(block, onVotes);
    this.#confirmed = executed.confirmed;
    return executed;
  }

  #open(block: Block): Opened | null {
    if (!this.#opened.has(block)) this.#opened.set(block, openBlock(block, this, this.#deps));
    return this.#opened.get(block) ?? null;
  }
}
