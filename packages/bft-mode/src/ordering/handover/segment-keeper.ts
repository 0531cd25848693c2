import type { Charter, Epoch, SignedCharter } from "@quorate/core";
import type { Logger } from "@quorate/core/ports";
import { restore } from "../../consensus/replica.ts";
import { emptyJournal, type Journal, type Replica } from "../../consensus/state.ts";
import type { LocalLog } from "../peers/local-log.ts";
import { readHalt, writeHalt } from "./halt.ts";
import { type Segment, segmentAfter } from "./segments.ts";

export interface SegmentKeeperDependencies {
  readonly logger: Logger;
  readonly store: Pick<LocalLog, "blocks" | "tally">;
  /** The charters that this node has found in the contract. */
  readonly verified: () => readonly SignedCharter[];
}

/**
 * Keeps a node's replica and journal in the current segment (the blocks between two log restarts).
 *
 *     signing → halted    the operator halts the node, or a charter ends the segment
 *     halted → signing    the operator resumes the node, or the node has the segment's last block
 */
export class SegmentKeeper {
  readonly #deps: SegmentKeeperDependencies;
  /**
   * The log segment (the blocks between two restarts) that the stored consensus journal belongs to.
   */
  #journalSegment: number;
  #haltedUnder: Epoch | null = null;

  constructor(dependencies: SegmentKeeperDependencies) {
    this.#deps = dependencies;
    this.#journalSegment = dependencies.store.blocks.notes<number>("segment", "")[0] ?? 1;
    this.refreshHalt();
  }

  get segment(): Segment {
    return segmentAfter(this.#deps.store.tally.head, this.#deps.verified());
  }

  /** The charter that the next block must adopt to restart the consensus log. */
  get opening(): Charter | undefined {
    const { charter, isOpening } = this.segment;
    return isOpening ? charter : undefined;
  }

  get isHaltedByOperator(): boolean {
    return this.#haltedUnder !== null;
  }

  get isHalted(): boolean {
    const { charter, end } = this.segment;
    return this.isHaltedByOperator || end !== null || charter.epoch !== this.#journalSegment;
  }

  /**
   * Reads the operator's request to halt or resume, and syncs it to disk before any peer is told.
   */
  refreshHalt(): void {
    const { store, logger } = this.#deps;
    const epoch = readHalt(store.blocks);
    if (epoch === this.#haltedUnder) return;
    store.blocks.sync();
    this.#haltedUnder = epoch;
    if (epoch === null) logger.info("the operator has resumed this node's log");
    else logger.warn("the operator has halted this node's log, so it signs no block");
  }

  /**
   * Returns a new replica if the next block belongs to another segment of the consensus log, or
   * else the given replica.
   */
  align(replica: Replica): Replica {
    const { head, charter: adopted } = this.#deps.store.tally;
    const { charter, isOpening } = this.segment;
    if (replica.log === charter.fingerprint) return replica;
    return restore({
      log: charter.fingerprint,
      committee: (isOpening ? charter : adopted).trustees.map(({ peerId }) => peerId),
      height: head.height + 1,
      parent: head.hash,
      self: replica.self,
      nonce: replica.nonce,
      journal: this.#enter(charter.epoch, head.height + 1),
    });
  }

  /**
   * Switches to a segment.
   * @returns the journal to use in it, or null if the node must rejoin
   */
  #enter(segment: Epoch, height: number): Journal | null {
    const { store, logger } = this.#deps;
    const { blocks } = store;
    // In a segment older than its journal, the node signs nothing and only fetches blocks, so an
    // empty journal is enough.
    if (segment < this.#journalSegment) return emptyJournal(height);
    const stored = blocks.loadJournal();
    if (segment === this.#journalSegment) return stored;
    // A journal from an earlier segment, or a halt from before this segment, proves that the node
    // has signed nothing in it. With neither, the disk may have been lost after the restart, so the
    // node must rejoin.
    const wasHaltedBefore = this.#haltedUnder !== null && this.#haltedUnder < segment;
    const journal = stored !== null || wasHaltedBefore ? emptyJournal(0) : null;
    // These writes become durable in order. After a crash between two of them, all are repeated.
    blocks.note("journal", "", journal);
    if (wasHaltedBefore) {
      writeHalt(blocks, null);
      this.#haltedUnder = null;
    }
    blocks.note("segment", "", segment);
    blocks.sync();
    this.#journalSegment = segment;
    logger.info("a charter restarts the log", { epoch: segment, height });
    return journal;
  }
}
