import type { Certified, Journal } from "@quorate/consensus";
import type { ReplicatedState } from "../replicated/apply-block.ts";
import type { StateStore } from "./state-store.ts";

/**
 * Final blocks, the journal, and what peers have told. Writes become durable in the order in which
 * they were made: a crash loses only the newest ones since the last `persist` or `sync`.
 */
export interface BlockLog {
  /** Null if the journal is lost. A trustee that has never signed has an empty one. */
  loadJournal(): Journal | null;
  /** Resolves when the journal and all earlier writes are durable. */
  persist(journal: Journal | null): Promise<void>;
  /** Makes all writes durable. */
  sync(): void;
  append(final: Certified): void;
  /** Final blocks from a height on, each as JSON: as many as one answer holds. */
  from(height: number): string[];
  /** The height of the first stored block. Null if there is none. */
  oldest(): number | null;
  /** Removes the blocks below a height. */
  prune(height: number): void;
  /** Replaces what a source has said of this kind. */
  note(kind: string, source: string, value: unknown): void;
  /** @param source "%", the default, stands for all */
  notes<T>(kind: string, source?: string): T[];
  close(): void;
}

/** The replicated state with its whole store, which also holds the snapshots. */
export interface StoredState extends ReplicatedState {
  readonly state: StateStore;
}

/** All that a node keeps of the log. */
export interface LogStorage {
  readonly blocks: BlockLog;
  readonly state: StateStore;
}
