import type {
  Ban,
  Batch,
  Bytes32,
  Charter,
  Charters,
  EvidenceGrade,
  EvmAddress,
  FinalDecision,
  NodeId,
  PeerId,
  Receipt,
  Signature,
  SignedCharter,
  SignedVote,
  TxId,
  TxRecord,
  TxSnapshot,
  TxStatus,
  TxWrites,
  Value,
  VerifiedVote,
  Violation,
} from "@quorate/core";
import type { StoreError } from "./errors.ts";
import type { AbortOptions, Lifecycle } from "./lifecycle.ts";
import type { OpenIndex, TransactionLists } from "./transaction-lists.ts";

/** A snapshot and the guard that goes with it. */
export interface VersionedSnapshot {
  readonly snapshot: TxSnapshot;
  /** Modification revision of the transaction's status key; 0 while it does not exist. */
  readonly version: bigint;
  /** The store's revision at which all of it was read. */
  readonly revision: bigint;
}

/** One transaction's commit: `writes` as decided on a snapshot of this version. */
export interface TxCommit {
  readonly version: bigint;
  readonly writes: TxWrites;
  /** The revision up to which the writer has judged the ban keys; default 0. Only a newer key of `guardedPeers` voids the commit. */
  readonly bansSeen?: bigint;
  /** The revision of the snapshot; default 0. A key in the place of a new vote is overwritten, unless it is newer: that voids the commit. */
  readonly votesSeen?: bigint;
  /** Takes away the claim and the decision that stand there, which no votes support. Only the submitter's user may. */
  readonly removes?: boolean;
}

export type CommitOutcome =
  | { readonly kind: "committed"; readonly revision: bigint }
  /** A guard failed (another writer was first, a voter was banned): nothing of it was written. Decide again on `fresh`. */
  | {
      readonly kind: "conflict";
      readonly fresh: VersionedSnapshot;
      /** Which of this commit's voters have a ban key now. Not verified: a reason to wait for the watch, and no more. */
      readonly bans: ReadonlyMap<PeerId, EvidenceGrade>;
    };

/** A violation outside any transaction's vote set: a bad signature under a valid envelope. */
export interface StandaloneViolation {
  readonly violation: Omit<Violation, "nodeId"> & { readonly nodeId: NodeId | null };
  readonly ban: BanEntry;
}

/** The newest versions that a node understands: of etcd's data, and of a charter's rules. */
export interface NodeFormats {
  readonly data: number;
  readonly rules: number;
}

export interface SignedFormats extends NodeFormats {
  /** By the node's key, in base64. The store does not check it. */
  readonly signature: string;
}

/** A live node, as its lease says. */
export interface Presence {
  readonly peerId: PeerId;
  readonly nodeId: NodeId;
  readonly addresses: readonly string[];
  readonly apiUrl: string | null;
  readonly version: string;
  readonly startedAtMs: number;
  /** The `startedAtMs` of another process with this key, which this one has seen. */
  readonly answers?: number | undefined;
  /** By the node's key over the fields above, in base64. The store does not check it. */
  readonly signature?: string | undefined;
  /** Absent for a node of release 0.1.0. */
  readonly formats?: SignedFormats | undefined;
}

export type Change =
  | {
      readonly kind: "status";
      readonly txId: TxId;
      readonly status: TxStatus | null;
      /** True when this revision brought the key into being (its version is 1): the transaction opens here. */
      readonly created: boolean;
    }
  | { readonly kind: "record"; readonly txId: TxId; readonly record: TxRecord }
  | {
      readonly kind: "vote";
      readonly txId: TxId;
      readonly vote: SignedVote;
      readonly peerId: PeerId;
    }
  | { readonly kind: "count"; readonly txId: TxId; readonly value: Value; readonly count: number }
  /** Null when it was removed. */
  | { readonly kind: "decision"; readonly txId: TxId; readonly decision: FinalDecision | null }
  /** Votes of a decided transaction were purged: it takes none any more. May come more than once in a set. */
  | { readonly kind: "archived"; readonly txId: TxId }
  | { readonly kind: "violation"; readonly violation: StandaloneViolation["violation"] }
  | {
      readonly kind: "ban";
      readonly peerId: PeerId;
      /** Null when somebody has deleted the key, which ends no ban. */
      readonly ban: StandaloneViolation["ban"] | null;
    }
  | { readonly kind: "receipts"; readonly receipts: readonly Receipt[] }
  /** The submitter has claimed the transaction for this value: no abort of it can be recorded any more. Null when it was removed. */
  | { readonly kind: "claim"; readonly txId: TxId; readonly value: Value | null }
  /** The submitter asks for signatures; null when it does so no longer. */
  | { readonly kind: "batch"; readonly id: Bytes32; readonly batch: Batch | null }
  | {
      readonly kind: "signature";
      readonly batchId: Bytes32;
      readonly signer: EvmAddress;
      readonly signature: Signature;
    }
  | { readonly kind: "presence"; readonly peerId: PeerId; readonly presence: Presence | null }
  /** A trustee's reply about the ledger. Without a trustee it is the writer's request. */
  | { readonly kind: "ledger"; readonly nodeId: NodeId | null; readonly text: string }
  | { readonly kind: "config" }
  /** A key under the cluster that is not readable: forged or from a newer version. */
  | {
      readonly kind: "unreadable";
      readonly key: string;
      readonly problem: string;
      /** Set if the key was deleted, and held the proofs of so many votes. */
      readonly lostVotes?: number;
    };

/** All that one revision changed; never split over two sets. */
export interface ChangeSet {
  readonly revision: bigint;
  readonly changes: readonly Change[];
}

/**
 * The cluster's charters. As the store tells them they are claims: `TrustedCharters` holds them against the first one's
 * fingerprint, the signatures and the contract, and only what it returns may be gone by.
 */
export interface ClusterConfig {
  /** The store holds a successor of `set` that enough trustees have signed: others may go by it already. */
  readonly isBehind?: boolean;
  /** The charter in force: transactions open under it. */
  readonly set: Charter;
  /** Modification revision of the epoch key: the guard of every vote commit. 0 while there is no such key. */
  readonly epochVersion: bigint;
  /** The charter in force and the ones before it, the newest `LIMITS.epochsKept`: a transaction keeps the one it opened under. */
  readonly sets: Charters;
  /** Every charter up to the one in force, from the first on, with its signatures. */
  readonly signed: readonly SignedCharter[];
  /**
   * Which of `DATA_VERSIONS` etcd is marked with. It is etcd's unverified word. Absent where the
   * mark is missing or unknown, and in the trustees' log: then assume the oldest.
   */
  readonly dataVersion?: number | undefined;
  /** Why the store alone could not say it: `set` is the newest of `known` then. */
  readonly problem?: StoreError;
}

export interface ReadConfigOptions extends AbortOptions {
  /** The charters that the caller has verified, oldest first. Whoever writes to the store can't stop a caller that has some. */
  readonly known?: readonly SignedCharter[];
}

/** A charter that somebody proposes, with the signatures that it has got. Neither is checked by the store. */
export interface CharterProposal {
  readonly charter: Charter;
  readonly signatures: ReadonlyMap<EvmAddress, Signature>;
}

export interface ProposeOptions extends AbortOptions {
  /** Asked when there are too many: which of them leave. Without it, or when it names none, the new one is refused. */
  readonly makeRoom?: (open: readonly CharterProposal[]) => readonly Bytes32[];
}

/** Where trustees find what they may approve. Proposals leave with the epoch that they were made in. */
export interface CharterProposals {
  /** Idempotent. At most `LIMITS.proposalsMax` are kept; StoreError REFUSED when `makeRoom` makes none for another. */
  propose(charter: Charter, options?: ProposeOptions): Promise<void>;
  /** Adds a trustee's signature, or replaces it. StoreError REFUSED when there is no such proposal. */
  approve(
    fingerprint: Bytes32,
    signer: EvmAddress,
    signature: Signature,
    options?: AbortOptions,
  ): Promise<void>;
  readProposals(options?: AbortOptions): Promise<readonly CharterProposal[]>;
}

/** A batch that waits for signatures, with those that came. None is checked by the store. */
export interface AskedBatch {
  readonly id: Bytes32;
  readonly batch: Batch;
  readonly signatures: ReadonlyMap<EvmAddress, Signature>;
}

/** A trustee's side of the `SignatureExchange`. */
export interface SignatureAnswers {
  /** A trustee's answer. */
  answer(
    batchId: Bytes32,
    signer: EvmAddress,
    signature: Signature,
    options?: AbortOptions,
  ): Promise<void>;
  /** All that wait, oldest first. */
  asked(options?: AbortOptions): Promise<readonly AskedBatch[]>;
}

/**
 * How the submitter gets trustees' signatures for results and aborts. News of both comes with the change sets of
 * `TallyFeed.watch` ("batch", "signature"). Every call is idempotent.
 */
export interface SignatureExchange extends SignatureAnswers {
  /** Puts a batch before the trustees. Only the submitter's user may. */
  ask(batch: Batch, options?: AbortOptions): Promise<void>;
  /** Takes batches back, with their signatures. Only the submitter's user may. */
  withdraw(batchIds: readonly Bytes32[], options?: AbortOptions): Promise<void>;
}

/** A ban, also of a peer whose name is not known. */
export type BanEntry = Omit<Ban, "nodeId"> & { readonly nodeId: NodeId | null };

export interface ViolationsPage {
  readonly violations: readonly StandaloneViolation["violation"][];
  /** Where the next page begins; null at the end. */
  readonly next: string | null;
}

export interface OpenTransaction {
  readonly txId: TxId;
  readonly status: TxStatus;
  readonly record: TxRecord;
}

export interface WatchOptions extends AbortOptions {
  /** The vote that the caller expects in this place. If exactly that is stored, the store may hand it back undecoded. It may leave out counts. */
  readonly expected?: ((txId: TxId, nodeId: NodeId) => VerifiedVote | undefined) | undefined;
}

/** Reads the tally, in either order. Every answer is a claim: the store verifies no signature. */
interface TallyReads {
  /**
   * What the store says of the charters. Without `known` it rejects with StoreError REFUSED when the cluster was never
   * initialised, SCHEMA when another release wrote it, and CORRUPT when it holds no readable charter.
   */
  readConfig(options?: ReadConfigOptions): Promise<ClusterConfig>;
  /** Linearizable read of one transaction, at one revision. */
  read(txId: TxId, options?: AbortOptions): Promise<VersionedSnapshot>;
  /** The votes that stand in one trustee's name in these transactions. The store does not check them. */
  readVotesOf(
    nodeId: NodeId,
    txIds: readonly TxId[],
    options?: AbortOptions,
  ): Promise<readonly SignedVote[]>;
  /** What the ban keys claim, with the revision of the read. `bansInForce` tells which of them count. */
  readBans(options?: AbortOptions): Promise<{
    readonly revision: bigint;
    readonly bans: ReadonlyMap<PeerId, BanEntry>;
    /** Modification revision of each ban's key. */
    readonly versions: ReadonlyMap<PeerId, bigint>;
  }>;
  /** The newest receipts of all nodes that are still kept, newest first. */
  readReceipts(limit: number, options?: AbortOptions): Promise<readonly Receipt[]>;
  /** Recorded violations of all transactions, in order of transaction id. @param page `after` is the `next` of the page before. */
  listViolations(
    page: { readonly after: string | null; readonly limit: number },
    options?: AbortOptions,
  ): Promise<ViolationsPage>;
  /**
   * Transactions that have a status, in the order in which they opened; `after` continues. Only an empty page is the end.
   * For small stores only: etcd sorts all statuses for each page. `listOpen` and `listStored` suit any size.
   */
  listTransactions(
    page: { readonly after: TxId | null; readonly limit: number },
    options?: AbortOptions,
  ): Promise<readonly OpenTransaction[]>;
  readPresence(options?: AbortOptions): Promise<readonly Presence[]>;
  /** Recorded violations of one transaction. */
  readViolations(
    txId: TxId,
    options?: AbortOptions,
  ): Promise<readonly StandaloneViolation["violation"][]>;
  /** The store's current revision. */
  revision(options?: AbortOptions): Promise<bigint>;
}

export interface TallyReader extends TallyReads, TransactionLists {}

/**
 * etcd's tally with its history, which any number of readers may follow from any revision.
 * A store without `listOpen` and `listStored` is read through `listTransactions`.
 */
export interface TallyFeed extends TallyReads, Partial<TransactionLists> {
  /**
   * Which store it is, and its current revision. The id is another one after a snapshot was restored under a token of its
   * own: then revisions from before mean nothing any more.
   */
  lineage(options?: AbortOptions): Promise<{ readonly id: string; readonly revision: bigint }>;
  /**
   * Calls back with every change set after `after`, in revision order, none missing and none twice,
   * over reconnects; resolves when aborted. Calls are sequential: the next waits for the callback's promise.
   * Rejects with StoreError CORRUPT when `after` was compacted away, or lies beyond the end of history: a snapshot was restored.
   */
  watch(
    after: bigint,
    onChanges: (set: ChangeSet) => void | Promise<void>,
    options: WatchOptions,
  ): Promise<void>;
}

/** What a node reports besides votes, in either order. */
export interface NodeReports {
  /** Records a violation and its ban once. @returns false when that violation is recorded already. */
  recordViolation(entry: StandaloneViolation, options?: AbortOptions): Promise<boolean>;
  /** Keeps a node's receipts for `LIMITS.receiptsTtlSeconds`; at most `LIMITS.receiptsPerWriteMax`, all of one node's run. Idempotent; other receipts that begin with the same number replace them. */
  recordReceipts(receipts: readonly Receipt[], options?: AbortOptions): Promise<void>;
  /** Announces this node on a lease until aborted; keeps it alive, and makes a new lease when one is lost. */
  announce(presence: Presence, ttlSeconds: number, options: AbortOptions): Promise<void>;
}

/**
 * Writes the shared tally. Decisions on one transaction are totally ordered by its
 * status key (R3); vote, counter, status, record, violations and bans of a commit
 * are written together or not at all.
 *
 * An unknown result (lost reply) rejects with a retryable StoreError: commit the
 * same again, or read and decide again; the guards make a repetition harmless.
 */
export interface TallyRecorder extends NodeReports {
  /** Writes the first charter if the cluster has none. @returns "exists" when there is one, which then stands. */
  initCluster(first: Charter, options?: AbortOptions): Promise<"created" | "exists">;
  /**
   * Writes back what the store has lost of charters that the caller has verified. Where it names no epoch, the newest of
   * them is in force again. Idempotent: writes nothing when nothing is missing.
   */
  restoreCharters(known: readonly SignedCharter[], options?: AbortOptions): Promise<void>;
  /**
   * Notes, in one step, that the contract has put the next charter in force. Commits decided under the one before become
   * conflicts. Any process that has seen it in the contract may; the proposals of the epoch go.
   * @param next must follow a charter that the store holds; it replaces whatever somebody else has put in its place
   * @param epochVersion from `readConfig`
   * @returns "conflict" when somebody else was first
   */
  advanceCharter(
    next: SignedCharter,
    epochVersion: bigint,
    options?: AbortOptions,
  ): Promise<"changed" | "conflict">;
  /**
   * Commits many transactions in as few round trips as the store allows, each
   * with its own guards and its own outcome, in order. Transactions must differ.
   * @param epochVersion from `readConfig`; when the epoch has moved on every commit is a conflict.
   * @param options.ask a batch to put before the trustees in the same revision, if all the commits succeed.
   * A store may leave it out, as when that takes several Txns. The change stream tells.
   */
  commit(
    commits: readonly TxCommit[],
    epochVersion: bigint,
    options?: AbortOptions & { readonly ask?: Batch | undefined },
  ): Promise<readonly CommitOutcome[]>;
  /**
   * Writes a ban and its violation over whatever stands in their places.
   * @param version of the ban's key, from `readBans`; 0 when there is none
   * @returns false when the key has changed since: nothing was written
   */
  restoreBan(entry: StandaloneViolation, version: bigint, options?: AbortOptions): Promise<boolean>;
}

/** What an adapter implements. A part that only reads asks for a `TallyFeed`. */
export interface TallyStore extends TallyFeed, TallyRecorder, Partial<OpenIndex>, Lifecycle {}

/** How much of a transaction is purged: its votes and counters, or its status and record too. The decision, violations and bans never are. */
export type PurgeLevel = "votes" | "all";

export interface PurgeRequest {
  readonly txId: TxId;
  readonly level: PurgeLevel;
  /** Everything up to this revision is in history: what was written to the transaction after it is not lost by a purge. */
  readonly throughRevision: bigint;
}

export type PurgeOutcome =
  | "purged"
  /** There was nothing of it any more. */
  | "gone"
  /** Not CONFIRMED or ABORTED_BYZANTINE, changed after `throughRevision`, or changed just now: nothing was done. */
  | "kept"
  /** The store is full and takes no guarded writes: the votes are gone, and the purge is to be repeated when it takes them again. */
  | "freed";

export interface CompactOptions extends AbortOptions {
  /** Resolves before the space is free. Freeing it takes longer the more keys the store holds. */
  readonly inBackground?: boolean;
}

export interface TallyStorage {
  /** What the database files take, of the largest member. */
  readonly dbSizeBytes: number;
  /** What of it is in use; the rest is free for new data. */
  readonly dbSizeInUseBytes: number;
  /** At what size of the files writes are refused; null when it is not known. */
  readonly quotaBytes: number | null;
  /** Alarms that are raised, such as NOSPACE. */
  readonly alarms: readonly string[];
}

/**
 * What an operator's collector does to the tally. Needs no more than the tally's own
 * rights, but `storage`, `compact`, `defragment` and `disarm` concern the whole store, whoever else uses it.
 */
export interface TallyMaintenance extends Partial<OpenIndex> {
  /**
   * Purges settled transactions, each in one guarded step: a commit that comes first wins and the transaction is kept,
   * one that comes later finds its guard void. Writes the decision if it is missing. Idempotent. One outcome per request, in order.
   */
  purge(
    requests: readonly PurgeRequest[],
    options?: AbortOptions,
  ): Promise<readonly PurgeOutcome[]>;
  /**
   * Removes an undecided transaction with its votes in one step, and leaves no decision: the id may open again. Its violations stay.
   * @returns false when it is not of this version any more, or is decided or claimed
   */
  drop(txId: TxId, version: bigint, options?: AbortOptions): Promise<boolean>;
  /** Transactions that have a status. Linear in their number. */
  countTransactions(options?: AbortOptions): Promise<number>;
  /** Of the members that answer; rejects when none does. */
  storage(options?: AbortOptions): Promise<TallyStorage>;
  /** Forgets all history before this revision. @returns false when it was forgotten before. */
  compact(revision: bigint, options?: CompactOptions): Promise<boolean>;
  /** Gives free pages back to the file system, one member after the other, the leader last. A member answers nothing meanwhile; one that is down is passed over. */
  defragment(options?: AbortOptions): Promise<void>;
  /** Ends NOSPACE alarms; a store that is still full raises them again. @returns how many there were */
  disarm(options?: AbortOptions): Promise<number>;
}

/**
 * Leadership over a name, for as long as a lease lives. For efficiency only:
 * a paused leader may believe in it a little longer than is true.
 */
export interface Election {
  /**
   * Waits until this process leads, then runs `lead` with a signal that is aborted when the lease is lost.
   * Resolves when `lead` does. Rejects when `options.signal` aborts while waiting. A store that is away is waited for.
   */
  campaign<T>(
    name: string,
    candidate: string,
    ttlSeconds: number,
    lead: (lost: AbortSignal) => Promise<T>,
    options?: AbortOptions,
  ): Promise<T>;
  /** Who leads now. */
  leader(name: string, options?: AbortOptions): Promise<string | null>;
}
