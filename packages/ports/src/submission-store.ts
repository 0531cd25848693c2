import type {
  AttemptKind,
  Bytes32,
  Certificate,
  Epoch,
  EvmAddress,
  ResultCertificate,
  ResultItem,
  SlotState,
  SubmissionState,
  TxId,
  Value,
} from "@quorate/core";
import type { ChainReceipt, Fees, Hex, SignedTransaction } from "./chain.ts";
import type { AbortOptions } from "./lifecycle.ts";

export interface Sender {
  readonly chainId: number;
  readonly address: EvmAddress;
}

/** A leader's fencing number, given by PostgreSQL itself (an etcd revision can go backwards after a restore). */
export interface SenderLease extends Sender {
  readonly leaderEpoch: bigint;
}

/** What the database says of a sender. */
export interface SenderState extends SenderLease {
  /** Every lower nonce was taken, or lies below a floor. */
  readonly nextNonce: bigint;
  /** While set, no nonce is taken; what was signed before goes on to finality. */
  readonly frozen: { readonly reason: string; readonly sinceMs: number } | null;
}

export interface NewSubmission {
  readonly txId: TxId;
  /** The contract's key. */
  readonly key: Hex;
  readonly value: Value;
  /** The trustee set's epoch under which it was decided. */
  readonly epoch: Epoch;
  /** etcd revision of the write-once decision. */
  readonly decisionRevision: bigint;
}

export interface Submission extends NewSubmission {
  readonly state: SubmissionState;
  /** The certificate in which trustees have signed it, by `certificateIdOf`; null while they have not. */
  readonly certificate: Bytes32 | null;
  readonly nonce: bigint | null;
  readonly txHash: Hex | null;
  readonly blockNumber: bigint | null;
  /** How often it was queued again because its transaction failed on the chain. */
  readonly tries: number;
  readonly queuedAtMs: number;
  readonly finalizedAtMs: number | null;
  /** When etcd was seen to say CONFIRMED. */
  readonly confirmedAtMs: number | null;
  /** Why it is QUARANTINED or ABORTED; null otherwise. */
  readonly reason: string | null;
  /** Null while it is among the active ones. */
  readonly archivedAtMs: number | null;
}

/** One submission with every nonce it had and all that was signed for them, for a person. */
export interface SubmissionDetail {
  readonly submission: Submission;
  /** Oldest first; also slots that are final. */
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
  /** Where the next page begins; null at the end. */
  readonly next: string | null;
}

export interface Attempt extends Fees {
  readonly hash: Hex;
  /** The signed bytes as committed. Only these are ever sent. */
  readonly raw: Uint8Array;
  readonly kind: AttemptKind;
  readonly createdAtMs: number;
  readonly sentCount: number;
}

/** Results that trustees have signed together. The store keeps them for good: anybody may deliver them, at any time. */
export interface CertifiedBatch {
  /** `certificateIdOf` it. */
  readonly id: Bytes32;
  readonly certificate: ResultCertificate;
}

/** Results stand under a certificate that can't be read: somebody else than this program wrote it. */
export interface UnreadableBatch {
  readonly id: Bytes32;
  readonly certificate: null;
}

/** One nonce of one sender, with all that was ever signed for it (oldest first). */
export interface Slot {
  readonly nonce: bigint;
  readonly state: SlotState;
  readonly gasLimit: bigint;
  /** What its calldata is made of, with the charter that it names; null for a nonce that is only filled. */
  readonly certified: CertifiedBatch | UnreadableBatch | null;
  /** The results of that batch. */
  readonly items: readonly ResultItem[];
  readonly attempts: readonly Attempt[];
  readonly included: Inclusion | null;
}

type Inclusion = Pick<ChainReceipt, "hash" | "blockNumber" | "blockHash">;

export type EnqueueOutcome =
  | { readonly kind: "queued" }
  /** The same decision is already there, in whatever state. */
  | { readonly kind: "exists"; readonly state: SubmissionState }
  /** The submitter found it aborted before: refused for ever. */
  | { readonly kind: "aborted" }
  /** It was submitted long ago and is archived: refused, whatever its value. */
  | { readonly kind: "archived"; readonly storedValue: Value }
  /** The same id with another value: the row is quarantined and a person must look. */
  | { readonly kind: "conflict"; readonly storedValue: Value };

/** A person puts a quarantined submission back. */
export type ReleaseOutcome = "released" | "unknown" | "not-quarantined";

/** A signed transaction with what it offers, as it is stored. */
export type NewAttempt = SignedTransaction & Fees & Pick<Attempt, "kind">;

export interface TakeRequest {
  /** The certificate of the batch. */
  readonly batch: Bytes32;
  readonly windowMax: number;
  readonly gasLimit: bigint;
  /** The only nonce that may be taken. Default: whichever is next. */
  readonly nonce?: bigint;
}

/** A nonce taken under the window's rules, or why not. */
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
  /** "again": the nonce ended without it, and its certificate goes again. */
  readonly outcome: "finalized" | "again" | "quarantine";
  /** The chain transaction that holds the record; null where that is not known, and with the others. */
  readonly txHash: Hex | null;
}

/**
 * The sender's durable memory: PostgreSQL in the submitter, SQLite in a node.
 * Every write that moves a nonce runs in one
 * transaction which locks the sender row and checks the leader epoch; a deposed
 * leader gets "fenced" and has changed nothing. Calls are idempotent: repeating
 * one that already took effect is a no-op. I/O failures reject with StoreError.
 */
export interface SenderStore {
  /**
   * Makes this process the leader for the sender: `epoch = epoch + 1`. Creates the sender row with
   * `nextNonceFloor`, or raises it to that. Open results under nonces of other accounts on this
   * chain become CERTIFIED again: those accounts may be empty or lost.
   * Rejects with REFUSED when the nonce would rise by more than LIMITS.nonceJumpMax.
   */
  becomeLeader(
    sender: Sender,
    nextNonceFloor: bigint,
    options?: AbortOptions,
  ): Promise<SenderLease>;
  /** Whether the lease still holds: asked before every send. */
  isLeader(lease: SenderLease, options?: AbortOptions): Promise<boolean>;
  /** Inserts decided transactions as QUEUED for the sender's chain. One outcome per input, in order. */
  enqueue(
    submissions: readonly NewSubmission[],
    sender: Sender,
    options?: AbortOptions,
  ): Promise<readonly EnqueueOutcome[]>;
  /** The oldest QUEUED results: trustees are to sign them. */
  peekQueued(sender: Sender, limit: number, options?: AbortOptions): Promise<readonly ResultItem[]>;
  /**
   * Stores what t trustees have signed, and in the same transaction moves its results QUEUED → CERTIFIED. A
   * `SubmissionStore` notes it at its aborted ids too. Results that are not QUEUED, or have another value, stay as they are.
   * @param certificate was checked by the caller. It stands under `certificateIdOf`, so that nothing else can take its place.
   */
  certify(
    lease: SenderLease,
    certificate: Certificate,
    options?: AbortOptions,
  ): Promise<FencedOutcome>;
  /** The batches with CERTIFIED results, by the age of these. What is stored is a claim: check it before it is sent. */
  peekCertified(
    sender: Sender,
    limit: number,
    options?: AbortOptions,
  ): Promise<readonly (CertifiedBatch | UnreadableBatch)[]>;
  /** Takes a batch's CERTIFIED results back to QUEUED, to be signed anew: in smaller batches, or under a charter that counts. */
  uncertify(lease: SenderLease, id: Bytes32, options?: AbortOptions): Promise<FencedOutcome>;
  /**
   * The durable step before any send, in ONE transaction: lock sender, check epoch and window,
   * claim what of the batch is CERTIFIED, take the next nonce, call `sign`, store slot
   * and attempt, mark the results ASSIGNED, commit.
   * @param sign signs the whole batch locally, without network; called at most once, with the nonce.
   * @returns the slot as read back after the commit; a refusal when nothing was changed.
   */
  assign(
    lease: SenderLease,
    request: TakeRequest & { readonly sign: (nonce: bigint) => Promise<Omit<NewAttempt, "kind">> },
    options?: AbortOptions,
  ): Promise<{ readonly kind: "assigned"; readonly slot: Slot } | TakeRefusal>;
  /**
   * As `assign`, without a signature: takes the nonce, claims the results (ASSIGNED) and stores the slot as RESERVED, for a
   * signer that must not be waited for inside a transaction. `addAttempt` with ORIGINAL then makes it SIGNED.
   */
  reserve(
    lease: SenderLease,
    request: TakeRequest,
    options?: AbortOptions,
  ): Promise<{ readonly kind: "reserved"; readonly slot: Slot } | TakeRefusal>;
  /**
   * Stores another signed transaction for a nonce, before it is sent. ORIGINAL only for a RESERVED slot, which becomes
   * SIGNED, and only once; BUMP and CANCEL for one that is SIGNED or INCLUDED; GAPFILL for a nonce below the next one
   * that has no slot (which it makes) or a slot made by a GAPFILL before.
   */
  addAttempt(
    lease: SenderLease,
    nonce: bigint,
    attempt: NewAttempt,
    options?: AbortOptions,
  ): Promise<FencedOutcome>;
  /** Nonces from `from` (included) below the sender's next one that have no slot at all, lowest first, at most `limit`. */
  gaps(
    sender: Sender,
    from: bigint,
    limit: number,
    options?: AbortOptions,
  ): Promise<readonly bigint[]>;
  /** Slots that are not final (RESERVED, SIGNED, INCLUDED), lowest nonce first, with their attempts as committed. */
  liveSlots(sender: Sender, options?: AbortOptions): Promise<readonly Slot[]>;
  /** Notes that an attempt was sent. Advisory: losing it changes nothing. */
  noteSent(hash: Hex, outcome: string, options?: AbortOptions): Promise<void>;
  /** A receipt was read in a canonical block. */
  markIncluded(
    lease: SenderLease,
    nonce: bigint,
    inclusion: Inclusion & Pick<ChainReceipt, "status">,
    options?: AbortOptions,
  ): Promise<FencedOutcome>;
  /** The block that held it is no longer canonical: back to SIGNED and ASSIGNED. */
  markReorged(
    lease: SenderLease,
    nonce: bigint,
    reason: string,
    options?: AbortOptions,
  ): Promise<FencedOutcome>;
  /** The nonce is final. `items` says for each transaction id what follows. */
  markFinalized(
    lease: SenderLease,
    nonce: bigint,
    final: {
      readonly state: Exclude<SlotState, "RESERVED" | "SIGNED" | "INCLUDED">;
      readonly blockNumber: bigint | null;
      readonly items: readonly FinalizedItem[];
      /**
       * How often an item may go again before it is quarantined instead. Null where the end is no fault of the
       * items: then it is neither limited nor counted in their `tries`.
       */
      readonly requeuesMax: number | null;
    },
    options?: AbortOptions,
  ): Promise<FencedOutcome>;
  /** Settles an open submission that the contract holds with the same value at a final block, whatever became of its nonce. */
  markAlreadyRecorded(
    lease: SenderLease,
    txId: TxId,
    blockNumber: bigint,
    options?: AbortOptions,
  ): Promise<FencedOutcome>;
  /** Puts a submission out of reach until a person decides. */
  quarantine(
    lease: SenderLease,
    txId: TxId,
    reason: string,
    options?: AbortOptions,
  ): Promise<FencedOutcome>;
  /** Raises the next nonce to `floor`, never lowers it: somebody else used what lies below. Bounded as in `becomeLeader`. */
  raiseFloor(lease: SenderLease, floor: bigint, options?: AbortOptions): Promise<FencedOutcome>;
  senderState(sender: Sender, options?: AbortOptions): Promise<SenderState | null>;
  /** Stops the taking of nonces. An earlier reason stays. @returns false when there is no such sender */
  freeze(sender: Sender, reason: string, options?: AbortOptions): Promise<boolean>;
  /** A `SubmissionStore` logs who did it. @returns false when there is no such sender */
  unfreeze(sender: Sender, by: string, options?: AbortOptions): Promise<boolean>;
  /** Active submissions of the sender's chain, by default oldest first. @param page `after` is the `next` of the page before */
  list(
    page: {
      readonly states?: readonly SubmissionState[];
      readonly order?: "oldest" | "newest" | undefined;
      readonly after: string | null;
      readonly limit: number;
    },
    options?: AbortOptions,
  ): Promise<SubmissionsPage>;
  /** Also finds an archived one. */
  get(txId: TxId, options?: AbortOptions): Promise<Submission | null>;
}

/** A store that one process has opened for itself. */
export interface OwnSenderStore extends SenderStore {
  /** Those of them that are QUEUED become ABORTED. Idempotent. */
  abortQueued(txIds: readonly TxId[], reason: string, options?: AbortOptions): Promise<void>;
  /** Deletes some old final results and nonces. Call it every few seconds. */
  prune(options?: AbortOptions): Promise<void>;
  /** Waits for the calls under way. */
  close(): Promise<void>;
}

/** What only the submitter keeps besides: aborts, confirmations in etcd, history and operators' decisions. */
export interface SubmissionStore extends SenderStore {
  /** What trustees have signed of this id, a result or an abort; null while they have not. Also of an archived one. */
  certificateOf(txId: TxId, options?: AbortOptions): Promise<Certificate | null>;
  /**
   * Keeps for ever that these ids are aborted: none of them can be queued any more, and one that is QUEUED becomes ABORTED.
   * What trustees have signed as a result stays. Comes before anybody is asked to sign the abort.
   * @returns those that are aborted, also by an earlier call
   */
  abort(
    lease: SenderLease,
    txIds: readonly TxId[],
    reason: string,
    options?: AbortOptions,
  ): Promise<
    { readonly kind: "done"; readonly aborted: readonly TxId[] } | { readonly kind: "fenced" }
  >;
  /** Those of these ids that `abort` has kept. */
  abortedAmong(txIds: readonly TxId[], options?: AbortOptions): Promise<ReadonlySet<TxId>>;
  /** Which of them were ever submitted or aborted; also what is archived. */
  knownAmong(txIds: readonly TxId[], options?: AbortOptions): Promise<ReadonlySet<TxId>>;
  /** Aborted ids that have no certificate yet, oldest first. */
  peekAborted(limit: number, options?: AbortOptions): Promise<readonly TxId[]>;
  /** A person's decision: QUARANTINED to QUEUED. Kept in the operator's log of the database. Idempotent. */
  release(txId: TxId, by: string, reason: string, options?: AbortOptions): Promise<ReleaseOutcome>;
  /**
   * A person's way back from a next nonce that will never be reached: lowers it to `floor`, or to the nonce after the highest
   * that ever had a slot. Deposes the leader, so that the next one asks the chain. Kept in the operator's log. Idempotent.
   * @param floor the lowest nonce that is free, as endpoints agree
   * @returns the next nonce from now on; null when there is no such sender, or it is not frozen
   */
  lowerNonce(
    sender: Sender,
    floor: bigint,
    by: string,
    options?: AbortOptions,
  ): Promise<bigint | null>;
  detail(txId: TxId, options?: AbortOptions): Promise<SubmissionDetail | null>;
  /** Finalized submissions whose etcd status has not been confirmed yet, oldest first. */
  unconfirmed(limit: number, options?: AbortOptions): Promise<readonly Submission[]>;
  /** Notes that etcd says CONFIRMED. */
  markConfirmed(txIds: readonly TxId[], options?: AbortOptions): Promise<void>;
  counts(options?: AbortOptions): Promise<Readonly<Record<SubmissionState, number>>>;
}
