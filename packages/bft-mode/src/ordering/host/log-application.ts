import { LogPace, type PeerId } from "@quorate/core";
import type { BlockTrace, BlockTracing, Change, Clock, Logger } from "@quorate/core/ports";
import type { Block } from "../../consensus/messages.ts";
import type { Event } from "../../consensus/replica.ts";
import type { Replica } from "../../consensus/state.ts";
import type { Segment } from "../handover/segments.ts";
import { applyBlock } from "../replicated/apply-block.ts";
import type { Executed } from "../replicated/block-execution.ts";
import { commitState } from "./commit-state.ts";
import type { Application } from "./driver.ts";
import { EmptyBlocks } from "./empty-blocks.ts";
import type { LogParts } from "./parts.ts";

export interface LogApplicationDependencies {
  readonly self: PeerId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly blockTracing?: BlockTracing | undefined;
}

/**
 * Maximum delay between executing a block and committing the state, in ms. After a crash, the
 * blocks since the last commit are executed again.
 */
const COMMIT_MS = 1_000;

const isClaim = ({ writes, before }: Executed["commits"][number]): boolean =>
  writes.status === "SUBMITTED" && before !== "SUBMITTED";

/**
 * Implements `Application` for the consensus driver, and notifies the other components of each
 * final block's changes.
 */
export class LogApplication implements Application {
  readonly #parts: LogParts;
  readonly #deps: LogApplicationDependencies;
  readonly #emptyBlocks: EmptyBlocks;
  readonly #logPace = new LogPace();
  #commitDueMs = Infinity;
  /**
   * When this node last proposed a block, on the monotonic clock. Recorded only if tracing is
   * enabled.
   */
  #proposedAtMs: number | undefined;

  constructor(parts: LogParts, dependencies: LogApplicationDependencies) {
    this.#parts = parts;
    this.#deps = dependencies;
    this.#emptyBlocks = new EmptyBlocks(dependencies.clock);
  }

  /** When the state must next be committed, on the monotonic clock. */
  get commitDueMs(): number {
    return this.#commitDueMs;
  }

  align(replica: Replica): Replica {
    const { handover, gate } = this.#parts;
    const aligned = handover.segments.align(replica);
    if (aligned === replica) return replica;
    gate.onStanding(replica, aligned);
    handover.review();
    return aligned;
  }

  segment(): Segment {
    return this.#parts.handover.segments.segment;
  }

  isHalted(): boolean {
    const { handover, gate, driver } = this.#parts;
    return handover.segments.isHalted || gate.holdsBlocks(driver.replica);
  }

  hasWork(): boolean {
    return this.#parts.gate.awaitsBlocks || this.#parts.mempool.hasWork();
  }

  isUrgent(): boolean {
    return this.#parts.mempool.isUrgent();
  }

  pacedUntilMs(): number {
    const { mempool, pace } = this.#parts;
    return mempool.needsEachProposer ? -Infinity : pace.dueMs;
  }

  dueAfter(nowMs: number): number {
    const { mempool, gate } = this.#parts;
    return Math.min(mempool.dueAfter(nowMs), gate.opensAtMs > nowMs ? gate.opensAtMs : Infinity);
  }

  propose(): string {
    if (this.#deps.blockTracing) this.#proposedAtMs = this.#deps.clock.monotonicMs();
    return this.#parts.mempool.payload();
  }

  proposePlain(): string {
    const { clock, logger } = this.#deps;
    if (this.#logPace.isDue("invalid", clock.monotonicMs()))
      logger.error(
        "this node's own block is invalid, so it proposes only votes: report this as a bug",
      );
    return this.#parts.mempool.plainPayload();
  }

  isValid(block: Block): boolean {
    const { store, handover, divergence } = this.#parts;
    const isValid = store.tally.isValid(block, this.#deps.clock.nowMs(), handover.segments.opening);
    if (!isValid) divergence.onInvalidProposal(block);
    return isValid;
  }

  execute(block: Block): void {
    const { self, clock } = this.#deps;
    const { store, ledger, gate, mempool, poll } = this.#parts;
    const trace = this.#traceOf(block);
    const state = { state: store.state, tally: store.tally, ledger };
    const executed = applyBlock(block, state, trace?.onVotes);
    trace?.executed({
      claimed: executed.commits.filter(isClaim).map(({ writes }) => writes.txId),
      confirmed: executed.confirmed.map(({ txId }) => txId),
    });
    const { changes, written } = executed;
    // A block with only refusal receipts counts as empty, because a Byzantine trustee can sign any
    // number of them.
    if (written.length === 0 && changes.every(({ kind }) => kind === "receipts"))
      this.#emptyBlocks.count();
    this.#parts.pace.countBlock();
    mempool.onExecuted(executed, block.proposer === self);
    poll.wake();
    this.publish(changes);
    gate.onExecuted();
    this.#commitDueMs = Math.min(this.#commitDueMs, clock.monotonicMs() + COMMIT_MS);
    if (ledger.isFull) this.commit();
  }

  #traceOf({ proposer, height }: Block): BlockTrace | undefined {
    if (proposer !== this.#deps.self || this.#proposedAtMs === undefined) return undefined;
    return this.#deps.blockTracing?.begin(height, this.#proposedAtMs);
  }

  afterBlock(): Promise<void> {
    return this.#parts.snapshots.takeIfDue();
  }

  isIdling(): boolean {
    return this.#emptyBlocks.areTooMany;
  }

  onPruned(): void {
    this.#parts.snapshots.onPruned();
  }

  onStanding(before: Replica, after: Replica): void {
    const { logger } = this.#deps;
    const { standing, height } = after;
    this.#parts.gate.onStanding(before, after);
    if (standing !== "rejoining") return logger.info("this node signs blocks", { height });
    logger.warn(
      "the log's journal is missing or out of date, so this node rejoins before it signs",
    );
    if (before.journal !== null)
      this.#parts.node.staleMark.set(
        `this key has signed more of the log than its journal shows, which ends at block ${before.journal.height}`,
      );
    this.#parts.node.noteGaps();
  }

  /** Notifies the other components of the changes that a block or a snapshot has made. */
  publish(changes: readonly Change[]): void {
    const { store, deliverer, handover, network } = this.#parts;
    deliverer.onChanges(changes);
    store.publish(changes);
    // Update the list of non-signing followers ("guests") before refreshing the network, so that a
    // trustee that leaves the committee keeps its connections.
    if (changes.some(({ kind }) => kind === "config")) handover.review();
    if (changes.some(({ kind }) => kind === "ban" || kind === "config")) network.refresh(store);
  }

  /**
   * Handles the state's jump from `height` to an installed snapshot.
   * @returns the `skipped` event for consensus
   */
  skipFrom(height: number): Event {
    const { store, node, mempool, poll, gate } = this.#parts;
    const { head, committee } = store.tally;
    // The blocks that the snapshot skipped may hold votes that this node cast and has forgotten. It
    // must not contradict them, or it would be banned.
    node.noteGaps();
    store.noteSkippedBlocks();
    mempool.onSnapshot();
    // The node's view may already have handled the snapshot's changes. One more revision makes it
    // resolve the waiting votes that the snapshot holds.
    store.publish([]);
    poll.wake();
    gate.onExecuted();
    const lastOwn = head.said.get(this.#deps.self)?.height ?? 0;
    const proposedAt = lastOwn > height ? lastOwn : 0;
    return { kind: "skipped", height: head.height + 1, parent: head.hash, committee, proposedAt };
  }

  commit(): void {
    const { store, ledger, deliverer, snapshots } = this.#parts;
    // Do not commit while a snapshot is being installed, because the state may then have the
    // snapshot's head without its transactions.
    if (snapshots.isInstalling) return;
    this.#commitDueMs = Infinity;
    commitState(store, ledger, deliverer);
  }
}
