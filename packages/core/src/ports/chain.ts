import type { ResultCertificate } from "../chain/certificate.ts";
import type { FeeOffer } from "../chain/fees.ts";
import type { Charter } from "../charter/charter.ts";
import type { SignedCharter } from "../charter/charter-file.ts";
import type { Bytes32, Epoch, EvmAddress, TxId, Value } from "../ids.ts";
import type { SigningDomain } from "../typed-data.ts";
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

/** Everything that the contract needs to record a batch. Any account may send it. */
export interface Delivery {
  readonly certificate: ResultCertificate;
  /** The charter whose trustees signed the certificate. */
  readonly charter: Charter;
}

/** The contract's current charter. */
export interface CharterInForce {
  readonly epoch: Epoch;
  readonly fingerprint: Bytes32;
  /**
   * The block time at which this charter took effect, in Unix seconds. The previous charter stays
   * valid for one more day.
   */
  readonly sinceSeconds: number;
}

/** The contract's permanent record for one key. */
export interface ChainRecord {
  readonly value: Value;
  /**
   * `block.number` as the contract saw it. On some rollups, such as Arbitrum, this is the parent
   * chain's number, so never compare it with a block height.
   */
  readonly blockNumber: bigint;
}

/** One endpoint's self-reported view of the chain and of an account, at one moment. */
export interface EndpointReport {
  /** The endpoint's host and port, which contain no secret and are safe to show. */
  readonly endpoint: string;
  /**
   * Why the endpoint is unusable, or null if it is usable. The fields below are null if it did not
   * answer them.
   */
  readonly problem: string | null;
  readonly latencyMs: number | null;
  readonly head: BlockRef | null;
  /** The newest final block, according to the requested finality mode. */
  readonly finalized: BlockRef | null;
  /**
   * The account's next nonce at the head. `countPending` also includes this endpoint's pending
   * transactions.
   */
  readonly countLatest: bigint | null;
  readonly countPending: bigint | null;
  readonly balanceWei: bigint | null;
}

export interface ReadOptions extends AbortOptions {
  /**
   * Requires the same answer from two endpoints, for reads that lead to irreversible decisions. A
   * single configured endpoint is trusted. Otherwise the read rejects with ChainError RPC_DISAGREE
   * if no two endpoints agree, or fewer than two answer.
   */
  readonly agreed?: boolean;
  /**
   * Asks each endpoint for its chain id right after its answer, which otherwise happens only once a
   * minute. An endpoint on another chain fails with ChainError WRONG_CHAIN.
   */
  readonly checksChainId?: boolean;
}

/** One event of the contract inside a receipt. */
export type RecordEvent =
  | { readonly kind: "recorded"; readonly key: Hex; readonly value: Value }
  | {
      readonly kind: "duplicate";
      readonly key: Hex;
      /** The value that the contract recorded earlier for this key, and keeps. */
      readonly value: Value;
      /** Whether the rejected duplicate had the same value as the existing record. */
      readonly same: boolean;
    };

/** What the contract recorded in a span of blocks. */
export interface RecordedKeys {
  readonly keys: readonly {
    readonly key: Hex;
    readonly value: Value;
    /** The block in which the event was emitted. */
    readonly block?: bigint;
    readonly txHash?: Hex;
  }[];
  /**
   * True if the contract was deployed within this block range, so that no earlier block has a
   * record.
   */
  readonly hasDeployment: boolean;
  /** The epoch of the newest charter that replaced another within this block range, if one did. */
  readonly newEpoch?: number | undefined;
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

/** The signed fields of a transaction that fix its nonce and its maximum cost. */
export interface SignedTerms
  extends Pick<UnsignedTransaction, "chainId" | "nonce" | "gasLimit" | "fees"> {}

/** Signs for one EVM account. Deterministic for the same input; the key never leaves it. */
export interface ChainSigner {
  readonly address: EvmAddress;
  /**
   * A "local" signer signs in memory, so it may be called inside a database transaction. A "remote"
   * signer calls another process, which may be slow or offline, so the nonce is reserved and
   * committed first. Signing rejects with SignerError.
   */
  readonly kind: "local" | "remote";
  sign(transaction: UnsignedTransaction, options?: AbortOptions): Promise<SignedTransaction>;
  /** Reads a transaction that this account has signed; null for any other bytes. Pure. */
  termsOf(raw: Uint8Array): Promise<SignedTerms | null>;
}

/**
 * An RPC endpoint's response to a raw transaction. It is only used to schedule work. State changes
 * depend on receipts, transaction counts and contract reads.
 */
export interface SendOutcome {
  readonly kind: (typeof SEND_OUTCOMES)[number];
  /** The endpoint's message, for the log. At most 300 characters. */
  readonly detail: string;
}

/**
 * Ordered by precedence: if endpoints report different outcomes, the earliest in this list is used.
 */
export const SEND_OUTCOMES = [
  "accepted",
  "already-known",
  "nonce-too-low",
  /** A replacement must offer higher fees than the transaction that is already in the pool. */
  "underpriced",
  /**
   * Only the priority fee is below this endpoint's minimum. `suggestFees` respects that minimum
   * from now on.
   */
  "tip-too-low",
  /** The max fee is below the base fee. */
  "fee-too-low",
  /** Gas times price exceeds the endpoint's own cap. A smaller batch may be accepted. */
  "cost-capped",
  /** The gas limit exceeds what a block or the endpoint allows. A smaller batch may be accepted. */
  "gas-too-high",
  /** The gas limit is below the transaction's intrinsic gas, and must be estimated again. */
  "gas-too-low",
  "insufficient-funds",
  "rejected",
  /** An unrecognised error message. The transaction may still have been accepted. */
  "unknown",
  /** The endpoint did not answer, or it rate-limited the request. */
  "unreachable",
] as const;

/**
 * The EVM chain and the cluster's contract, as the submitter uses them. Every call may reject with
 * a ChainError. Only `send` has a side effect.
 */
export interface Chain extends Lifecycle {
  readonly chainId: number;
  readonly contractAddress: EvmAddress;
  /** The EIP-712 domain (chain id and contract) for which trustees sign. */
  readonly domain: SigningDomain;
  /** The newest block. */
  head(options?: AbortOptions): Promise<BlockRef>;
  /** The newest final block. Null if the chain is too short to have one, or does not report one. */
  finalizedHead(mode: FinalityMode, options?: ReadOptions): Promise<BlockRef | null>;
  /** The canonical block at a height; null when there is none. */
  blockAt(number: bigint, options?: ReadOptions): Promise<BlockRef | null>;
  /**
   * The number of the account's transactions up to a block, which is its next nonce at that block.
   */
  transactionCount(
    address: EvmAddress,
    at: "latest" | "pending" | bigint,
    options?: ReadOptions,
  ): Promise<bigint>;
  /**
   * The lowest nonce that may be free: the highest "latest" or "pending" count of the account that
   * two endpoints have reached, or the only configured one. It exceeds their "latest" count by at
   * most `LIMITS.pooledNoncesMax`. Rejects with RPC_DISAGREE if only one of several endpoints
   * answers.
   */
  nonceFloor(address: EvmAddress, options?: AbortOptions): Promise<bigint>;
  balanceWei(address: EvmAddress, options?: ReadOptions): Promise<bigint>;
  /**
   * Reads a receipt by its transaction's hash. Null if the transaction is in no canonical block, or
   * if the endpoints have not indexed it yet, which can take geth hours after a sync. With
   * `agreed`, an incomplete index rejects instead. Never cached, because a reorg can remove a
   * receipt.
   */
  receipt(hash: Hex, options?: ReadOptions): Promise<ChainReceipt | null>;
  /** The charter in force, at a block or at the head; null before the contract's deployment. */
  charterInForce(at: "latest" | bigint, options?: ReadOptions): Promise<CharterInForce | null>;
  /** The fingerprint of an epoch's charter in the contract; null when it has none. */
  charterAt(epoch: Epoch, at: "latest" | bigint, options?: ReadOptions): Promise<Bytes32 | null>;
  /**
   * Reads the contract's record for each transaction id, in one call, at a block or at the head.
   * Pass at most `LIMITS.chainBatchMax` ids. The results are in the same order.
   */
  recordsOf(
    txIds: readonly TxId[],
    at: "latest" | bigint,
    options?: ReadOptions,
  ): Promise<readonly (ChainRecord | null)[]>;
  /** Like `recordsOf`, for a caller that has only the ids' keys. */
  recordsAt(
    keys: readonly Hex[],
    at: "latest" | bigint,
    options?: ReadOptions,
  ): Promise<readonly (ChainRecord | null)[]>;
  /**
   * The `Recorded` events in an inclusive range of blocks. Rejects for a future block, and for a
   * range that the endpoints refuse as too wide.
   */
  recordedIn(fromBlock: bigint, toBlock: bigint, options?: ReadOptions): Promise<RecordedKeys>;
  /**
   * Each endpoint's view, for troubleshooting. A failing endpoint is reported and never causes a
   * rejection.
   */
  endpointReports(
    address: EvmAddress,
    mode: FinalityMode,
    options?: AbortOptions,
  ): Promise<readonly EndpointReport[]>;
  /**
   * The fees to offer now, based on the market and on any minimum priority fee that endpoints have
   * demanded. Both fees may be 0 on a chain with free gas.
   */
  suggestFees(options?: AbortOptions): Promise<Fees>;
  /** Encodes the call that records a batch. Pure. */
  encodeDelivery(delivery: Delivery): Hex;
  /** Encodes the call that puts the next charter in force. Pure. */
  encodeAdvance(current: Charter, next: SignedCharter): Hex;
  /**
   * Simulates the delivery of a batch on the newest state, without sending it.
   * @returns the gas needed, with headroom. `isNew` is true if every endpoint reports that the
   * contract holds none of the batch's results. Otherwise that is unknown
   * @throws ChainError BATCH_TOO_LARGE if a block or every endpoint allows less gas, or REVERTED if
   * the contract refuses the batch
   */
  simulateDelivery(
    from: EvmAddress,
    delivery: Delivery,
    options?: AbortOptions,
  ): Promise<{ readonly gasLimit: bigint; readonly isNew?: boolean }>;
  /**
   * The gas limit for a zero-value transfer from the account to itself, based on the chain's
   * estimate. Never below 21,000.
   */
  emptyTransferGas(address: EvmAddress, options?: AbortOptions): Promise<bigint>;
  /**
   * The chain's estimate of the gas that each additional new result adds to a batch. Null if the
   * endpoints refuse to estimate.
   */
  resultGas(address: EvmAddress, options?: AbortOptions): Promise<bigint | null>;
  /**
   * The data fee, in wei, that a rollup charges on top of gas for a transaction with `dataBytes` of
   * data. It is 0 on other chains.
   */
  dataFeeWei(dataBytes: number, options?: AbortOptions): Promise<bigint>;
  /**
   * Broadcasts a raw transaction to every endpoint. An endpoint's error becomes an outcome, never a
   * rejection. Idempotent.
   */
  send(raw: Uint8Array, options?: AbortOptions): Promise<SendOutcome>;
  /**
   * Calls `onHead` for each new head, using the highest that any endpoint reports, and resolves
   * when aborted. Heads may be skipped, and calls never overlap. An idle process may get none.
   */
  watchHeads(
    onHead: (head: BlockRef) => void | Promise<void>,
    options: AbortOptions,
  ): Promise<void>;
}

/**
 * An RPC endpoint failed or gave an invalid answer. `retryable` is false if the same call would
 * fail again: a wrong chain id, a missing contract, a batch with more gas than a block or an
 * endpoint allows (BATCH_TOO_LARGE), or a block whose state no endpoint still has (STATE_PRUNED).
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
 * A signer failed. UNREACHABLE and TIMEOUT can be retried, because signing the same nonce and batch
 * again is harmless while nothing has been sent. REFUSED and MISMATCH (the reply is for other
 * content or from another key) need an operator.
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
