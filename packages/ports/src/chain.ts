import type {
  Bytes32,
  Charter,
  Epoch,
  EvmAddress,
  FeeOffer,
  ResultCertificate,
  SignedCharter,
  SigningDomain,
  TxId,
  Value,
} from "@quorate/core";
import type { AbortOptions, Lifecycle } from "./lifecycle.ts";

/** 0x-prefixed lower-case hexadecimal. */
export type Hex = `0x${string}`;

export interface BlockRef {
  readonly number: bigint;
  readonly hash: Hex;
  readonly timestampSeconds: bigint;
  readonly baseFeePerGasWei: bigint;
}

/** How deep a block must be before its content counts as final. */
export type FinalityMode =
  | { readonly kind: "finalized" }
  | { readonly kind: "safe" }
  | { readonly kind: "confirmations"; readonly blocks: number };

export type Fees = FeeOffer;

/** All that the contract needs to record a batch: anybody may send it. */
export interface Delivery {
  readonly certificate: ResultCertificate;
  /** The one whose trustees have signed. */
  readonly charter: Charter;
}

/** The charter that the contract goes by. */
export interface CharterInForce {
  readonly epoch: Epoch;
  readonly fingerprint: Bytes32;
  /** Since when, by block time, in seconds since the Unix epoch. The one before counts for a day more. */
  readonly sinceSeconds: number;
}

/** What the contract says about a key, for ever. */
export interface ChainRecord {
  readonly value: Value;
  /** `block.number` inside the contract. On a chain above another one (Arbitrum) that is the other's: compare it with no height. */
  readonly blockNumber: bigint;
}

/** What one endpoint says of itself and of an account, asked at one moment. */
export interface EndpointReport {
  /** Host and port; safe to show. */
  readonly endpoint: string;
  /** Why it can't be used; null when it can. The rest is null where it did not answer. */
  readonly problem: string | null;
  readonly latencyMs: number | null;
  readonly head: BlockRef | null;
  /** The block that counts as final by the mode asked for. */
  readonly finalized: BlockRef | null;
  /** The account's next nonce at the head, and with what waits in this endpoint's pool. */
  readonly countLatest: bigint | null;
  readonly countPending: bigint | null;
  readonly balanceWei: bigint | null;
}

export interface ReadOptions extends AbortOptions {
  /**
   * Take an answer only from two endpoints that say the same, where two or more are configured; with one it is that one's
   * word. Rejects with ChainError RPC_DISAGREE when no two agree, or fewer than two answer. For reads that decide for good.
   */
  readonly agreed?: boolean;
}

/** One event of the contract inside a receipt. */
export type RecordEvent =
  | { readonly kind: "recorded"; readonly key: Hex; readonly value: Value }
  | {
      readonly kind: "duplicate";
      readonly key: Hex;
      /** The value that stands. */
      readonly value: Value;
      /** Whether the refused value was the same. */
      readonly same: boolean;
    };

/** What the contract recorded in a span of blocks. */
export interface RecordedKeys {
  readonly keys: readonly {
    readonly key: Hex;
    readonly value: Value;
    /** Where the event stands. */
    readonly block?: bigint;
    readonly txHash?: Hex;
  }[];
  /** The contract was deployed in this span, so no earlier block has a record. */
  readonly hasDeployment: boolean;
}

export interface ChainReceipt {
  readonly hash: Hex;
  readonly status: "success" | "reverted";
  readonly blockNumber: bigint;
  readonly blockHash: Hex;
  readonly gasUsed: bigint;
  readonly events: readonly RecordEvent[];
}

/** An EIP-1559 transaction before it is signed. */
export interface UnsignedTransaction {
  readonly chainId: number;
  readonly nonce: bigint;
  readonly to: EvmAddress;
  readonly data: Hex;
  readonly valueWei: bigint;
  readonly gasLimit: bigint;
  readonly fees: Fees;
}

export interface SignedTransaction {
  readonly hash: Hex;
  readonly raw: Uint8Array;
}

/** What the signature on a transaction covers, as far as it says what may be paid for which nonce. */
export interface SignedTerms
  extends Pick<UnsignedTransaction, "chainId" | "nonce" | "gasLimit" | "fees"> {}

/** Signs for one EVM account. Deterministic for the same input; the key never leaves it. */
export interface ChainSigner {
  readonly address: EvmAddress;
  /**
   * "local" signs in memory, and may be called inside a database transaction; "remote" asks another process, which may be
   * slow or away: the nonce is reserved and committed before it is asked. Rejects with SignerError.
   */
  readonly kind: "local" | "remote";
  sign(transaction: UnsignedTransaction, options?: AbortOptions): Promise<SignedTransaction>;
  /** Reads a transaction that this account has signed; null for any other bytes. Pure. */
  termsOf(raw: Uint8Array): Promise<SignedTerms | null>;
}

/**
 * What an RPC endpoint said to a raw transaction. Advisory only: it schedules
 * work and never decides state (receipts, counts and contract reads do).
 */
export interface SendOutcome {
  readonly kind: (typeof SEND_OUTCOMES)[number];
  /** The endpoint's own words, for the log; at most 300 characters. */
  readonly detail: string;
}

/** Most telling first: of several endpoints' outcomes, the first in this order counts. */
export const SEND_OUTCOMES = [
  "accepted",
  "already-known",
  "nonce-too-low",
  /** A replacement must outbid what the pool holds. */
  "underpriced",
  /** The tip alone is below what this endpoint takes; `suggestFees` knows the least tip from now on. */
  "tip-too-low",
  /** The max fee is below the base fee. */
  "fee-too-low",
  /** Gas times price is above the endpoint's own cap: a smaller batch passes. */
  "cost-capped",
  /** More gas than a block or the endpoint allows: a smaller batch passes. */
  "gas-too-high",
  /** Less gas than the transaction needs before it runs: estimate it anew. */
  "gas-too-low",
  "insufficient-funds",
  "rejected",
  /** Words never seen before: perhaps it arrived. */
  "unknown",
  /** No answer, or none to us: it was asked too often. */
  "unreachable",
] as const;

/** The chain as the submitter needs it. Every call may reject with a ChainError; none has a side effect but `send`. */
export interface Chain extends Lifecycle {
  readonly chainId: number;
  readonly contractAddress: EvmAddress;
  /** What trustees sign for. */
  readonly domain: SigningDomain;
  /** The newest block. */
  head(options?: AbortOptions): Promise<BlockRef>;
  /** The newest block that counts as final; null when the chain is not that long yet, or names none. */
  finalizedHead(mode: FinalityMode, options?: ReadOptions): Promise<BlockRef | null>;
  /** The canonical block at a height; null when there is none. */
  blockAt(number: bigint, options?: ReadOptions): Promise<BlockRef | null>;
  /** Transactions the account has in the chain up to a block (its next nonce there). */
  transactionCount(
    address: EvmAddress,
    at: "latest" | "pending" | bigint,
    options?: ReadOptions,
  ): Promise<bigint>;
  /**
   * The highest of the account's "latest" and "pending" counts over all endpoints that answer, but not further above what
   * two of them support than a pool holds: no lower nonce is free, and no single endpoint can push it out of reach. Rejects
   * with RPC_DISAGREE when only one of several endpoints answers.
   */
  nonceFloor(address: EvmAddress, options?: AbortOptions): Promise<bigint>;
  balanceWei(address: EvmAddress, options?: ReadOptions): Promise<bigint>;
  /**
   * The receipt by hash; null when it is in no canonical block, or in none that the endpoints know yet: geth indexes
   * transactions for hours after a sync. With `agreed` it rejects then. Never cached (a reorg removes it).
   */
  receipt(hash: Hex, options?: ReadOptions): Promise<ChainReceipt | null>;
  /** The charter in force, at a block or at the head; null before the contract's deployment. */
  charterInForce(at: "latest" | bigint, options?: ReadOptions): Promise<CharterInForce | null>;
  /** The fingerprint of an epoch's charter in the contract; null when it has none. */
  charterAt(epoch: Epoch, at: "latest" | bigint, options?: ReadOptions): Promise<Bytes32 | null>;
  /** What the contract holds for each transaction id, in order, in one call, at a block or at the head. At most LIMITS.chainBatchMax. */
  recordsOf(
    txIds: readonly TxId[],
    at: "latest" | bigint,
    options?: ReadOptions,
  ): Promise<readonly (ChainRecord | null)[]>;
  /** The `Recorded` events of these blocks, both included. Rejects for a future block, and for a span that endpoints find too wide. */
  recordedIn?(fromBlock: bigint, toBlock: bigint, options?: ReadOptions): Promise<RecordedKeys>;
  /** What each endpoint says, for a person who looks for trouble. Never rejects for an endpoint. */
  endpointReports(
    address: EvmAddress,
    mode: FinalityMode,
    options?: AbortOptions,
  ): Promise<readonly EndpointReport[]>;
  /** What to offer now, by the market and by the least tip that endpoints were heard to take. Both may be 0 where gas is free. */
  suggestFees(options?: AbortOptions): Promise<Fees>;
  /** Encodes the call that records a batch. Pure. */
  encodeDelivery(delivery: Delivery): Hex;
  /** Encodes the call that puts the next charter in force. Pure. */
  encodeAdvance(current: Charter, next: SignedCharter): Hex;
  /**
   * Runs the batch against the newest state without sending it.
   * @returns the gas it needs, with headroom. `isNew` is true if every endpoint has just said that the
   * contract holds none of its results. Otherwise it says nothing.
   * @throws ChainError BATCH_TOO_LARGE when a block or every endpoint allows less gas; REVERTED when the contract refuses it.
   */
  simulateDelivery(
    from: EvmAddress,
    delivery: Delivery,
    options?: AbortOptions,
  ): Promise<{ readonly gasLimit: bigint; readonly isNew?: boolean }>;
  /** The gas limit for a transfer of nothing from the account to itself, as the chain estimates it. Never below 21,000. */
  emptyTransferGas(address: EvmAddress, options?: AbortOptions): Promise<bigint>;
  /** About the gas that one more new result adds to a batch, as the chain estimates it. Null if endpoints refuse to. */
  resultGas?(address: EvmAddress, options?: AbortOptions): Promise<bigint | null>;
  /** What a rollup takes beside gas for a transaction with so much data, in wei. It is 0 on other chains. */
  dataFeeWei?(dataBytes: number, options?: AbortOptions): Promise<bigint>;
  /** Sends raw bytes to every endpoint. Never rejects for what an endpoint answers. Sending again is harmless. */
  send(raw: Uint8Array, options?: AbortOptions): Promise<SendOutcome>;
  /** Calls back at each new head, the highest that any endpoint names; resolves when aborted. Heads may be skipped; never called concurrently. */
  watchHeads(
    onHead: (head: BlockRef) => void | Promise<void>,
    options: AbortOptions,
  ): Promise<void>;
}

/**
 * A chain endpoint failed or answered nonsense. `retryable` is false where the same call will fail again: a wrong chain id, a
 * missing contract, a batch with more gas than a block or an endpoint allows (BATCH_TOO_LARGE), a block so old that no
 * endpoint has its state (STATE_PRUNED).
 */
export class ChainError extends Error {
  override readonly name = "ChainError";
  readonly code:
    | "RPC_UNREACHABLE"
    | "RPC_ERROR"
    | "RPC_DISAGREE"
    | "WRONG_CHAIN"
    | "NO_CONTRACT"
    | "REVERTED"
    | "BATCH_TOO_LARGE"
    | "STATE_PRUNED";
  readonly retryable: boolean;
  constructor(
    code: ChainError["code"],
    message: string,
    options: { readonly retryable: boolean; readonly cause?: unknown },
  ) {
    super(message, { cause: options.cause });
    this.code = code;
    this.retryable = options.retryable;
  }
}

/**
 * A signer failed. UNREACHABLE and TIMEOUT may be tried again: to sign the same nonce and batch once more is free as long as
 * nothing was sent. REFUSED and MISMATCH (what came back is not what was asked for, or of another key) need a person.
 */
export class SignerError extends Error {
  override readonly name = "SignerError";
  readonly code: "UNREACHABLE" | "TIMEOUT" | "REFUSED" | "MISMATCH";
  readonly retryable: boolean;
  constructor(
    code: SignerError["code"],
    message: string,
    options: { readonly cause?: unknown } = {},
  ) {
    super(message, { cause: options.cause });
    this.code = code;
    this.retryable = code === "UNREACHABLE" || code === "TIMEOUT";
  }
}
