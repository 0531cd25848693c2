import type { Bytes32, Charter, NodeId, Signature, SignedVote, TxId, Value } from "@quorate/core";
import type { Hex } from "./chain.ts";
import type { AbortOptions } from "./lifecycle.ts";

/** A ledger's files, wherever they lie. Readers verify all of them. */
export interface LedgerFiles {
  /** For messages. It holds no secret. */
  readonly name: string;
  /** @param path such as `checkpoint` or `2027/tile/0/000.p/5`. @returns null when there is no such file */
  read(path: string, options?: AbortOptions): Promise<Uint8Array | null>;
}

/** A place in the order of commits: a revision, and the number of a claim within it. */
export interface LedgerPosition {
  readonly revision: number;
  readonly step: number;
}

/** How far a copy of the ledger has come. */
export interface LedgerHead {
  /** Of the newest shard. */
  readonly year: number;
  readonly size: number;
  /** In base64. */
  readonly root: string;
  /** The entries that count for the whole shard, such as charters and bans. */
  readonly kept: readonly number[];
  /** The first entry that a restart replays, besides `kept`. */
  readonly oldest: number;
  /** The first claim that is not judged yet. */
  readonly next: LedgerPosition;
}

/** New entries of one shard. */
export interface LedgerAppend {
  readonly expected: LedgerHead | null;
  readonly head: LedgerHead;
  /** By their paths within the shard. */
  readonly tiles: ReadonlyMap<string, Uint8Array>;
  /** Texts that replace those of the same path. */
  readonly documents: ReadonlyMap<string, string>;
  /** Results that these entries decide, and ids that they call final. */
  readonly decided: readonly { readonly txId: TxId; readonly value: Value }[];
  readonly finalized: readonly TxId[];
}

/** A process's own copy. What a call has resolved survives a crash. */
export interface LedgerStore extends LedgerFiles {
  /** Null while it is empty. */
  head(options?: AbortOptions): Promise<LedgerHead | null>;
  /**
   * Idempotent. A crash leaves the old head or the new one.
   * @returns "stale" when the head is neither of the two: another process writes, and nothing was changed
   */
  append(append: LedgerAppend, options?: AbortOptions): Promise<"appended" | "stale">;
  /** Replaces a text that is no tile. */
  put(path: string, text: string, options?: AbortOptions): Promise<void>;
}

/** A trustee's copy. */
export interface RewindableLedgerStore extends LedgerStore {
  /** Goes back to a head that it had before, or to none. Later entries are forgotten. Idempotent. */
  rewind(head: LedgerHead | null, options?: AbortOptions): Promise<void>;
}

/** A decided result that the ledger does not call final yet. */
export interface DueResult {
  readonly txId: TxId;
  readonly value: Value;
  /** The chain transaction that delivered it, if the submitter knows one. */
  readonly submission: Bytes32 | null;
}

/** The writer's copy. It lies beside history, so `AuditLog.append` can append to both at once. */
export interface LedgerDatabase extends LedgerStore {
  /** Those that history calls settled, then those that have waited for an hour. Only the contract tells what is final. */
  due(limit: number, options?: AbortOptions): Promise<readonly DueResult[]>;
}

/**
 * How the writer asks trustees to cosign. Each text replaces the one before, and comes with the
 * change sets of `TallyFeed.watch` ("ledger"). The store reads none of them. Every call is idempotent.
 */
export interface CheckpointExchange {
  /** Only the submitter's user may. */
  request(text: string, options?: AbortOptions): Promise<void>;
  readRequest(options?: AbortOptions): Promise<string | null>;
  reply(nodeId: NodeId, text: string, options?: AbortOptions): Promise<void>;
}

export interface PastVotes {
  /** Whether a revision is compacted away. It costs one small read. */
  isCompacted(revision: number, options?: AbortOptions): Promise<boolean>;
  /** An id's votes as they stood at a revision, or as they stand if that is compacted away. They are not verified. */
  votesAt(txId: TxId, revision: number, options?: AbortOptions): Promise<readonly SignedVote[]>;
}

/** A checkpoint as the contract holds it. */
export interface Anchor {
  /** Entries of all shards together. */
  readonly size: number;
  /** Of the shard that holds the last of them. */
  readonly root: Bytes32;
}

/** The contract's anchors. Calls may reject with a ChainError. */
export interface AnchorReader {
  /** The last one, at the newest block. Its size is 0 while there is none. */
  anchored(options?: AbortOptions): Promise<Anchor>;
}

/** Pays for an anchor, and resolves with the number of its block. The contract refuses a repetition. */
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

/** What an auditor reads of a chain. */
export interface ContractEvents {
  /** The chain's id, and the number and the time of its newest block. */
  look(options?: AbortOptions): Promise<{ chainId: number; block: bigint; timeMs: number }>;
  /** All events of a contract up to a block, in the chain's order. */
  read(contract: string, toBlock: bigint, options?: AbortOptions): AsyncIterable<ContractEvent>;
  /** When a record was made, and whose signatures its transaction carries. */
  originOf?(
    contract: string,
    record: { readonly block: bigint; readonly txHash: Hex; readonly key: Hex },
    options?: AbortOptions,
  ): Promise<{
    readonly timeMs: number;
    /** Addresses. Empty if the call can't be found in the transaction's input. */
    readonly signers: readonly string[];
  }>;
}
