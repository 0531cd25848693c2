import type { FramePart, TxId, Vote } from "@quorate/core";
import type { Outcome } from "./outcomes.ts";
import type { Table } from "./table.ts";

/** The fields that an audit keeps of a verified vote. */
export type CountedVote = Pick<Vote, "nodeId" | "epoch" | "value" | "issuedAtMs">;

export interface AnchorEntry {
  readonly size: number;
  readonly root: string;
  readonly year: number;
  readonly entry: number;
}

/** The position and totals of a passed audit, from which the next audit resumes. */
export interface AuditProgress {
  /** The audited checkpoint's text. */
  readonly checkpoint: string;
  /**
   * Indexes of the old entries, such as charters and bans, that are needed to restore the replay
   * state (see `LedgerHead`).
   */
  readonly kept: readonly number[];
  readonly oldest: number;
  readonly entries: Readonly<Record<string, number>>;
  readonly anchors: readonly AnchorEntry[];
  readonly placedResults: number;
  /** Remarks about single entries. Each audit regenerates the remarks about the whole ledger. */
  readonly remarks: readonly (readonly [text: string, kind: string])[];
}

/**
 * The tables of an audit that grow with the number of ids. Their content is trusted, and is not
 * verified again when an audit resumes.
 */
export interface AuditIndex {
  /** Where the last successful audit ended. Null while the tables are empty. */
  readonly progress: AuditProgress | null;
  readonly outcomes: Table<TxId, Outcome>;
  /** Ids whose `final` entry has been replayed before their decision. */
  readonly undecided: Table<TxId, true>;
  /**
   * The median vote time of each result that is not final yet. With the median, one trustee's clock
   * can't move the time far.
   */
  readonly decidedMs: Table<TxId, number>;
  /**
   * The votes on ids that have no result yet. The audit keeps its own copy, because `Fold` forgets
   * old votes, and a dishonest ledger writer could force it to.
   */
  readonly votes: Table<TxId, readonly CountedVote[]>;
  /** Votes whose charter has not been replayed yet, keyed by `YEAR/ENTRY`. */
  readonly early: Table<string, FramePart>;
  /**
   * Maps each record key in the contract to its id. Used only during the comparison with the chain.
   */
  readonly keys: Table<string, TxId>;
  /**
   * Ids that the contract has recorded, and whether the ledger lists each as final with the right
   * chain transaction. Decided ids that are not final yet are left out. Used only during the
   * comparison with the chain.
   */
  readonly delivered: Table<TxId, boolean>;
}

/** An in-memory index. It takes about 300 bytes per id, so it suits only short ledgers. */
export function createMemoryAuditIndex(): AuditIndex {
  return {
    progress: null,
    outcomes: new Map(),
    undecided: new Map(),
    decidedMs: new Map(),
    votes: new Map(),
    early: new Map(),
    keys: new Map(),
    delivered: new Map(),
  };
}
