import type { Certified } from "../../consensus/messages.ts";
import type { Journal } from "../../consensus/state.ts";
import type { ReplicatedState } from "../replicated/apply-block.ts";
import type { StateStore } from "./state-store.ts";

/**
 * Stores final blocks, the consensus journal, and notes (small keyed records). Writes become
 * durable in order: a crash loses only the newest ones since the last `persist` or `sync`.
 */
export interface BlockLog {
  /**
   * Loads the consensus journal. Null if it is lost. A trustee that has never signed has an empty
   * journal.
   */
  loadJournal(): Journal | null;
  /** Resolves when the journal and all earlier writes are durable. */
  persist(journal: Journal | null): Promise<void>;
  /** Makes all writes durable. */
  sync(): void;
  append(final: Certified): void;
  /**
   * The final blocks from a height on, each as JSON, limited to what fits in one reply to a peer.
   */
  from(height: number): string[];
  /** The height of the first stored block. Null if there is none. */
  oldest(): number | null;
  /** Removes the blocks below a height. */
  prune(height: number): void;
  /** Stores a value under the key (`kind`, `source`), replacing any earlier value. */
  note(kind: string, source: string, value: unknown): void;
  /**
   * Reads the stored values of one kind.
   * @param source defaults to "%", which matches all sources
   */
  notes<T>(kind: string, source?: string): T[];
  close(): void;
}

/** The replicated state with the full `StateStore`, which also holds the snapshots. */
export interface StoredState extends ReplicatedState {
  readonly state: StateStore;
}

/** All that a node keeps of the consensus log. */
export interface LogStorage {
  readonly blocks: BlockLog;
  readonly state: StateStore;
}
