import { LogPace } from "@quorate/core";
import type { Clock, Logger } from "@quorate/core/ports";
import type { Block } from "../../consensus/messages.ts";
import type { LocalLog } from "../peers/local-log.ts";
import { DivergedError } from "../replicated/apply-block.ts";
import { stateHashIn } from "../replicated/state-hash.ts";

export interface DivergenceDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly directory: string;
  readonly store: Pick<LocalLog, "state" | "tally">;
}

/**
 * Tracks whether this node's state differs from a quorum's. Only replacing the state clears the
 * condition.
 */
export class Divergence {
  readonly #deps: DivergenceDependencies;
  readonly #logPace = new LogPace();
  #height: number | null;

  constructor(dependencies: DivergenceDependencies) {
    this.#deps = dependencies;
    this.#height = dependencies.store.state.divergedAt();
    if (this.isFound) this.#report(undefined);
  }

  get isFound(): boolean {
    return this.#height !== null;
  }

  get problem(): string | null {
    if (!this.isFound) return null;
    return `its state has diverged from the other trustees' at block ${this.#height}, so it signs nothing: ${this.#remedy}`;
  }

  /**
   * Runs the work, and records a `DivergedError` that it throws. Does nothing once the node has
   * diverged. The caller commits the state.
   */
  async guard(work: () => Promise<void>): Promise<void> {
    if (this.isFound) return;
    try {
      await work();
    } catch (error) {
      if (!(error instanceof DivergedError)) throw error;
      this.#height = error.height;
      this.#deps.store.state.putDivergedAt(error.height);
      this.#report(error.message);
    }
  }

  /**
   * Warns if an invalid proposal names a different state hash. One proposer does not prove
   * divergence, but if too few nodes agree to finalize a block, this is the only symptom.
   */
  onInvalidProposal(block: Block): void {
    const { store, logger, clock } = this.#deps;
    const own = store.tally.head.stateHash;
    const proposed = stateHashIn(block);
    if (proposed === own || !this.#logPace.isDue(block.proposer, clock.monotonicMs())) return;
    logger.warn(
      "a proposed block has a different state hash: its proposer or this node may have diverged",
      {
        nodeId: store.tally.nameOf(block.proposer),
        height: block.height,
      },
    );
  }

  get #remedy(): string {
    return `stop it, move ${this.#deps.directory} aside, keep the journals, and start it again`;
  }

  #report(cause: string | undefined): void {
    this.#deps.logger.error("this node's state has diverged, so it signs nothing any more", {
      height: this.#height,
      cause,
      remedy: this.#remedy,
    });
  }
}
