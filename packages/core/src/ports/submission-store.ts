import type { Certificate, ResultCertificate, ResultItem } from "../chain/certificate.ts";
import type { AttemptKind, SlotState, SubmissionState } from "../chain/submission-fsm.ts";
import type { Bytes32, Epoch, EvmAddress, TxId, Value } from "../ids.ts";
import type { ChainReceipt, Fees, Hex, SignedTransaction } from "./chain.ts";
import type { AbortOptions } from "./lifecycle.ts";

export interface Sender {
  readonly chainId: number;
  readonly address: EvmAddress;
}

/**
 * The fencing token of the process that leads a sending account. PostgreSQL issues it, because an
 * etcd revision can go backwards after a restore.
 */
export interface SenderLease extends Sender {
  readonly leaderEpoch: bigint;
}

/** A sender's state in the database. */
export interface SenderState extends SenderLease {
  /**
   * The next nonce to assign. Every lower nonce is already assigned, or was skipped by `raiseFloor`
   * or `becomeLeader`.
   */
  readonly nextNonce: bigint;
  /**
   * While set, no new nonce is assigned. Transactions that are already signed continue to finality.
   */
  readonly frozen: { readonly reason: string; readonly sinceMs: number } | null;
}

export interface NewSubmission {
  readonly txId: TxId;
  /** The key under which the contract records this id. */
  readonly key: Hex;
  readonly value: Value;
  /** The epoch of the charter under which the result was decided. */
  readonly epoch: Epoch;
  /** The etcd revision of this result's final decision. It is 0 in BFT mode. */
  readonly decisionRevision: bigint;
}

export interface Submission extends NewSubmission {
  readonly state: SubmissionState;
  /**
   * The id (`certificateIdOf`) of the certificate that covers this result. Null until trustees have
   * signed it.
   */
  readonly certificate: Bytes32 | null;
  readonly nonce: bigint | null;
  readonly txHash: Hex | null;
  readonly blockNumber: bigint | null;
  /**
   * How many times the result was requeued because its transaction failed on the chain. Failures
   * that the batch's results did not cause are not counted.
   */
  readonly tries: number;
  readonly queuedAtMs: number;
  readonly finalizedAtMs: number | null;
  /** When the id's status in etcd was seen to be CONFIRMED, or null until then. */
  readonly confirmedAtMs: number | null;
  /** Why the submission is QUARANTINED or ABORTED. Null in other states. */
  readonly reason: string | null;
  /** Null until the submission is archived. */
  readonly archivedAtMs: number | null;
  /** True from `reopen` until the result is final again. Such a result is never aborted. */
  readonly isLost: boolean;
}

/** One submission with its nonces and their signed transactions, for an operator to inspect. */
export interface SubmissionDetail {
  readonly submission: Submission;
  /** The submission's nonces, oldest first, including final ones that are not pruned yet. */
  readonly slots: readonly Slot[];
  readonly history: readonly SlotTransition[];
}

export interface SlotTransition {
  readonly nonce: bigint;
  readonly from: SlotState | null;
  readonly to: SlotState;
  readonly leaderEpoch: bigint;
  readonly blockNumber: bigint | null;
  readonly reason: string | null;
  readonly atMs: number;
}

export interface SubmissionsPage {
  readonly submissions: readonly Submission[];
  /** The cursor of the next page, or null on the last page. */
  readonly next: string | null;
}

export interface Attempt extends Fees {
  readonly hash: Hex;
  /** The signed transaction as stored in the database. Only stored bytes are ever broadcast. */
  readonly raw: Uint8Array;
  readonly kind: AttemptKind;
  readonly createdAtMs: number;
  readonly sentCount: number;
}

/**
 * Results that trustees have signed together. The store keeps them, because any account may deliver
 * them at any time.
 */
export interface CertifiedBatch {
  /** The result of `certificateIdOf` for the certificate. */
  readonly id: Bytes32;
  readonly certificate: ResultCertificate;
}

/** A batch whose stored certificate can't be parsed, which means that another program wrote it. */
export interface UnreadableBatch {
  readonly id: Bytes32;
  readonly certificate: null;
}

/** One nonce of one sender, with every transaction ever signed for it, oldest first. */
export interface Slot {
  readonly nonce: bigint;
  readonly state: SlotState;
  readonly gasLimit: bigint;
  /**
   * The slot's batch. The calldata is built from its certificate and the charter that the
   * certificate names. Null for a nonce that only fills a gap.
   */
  readonly certified: CertifiedBatch | UnreadableBatch | null;
  /** The results in this nonce's batch. */
  readonly items: readonly ResultItem[];
  readonly attempts: readonly Attempt[];
  readonly included: Inclusion | null;
}

type Inclusion = Pick<ChainReceipt, "hash" | "blockNumber" | "blockHash">;

export type EnqueueOutcome =
  | { readonly kind: "queued" }
  /** The same decision is already there, in whatever state. */
  | { readonly kind: "exists"; readonly state: SubmissionState }
  /** The submitter has already recorded the id as aborted, so it is permanently refused. */
  | { readonly kind: "aborted" }
  /** The id was submitted long ago and is archived, so it is refused whatever its value. */
  | { readonly kind: "archived"; readonly storedValue: Value }
  /**
   * The id is already stored with another value. If its submission is still open, it is
   * quarantined, and needs an operator.
   */
  | { readonly kind: "conflict"; readonly storedValue: Value };

/** The outcome of an operator's request to requeue a quarantined submission. */
export type ReleaseOutcome = "released" | "unknown" | "not-quarantined";

/** A signed transaction and its fees, as they are stored. */
export type NewAttempt = SignedTransaction & Fees & Pick<Attempt, "kind">;

export interface TakeRequest {
  /** The id of the batch's certificate. */
  readonly batch: Bytes32;
  readonly windowMax: number;
  readonly gasLimit: bigint;
  /**
   * If set, the request fails unless this is the next nonce. By default any next nonce is taken.
   */
  readonly nonce?: bigint;
}

/** Why no nonce was assigned to a batch. */
export type TakeRefusal =
  | { readonly kind: "window-full" }
  /** No result of this batch waits for a nonce. */
  | { readonly kind: "nothing-certified" }
  | { readonly kind: "frozen" }
  /** The next nonce is not the one that the request names. */
  | { readonly kind: "nonce-moved" }
  | { readonly kind: "fenced" };

export type FencedOutcome = "done" | "fenced";

export interface FinalizedItem {
  readonly txId: TxId;
  /**
   * What happens to the result now that its nonce is final. "again" means that the result was not
   * recorded, so its certificate is sent with a new nonce.
   */
  readonly outcome: "finalized" | "again" | "quarantine";
  /**
   * The chain transaction that holds the record. Null if it is unknown, or if the outcome is not
   * "finalized".
   */
  readonly txHash: Hex | null;
}

/** A nonce whose transaction was in a final block. */
export interface FinalNonce {
  readonly nonce: bigint;
  /** A block at which the nonce was used. Null if none is stored. */
  readonly blockNumber: bigint | null;
}

/** What was final, and is no longer on the chain. */
export interface Loss {
  /** Why the sender is frozen. */
  readonly reason: string;
  /** The lowest nonce that the chain has not used. Null if no nonce is lost. */
  readonly fromNonce: bigint | null;
  /** Results that the contract no longer holds. */
  readonly txIds: readonly TxId[];
}

/** What `reopen` has reopened, and is not on the chain again yet. */
export interface Reopened {
  /** The number of nonces that wait to be mined again. */
  readonly nonces: number;
  /** The number of results that wait to be final again. */
  readonly results: number;
  /** The oldest of those results. */
  readonly txIds: readonly TxId[];
}

/**
 * Durable state of the account that sends chain transactions: PostgreSQL in the submitter, SQLite
 * in a node. Every write that changes a nonce's state is one transaction that locks the sender's
 * row and checks the leader's fencing token. A deposed leader gets "fenced" and changes nothing.
 * Calls are idempotent. I/O failures reject with StoreError.
 */
export interface SenderStore {
  /**
   * Makes this process the sender's leader by incrementing the leader epoch. Creates the sender row
   * with `nextNonceFloor` as its next nonce, or raises the next nonce to that floor. Open results
   * assigned to other accounts on this chain become CERTIFIED again, because those accounts may be
   * empty or lost. Rejects with REFUSED if the nonce would rise by more than LIMITS.nonceJumpMax.
   */
  becomeLeader(
    sender: Sender,
    nextNonceFloor: bigint,
    options?: AbortOptions,
  ): Promise<SenderLease>;
  /** Whether the lease is still valid. Checked before every send. */
  isLeader(lease: SenderLease, options?: AbortOptions): Promise<boolean>;
  /** Inserts decided transactions as QUEUED for the sender's chain. One outcome per input, in order. */
  enqueue(
    submissions: readonly NewSubmission[],
    sender: Sender,
    options?: AbortOptions,
  ): Promise<readonly EnqueueOutcome[]>;
  /** The oldest QUEUED results, which still need the trustees' signatures. */
  peekQueued(sender: Sender, limit: number, options?: AbortOptions): Promise<readonly ResultItem[]>;
  /**
   * Stores a certificate that t trustees have signed, and atomically moves its results from QUEUED
   * to CERTIFIED. A `SubmissionStore` also links it to its aborted ids. Results that are not
   * QUEUED, or have another value, are left unchanged.
   * @param certificate already verified by the caller. It is stored under `certificateIdOf`, so no
   * other certificate can replace it
   */
  certify(
    lease: SenderLease,
    certificate: Certificate,
    options?: AbortOptions,
  ): Promise<FencedOutcome>;
  /**
   * The batches that have CERTIFIED results, those with the oldest results first. Stored
   * certificates are untrusted: verify them before sending.
   */
  peekCertified(
    sender: Sender,
    limit: number,
    options?: AbortOptions,
  ): Promise<readonly (CertifiedBatch | UnreadableBatch)[]>;
  /**
   * Moves a batch's CERTIFIED results back to QUEUED, so that they are signed again in smaller
   * batches or under a valid charter.
   */
  uncertify(lease: SenderLease, id: Bytes32, options?: AbortOptions): Promise<FencedOutcome>;
  /**
   * Assigns the next nonce to a batch, and stores the signed transaction before it is sent. In one
   * database transaction, it locks the sender, checks the fencing token and the limit of unmined
   * nonces, calls `sign`, stores the nonce with its transaction, and moves the batch's CERTIFIED
   * results to ASSIGNED.
   * @param sign signs the whole batch locally, without network I/O. It is called at most once
   * @returns the slot as read back after the commit, or a refusal if nothing was changed
   */
  assign(
    lease: SenderLease,
    request: TakeRequest & { readonly sign: (nonce: bigint) => Promise<Omit<NewAttempt, "kind">> },
    options?: AbortOptions,
  ): Promise<{ readonly kind: "assigned"; readonly slot: Slot } | TakeRefusal>;
  /**
   * Like `assign`, but stores the nonce as RESERVED without signing, because a database transaction
   * must not wait for a remote signer. `addAttempt` with ORIGINAL then makes the nonce SIGNED.
   */
  reserve(
    lease: SenderLease,
    request: TakeRequest,
    options?: AbortOptions,
  ): Promise<{ readonly kind: "reserved"; readonly slot: Slot } | TakeRefusal>;
  /**
   * Stores another signed transaction for a nonce, before it is sent. ORIGINAL is allowed once, for
   * a RESERVED slot, which becomes SIGNED. BUMP and CANCEL need a SIGNED or INCLUDED slot. GAPFILL
   * needs a nonce below the next nonce, with either no slot (it creates one) or a slot created by
   * an earlier GAPFILL.
   */
  addAttempt(
    lease: SenderLease,
    nonce: bigint,
    attempt: NewAttempt,
    options?: AbortOptions,
  ): Promise<FencedOutcome>;
  /**
   * Lists unused nonces that would block later transactions: those with no slot, from `from` up to
   * but excluding the sender's next nonce. Returns at most `limit`, lowest first.
   */
  gaps(
    sender: Sender,
    from: bigint,
    limit: number,
    options?: AbortOptions,
  ): Promise<readonly bigint[]>;
  /**
   * The sender's nonces that are not final (RESERVED, SIGNED or INCLUDED), lowest first, each with
   * its stored transactions. Nonces that `reopen` has reopened are left out while the sender is
   * frozen.
   */
  liveSlots(sender: Sender, options?: AbortOptions): Promise<readonly Slot[]>;
  /** The sender's highest final nonce, or null if it has none. */
  lastFinalNonce(sender: Sender, options?: AbortOptions): Promise<FinalNonce | null>;
  /**
   * Records that a signed transaction was broadcast. This is only informational, so losing the
   * write is harmless.
   */
  noteSent(hash: Hex, outcome: string, options?: AbortOptions): Promise<void>;
  /** Records that one of the nonce's transactions was mined in a canonical block. */
  markIncluded(
    lease: SenderLease,
    nonce: bigint,
    inclusion: Inclusion & Pick<ChainReceipt, "status">,
    options?: AbortOptions,
  ): Promise<FencedOutcome>;
  /**
   * Records that the transaction's block is no longer canonical. The slot returns to SIGNED, and
   * its results to ASSIGNED.
   */
  markReorged(
    lease: SenderLease,
    nonce: bigint,
    reason: string,
    options?: AbortOptions,
  ): Promise<FencedOutcome>;
  /** Records that the nonce is final. `items` gives the outcome for each transaction id. */
  markFinalized(
    lease: SenderLease,
    nonce: bigint,
    final: {
      readonly state: Exclude<SlotState, "RESERVED" | "SIGNED" | "INCLUDED">;
      readonly blockNumber: bigint | null;
      readonly items: readonly FinalizedItem[];
      /**
       * Maximum times that an item is requeued before it is quarantined. Null if the items did not
       * cause the failure: the requeue is then neither limited nor counted in their `tries`.
       */
      readonly requeuesMax: number | null;
    },
    options?: AbortOptions,
  ): Promise<FencedOutcome>;
  /**
   * Marks an open submission as FINALIZED because the contract already holds its value at a final
   * block, regardless of its nonce's state.
   */
  markAlreadyRecorded(
    lease: SenderLease,
    txId: TxId,
    blockNumber: bigint,
    options?: AbortOptions,
  ): Promise<FencedOutcome>;
  /** Excludes a submission from sending until an operator releases it. */
  quarantine(
    lease: SenderLease,
    txId: TxId,
    reason: string,
    options?: AbortOptions,
  ): Promise<FencedOutcome>;
  /**
   * Raises the next nonce to `floor`, because the account's lower nonces are already used. It never
   * lowers the nonce, and limits the jump as `becomeLeader` does.
   */
  raiseFloor(lease: SenderLease, floor: bigint, options?: AbortOptions): Promise<FencedOutcome>;
  senderState(sender: Sender, options?: AbortOptions): Promise<SenderState | null>;
  /**
   * Stops the assignment of new nonces. A sender that is already frozen keeps its reason.
   * @returns false if there is no such sender
   */
  freeze(sender: Sender, reason: string, options?: AbortOptions): Promise<boolean>;
  /**
   * Resumes the assignment of nonces. A `SubmissionStore` logs `by` as the operator.
   * @returns false if there is no such sender
   */
  unfreeze(sender: Sender, by: string, options?: AbortOptions): Promise<boolean>;
  /**
   * Lists the submissions for the sender's chain that are not archived, by default oldest first.
   * @param page `after` is the previous page's `next`
   */
  list(
    page: {
      readonly states?: readonly SubmissionState[];
      readonly order?: "oldest" | "newest" | undefined;
      readonly after: string | null;
      readonly limit: number;
    },
    options?: AbortOptions,
  ): Promise<SubmissionsPage>;
  /** Reads a submission, even if it is archived. */
  get(txId: TxId, options?: AbortOptions): Promise<Submission | null>;
}

/** A `SenderStore` that only one process uses, such as a node's SQLite file. */
export interface OwnSenderStore extends SenderStore {
  /** Moves those of the ids that are QUEUED to ABORTED. Idempotent. */
  abortQueued(txIds: readonly TxId[], reason: string, options?: AbortOptions): Promise<void>;
  /** Deletes some old final results and nonces. Call it every few seconds. */
  prune(options?: AbortOptions): Promise<void>;
  /** Waits for calls in progress, and closes the store. */
  close(): Promise<void>;
}

/**
 * Extends `SenderStore` with what only the submitter stores: aborts, confirmations in etcd, history
 * and operators' decisions.
 */
export interface SubmissionStore extends SenderStore {
  /**
   * The certificate for this id's result or abort, even if it is archived. Null until trustees have
   * signed, and after the certificate is pruned.
   */
  certificateOf(txId: TxId, options?: AbortOptions): Promise<Certificate | null>;
  /**
   * Permanently records these ids as aborted. They can no longer be queued, and QUEUED ones become
   * ABORTED. An id that trustees have signed as a result, or that was once final, is left
   * unchanged. Call this before asking any trustee to sign the abort.
   * @returns the ids that are now aborted, including those aborted by an earlier call
   */
  abort(
    lease: SenderLease,
    txIds: readonly TxId[],
    reason: string,
    options?: AbortOptions,
  ): Promise<
    { readonly kind: "done"; readonly aborted: readonly TxId[] } | { readonly kind: "fenced" }
  >;
  /** The given ids that `abort` has recorded. */
  abortedAmong(txIds: readonly TxId[], options?: AbortOptions): Promise<ReadonlySet<TxId>>;
  /** The given ids that were ever submitted or aborted, including archived ones. */
  knownAmong(txIds: readonly TxId[], options?: AbortOptions): Promise<ReadonlySet<TxId>>;
  /** Aborted ids that have no certificate yet, oldest first. */
  peekAborted(limit: number, options?: AbortOptions): Promise<readonly TxId[]>;
  /**
   * Moves a submission from QUARANTINED to QUEUED at an operator's request, and records that in the
   * database's operator log. Idempotent.
   */
  release(txId: TxId, by: string, reason: string, options?: AbortOptions): Promise<ReleaseOutcome>;
  /**
   * Lets an operator recover from a next nonce that the chain will never reach. Lowers it to
   * `floor`, but not below the nonce after the highest slot. Deposes the leader, so that the next
   * leader reads the nonce from the chain. The change is recorded in the operator log. Idempotent.
   * @param floor the lowest free nonce, as agreed by the endpoints
   * @returns the new next nonce, or null if the sender does not exist or is not frozen
   */
  lowerNonce(
    sender: Sender,
    floor: bigint,
    by: string,
    options?: AbortOptions,
  ): Promise<bigint | null>;
  /**
   * Freezes the sender, and in the same transaction reopens what the chain has lost, so that it is
   * sent again after `unfreeze`. It is the only call that undoes a final state. Idempotent.
   * - A final nonce becomes SIGNED and keeps its transactions, or RESERVED if it has none.
   * - A FINALIZED result becomes ASSIGNED if its nonce is live, else CERTIFIED, or QUEUED if it has
   *   no certificate. It is left unchanged if it is archived, or its certificate is pruned.
   */
  reopen(lease: SenderLease, loss: Loss, options?: AbortOptions): Promise<FencedOutcome>;
  /** @param limit the maximum number of ids in the answer */
  reopened(sender: Sender, limit: number, options?: AbortOptions): Promise<Reopened>;
  detail(txId: TxId, options?: AbortOptions): Promise<SubmissionDetail | null>;
  /** Finalized submissions whose etcd status has not been confirmed yet, oldest first. */
  unconfirmed(limit: number, options?: AbortOptions): Promise<readonly Submission[]>;
  /** Records that these ids have the status CONFIRMED in etcd. */
  markConfirmed(txIds: readonly TxId[], options?: AbortOptions): Promise<void>;
  counts(options?: AbortOptions): Promise<Readonly<Record<SubmissionState, number>>>;
}
