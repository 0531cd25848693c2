import type { Charter } from "../charter/charter.ts";
import type { Bytes32, NodeId, TxId, Value } from "../ids.ts";
import type { Signature } from "../signature.ts";
import type { SignedVote } from "../vote/vote.ts";
import type { Hex } from "./chain.ts";
import type { AbortOptions } from "./lifecycle.ts";

/** Read access to a ledger's files, local or remote. Readers must verify every file. */
export interface LedgerFiles {
  /** Names the source in messages. It contains no secret. */
  readonly name: string;
  /** @param path such as `checkpoint` or `2027/tile/0/000.p/5`. @returns null when there is no such file */
  read(path: string, options?: AbortOptions): Promise<Uint8Array | null>;
}

/**
 * A position in commit order: a store revision, and the index of a candidate ledger entry within
 * that revision.
 */
export interface LedgerPosition {
  readonly revision: number;
  readonly step: number;
}

/** The current head of one copy of the ledger. */
export interface LedgerHead {
  /** The year of the newest shard. The ledger is split into one Merkle tree (shard) per year. */
  readonly year: number;
  readonly size: number;
  /** The Merkle root of the newest shard, in base64. */
  readonly root: string;
  /** Indexes of the entries that stay relevant for the whole shard, such as charters and bans. */
  readonly kept: readonly number[];
  /**
   * The index from which a restart replays all entries. Of the earlier entries, it replays only
   * those in `kept`.
   */
  readonly oldest: number;
  /** The commit position of the first candidate entry that the ledger has not processed yet. */
  readonly next: LedgerPosition;
}

/** New entries to append to one shard (one year) of the ledger. */
export interface LedgerAppend {
  readonly expected: LedgerHead | null;
  readonly head: LedgerHead;
  /** The Merkle tree's files (tiles) to write, keyed by their paths within the shard. */
  readonly tiles: ReadonlyMap<string, Uint8Array>;
  /** Text files, keyed by path. Each replaces any file at that path. */
  readonly documents: ReadonlyMap<string, string>;
  /** The results that these entries decide. `finalized` lists the ids that they mark as final. */
  readonly decided: readonly { readonly txId: TxId; readonly value: Value }[];
  readonly finalized: readonly TxId[];
}

/**
 * A process's own copy of the ledger. A write is durable once its call has resolved, except in BFT
 * mode, where the ledger can be rebuilt from the blocks.
 */
export interface LedgerStore extends LedgerFiles {
  /** The ledger's current head. Null while the ledger is empty. */
  head(options?: AbortOptions): Promise<LedgerHead | null>;
  /**
   * Appends entries. Idempotent, and a crash leaves either the old head or the new one.
   * @returns "stale" if the stored head is neither, because another process has written. Nothing is
   * changed in that case
   */
  append(append: LedgerAppend, options?: AbortOptions): Promise<"appended" | "stale">;
  /**
   * Replaces one of the ledger's text files, such as a checkpoint. Merkle tiles are written by
   * `append`.
   */
  put(path: string, text: string, options?: AbortOptions): Promise<void>;
}

/** A trustee's copy of the ledger, which can be rolled back. */
export interface RewindableLedgerStore extends LedgerStore {
  /**
   * Rolls back to an earlier head, or to an empty ledger if `head` is null. Later entries are
   * discarded. Idempotent.
   */
  rewind(head: LedgerHead | null, options?: AbortOptions): Promise<void>;
}

/** A decided result that the ledger has not yet marked as final. */
export interface DueResult {
  readonly txId: TxId;
  readonly value: Value;
  /** The hash of the chain transaction that delivered the result, if the submitter knows it. */
  readonly submission: Bytes32 | null;
}

/**
 * The submitter's copy of the ledger. It shares a database with the history, so `AuditLog.append`
 * can append to both atomically.
 */
export interface LedgerDatabase extends LedgerStore {
  /**
   * Results to check for finality: first those that the history shows as settled, then those that
   * have waited for an hour. Only the contract can confirm that a result is final.
   */
  due(limit: number, options?: AbortOptions): Promise<readonly DueResult[]>;
}

/**
 * Lets the ledger's writer ask trustees to cosign a checkpoint. Each text replaces the previous
 * one, and is delivered as a "ledger" change by `TallyFeed.watch`. The store does not interpret the
 * texts. Every call is idempotent.
 */
export interface CheckpointExchange {
  /**
   * Publishes the request to cosign a checkpoint. Only the submitter's etcd user has permission.
   */
  request(text: string, options?: AbortOptions): Promise<void>;
  readRequest(options?: AbortOptions): Promise<string | null>;
  reply(nodeId: NodeId, text: string, options?: AbortOptions): Promise<void>;
}

export interface PastVotes {
  /** Whether etcd has compacted this revision. The check costs one small read. */
  isCompacted(revision: number, options?: AbortOptions): Promise<boolean>;
  /**
   * An id's votes at a revision, or its current votes if that revision has been compacted. The
   * votes are not verified.
   */
  votesAt(txId: TxId, revision: number, options?: AbortOptions): Promise<readonly SignedVote[]>;
}

/** A checkpoint as the contract holds it. */
export interface Anchor {
  /** The total number of entries in all shards. */
  readonly size: number;
  /** The Merkle root of the shard that holds the last entry. */
  readonly root: Bytes32;
}

/**
 * Reads the ledger checkpoints (anchors) that are stored in the contract. Calls may reject with a
 * ChainError.
 */
export interface AnchorReader {
  /**
   * The last ledger checkpoint in the contract, as of the newest block. Its size is 0 if there is
   * none yet.
   */
  anchored(options?: AbortOptions): Promise<Anchor>;
}

/**
 * Stores a signed ledger checkpoint in the contract, and resolves with the block number. The
 * contract rejects a duplicate.
 */
export type SendAnchor = (
  anchor: Anchor & { readonly charter: Charter; readonly signatures: readonly Signature[] },
  options?: AbortOptions,
) => Promise<bigint>;

/** An event of the contract, with its place on the chain. */
export type ContractEvent = { readonly block: bigint; readonly txHash: Hex } & (
  | { readonly kind: "recorded" | "duplicate"; readonly key: Hex; readonly value: Value }
  | { readonly kind: "advanced"; readonly epoch: number; readonly fingerprint: Hex }
  | { readonly kind: "anchored"; readonly size: number; readonly root: Hex }
);

/** The chain reads that an audit of the ledger needs. */
export interface ContractEvents {
  /** The chain's id, and the number and the time of its newest block. */
  look(options?: AbortOptions): Promise<{ chainId: number; block: bigint; timeMs: number }>;
  /** All events of a contract up to a block, in the chain's order. */
  read(contract: string, toBlock: bigint, options?: AbortOptions): AsyncIterable<ContractEvent>;
  /** When a record was made, and whose signatures its transaction carries. */
  originOf(
    contract: string,
    record: { readonly block: bigint; readonly txHash: Hex; readonly key: Hex },
    options?: AbortOptions,
  ): Promise<{
    readonly timeMs: number;
    /** The signers' addresses. Empty if the call can't be found in the transaction's input. */
    readonly signers: readonly string[];
  }>;
}
