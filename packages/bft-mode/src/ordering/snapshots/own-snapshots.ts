import type { Logger } from "@quorate/core/ports";
import type { BlockLog, StoredState } from "../storage/log-storage.ts";
import { type HeldSnapshot, type Manifest, SNAPSHOT_LIMITS } from "../storage/snapshot-format.ts";
import { type SignatureDependencies, withOwnSignature } from "./signatures.ts";
import { isSnapshotDue, takeSnapshot } from "./take.ts";

export interface OwnSnapshotDependencies
  extends StoredState,
    Pick<SignatureDependencies, "self" | "first" | "signer"> {
  readonly logger: Logger;
  readonly blocks: BlockLog;
  /** Commits the state, after the blocks are durable. */
  readonly commit: () => void;
  readonly yieldTurn: () => Promise<void>;
}

/**
 * Maximum blocks that one call of `prune` removes, so that a long log from rules version 1 is
 * removed without stalling the node.
 */
const PRUNED_BLOCKS_MAX = 2_000;

/** The snapshots that this node holds: it takes and signs them, and prunes what they replace. */
export class OwnSnapshots {
  readonly #deps: OwnSnapshotDependencies;
  #held: HeldSnapshot[];

  constructor(dependencies: OwnSnapshotDependencies) {
    this.#deps = dependencies;
    this.#held = dependencies.state.snapshots.list();
  }

  /** The snapshots that this node holds, oldest first. */
  get held(): readonly HeldSnapshot[] {
    return this.#held;
  }

  get last(): Manifest | null {
    return this.#held.at(-1)?.manifest ?? null;
  }

  /** Whether a snapshot must be taken now. Check it after each block, and at start-up. */
  get isDue(): boolean {
    return isSnapshotDue(this.#deps.tally.head, this.last);
  }

  async take(): Promise<void> {
    const { tally, logger, yieldTurn } = this.#deps;
    const { height } = tally.head;
    if (this.last === null && height > 1)
      logger.info("rules version 2 is in force, and the log waits for its first snapshot", {
        height,
      });
    this.#add(await takeSnapshot(this.last, this.#deps, yieldTurn));
  }

  /** Stores a held snapshot again, with more signatures. */
  update(snapshot: HeldSnapshot): void {
    this.#held = this.#held.map((one) => (one.root === snapshot.root ? snapshot : one));
    this.#deps.state.snapshots.put(snapshot);
  }

  /** Makes an installed snapshot durable, and prunes the stored blocks, which all precede it. */
  adopt(snapshot: HeldSnapshot): void {
    this.#add(snapshot);
    this.#dropBefore(snapshot.manifest);
    this.#deps.blocks.prune(snapshot.manifest.height + 1);
  }

  /**
   * Prunes old snapshots and blocks. It needs a certified snapshot, because a peer that lacks the
   * pruned blocks would accept no other.
   */
  prune(certified: HeldSnapshot): void {
    const { blocks } = this.#deps;
    const oldestKept = this.#held[this.#held.indexOf(certified) + 1 - SNAPSHOT_LIMITS.kept];
    if (oldestKept === undefined) return;
    const oldestBlock = blocks.oldest() ?? Infinity;
    const { manifest } = oldestKept;
    if (oldestBlock >= manifest.height && oldestKept === this.#held[0]) return;
    this.#dropBefore(manifest);
    blocks.prune(Math.min(manifest.height, oldestBlock + PRUNED_BLOCKS_MAX));
  }

  #add(snapshot: HeldSnapshot): void {
    const signed = withOwnSignature(snapshot, this.#deps);
    this.#held.push(signed);
    this.#deps.state.snapshots.put(signed);
  }

  /**
   * Deletes older snapshots, and syncs the state to disk, because it cannot be rebuilt once the
   * blocks are pruned.
   */
  #dropBefore(oldestKept: Manifest): void {
    const { state, commit } = this.#deps;
    state.db.begin();
    state.snapshots.dropBefore(oldestKept);
    this.#held = this.#held.filter(({ manifest }) => manifest.height >= oldestKept.height);
    commit();
    state.sync();
  }
}
