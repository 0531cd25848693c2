import type { FramePart, TxId, Vote } from "@quorate/core";
import type { Outcome } from "./outcomes.ts";
import type { Table } from "./table.ts";

/** What an audit needs of a vote that it has verified. */
export type CountedVote = Pick<Vote, "nodeId" | "epoch" | "value" | "issuedAtMs">;

export interface AnchorEntry {
  readonly size: number;
  readonly root: string;
  readonly year: number;
  readonly entry: number;
}

/** Where an audit that has passed ended, and what it had counted by then. */
export interface AuditProgress {
  /** The audited checkpoint's text. */
  readonly checkpoint: string;
  /** The entries that restore the fold, as in `LedgerHead`. */
  readonly kept: readonly number[];
  readonly oldest: number;
  readonly entries: Readonly<Record<string, number>>;
  readonly anchors: readonly AnchorEntry[];
  readonly placedResults: number;
  /** On single entries. Remarks on the whole ledger are made anew by each audit. */
  readonly remarks: readonly (readonly [text: string, kind: string])[];
}

/** Everything in an audit that grows with the number of ids. An audit trusts its index. */
export interface AuditIndex {
  /** Null while the tables are empty. */
  readonly progress: AuditProgress | null;
  readonly outcomes: Table<TxId, Outcome>;
  /** Final results whose decision has not come yet. */
  readonly undecided: Table<TxId, true>;
  /** The median time of its votes, for each result that is not final. One trustee's clock can't move it far. */
  readonly decidedMs: Table<TxId, number>;
  /** Of ids without a result. The fold forgets, and the writer can make it. */
  readonly votes: Table<TxId, readonly CountedVote[]>;
  /** Votes whose charter has not come yet, by their entry. */
  readonly early: Table<string, FramePart>;
  /** Only during a comparison with the chain: ids by their key in the contract. */
  readonly keys: Table<string, TxId>;
  /** Likewise: ids that the contract has, and whether the ledger names their transaction. */
  readonly delivered: Table<TxId, boolean>;
}

/** For short ledgers: it takes about 300 bytes an id. */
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
