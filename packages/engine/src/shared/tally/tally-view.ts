import {
  addViolation,
  applyWrites,
  assert,
  type EvidenceGrade,
  emptySnapshot,
  type FinalDecision,
  isArchived,
  isSettled,
  LIMITS,
  type NodeId,
  type PeerId,
  Tally,
  type TxId,
  type TxRecord,
  type TxSnapshot,
  type TxStatus,
  type TxWrites,
  type Value,
  type ViolationType,
  type Vote,
  withClaim,
} from "@quorate/core";
import type { BanEntry, Change, ChangeSet, Presence, VersionedSnapshot } from "@quorate/core/ports";

/** An empty map shared by all entries without violations. Never mutated. */
const NONE: ReadonlyMap<never, never> = new Map<never, never>();

interface Entry {
  status: TxStatus | null;
  record: TxRecord | null;
  votes: Tally;
  violations: TxSnapshot["violations"];
  claim: Value | null;
  decision: FinalDecision | null;
  version: bigint;
  /** The entry includes all changes up to this revision. */
  asOf: bigint;
  /**
   * False if this cache missed the id's earlier changes. Then no decision may be based on this
   * entry.
   */
  complete: boolean;
  /** False once the votes were dropped to save memory. The other fields remain right. */
  hasAllVotes: boolean;
  /**
   * How the id came here. `opening`: the stream has shown it from its start. `lookup`: it had ended
   * before, and was only read from the store, as when a user asks for it.
   */
  origin: "opening" | "lookup" | "other";
  /** When `waitsMs` first saw the entry with this status. */
  since: { readonly status: TxStatus; readonly atMs: number } | undefined;
}

/**
 * This process's in-memory cache of the tally, built from the store's change stream. It may lag,
 * but each entry's version matches its content. So a commit based on a stale entry fails its guard,
 * and returns the fresh state.
 */
export class TallyView {
  readonly #entries = new Map<TxId, Entry>();
  /** The ids of the CONFIRMED entries, oldest first. */
  readonly #confirmed = new Set<TxId>();
  readonly #bans = new Map<PeerId, BanEntry>();
  readonly #grades = new Map<PeerId, EvidenceGrade>();
  readonly #presence = new Map<PeerId, Presence>();
  readonly #entriesMax: number;
  readonly #votesMax: number;
  /** The number of votes in all entries. */
  #votes = 0;
  #revision = 0n;
  /** The stream has skipped the revisions up to this one, so it can't complete an older read. */
  #skippedThrough = 0n;
  /**
   * Caches the last lookup. Callers make several queries about one id, and lookups in a large map
   * miss the CPU cache.
   */
  #lastId = "";
  #last: Entry | undefined;

  constructor(options: { readonly entriesMax?: number; readonly votesMax?: number } = {}) {
    this.#entriesMax = options.entriesMax ?? LIMITS.viewTransactionsMax;
    this.#votesMax = options.votesMax ?? LIMITS.viewVotesMax;
  }

  get revision(): bigint {
    return this.#revision;
  }

  get bans(): ReadonlyMap<PeerId, EvidenceGrade> {
    return this.#grades;
  }

  get banRecords(): ReadonlyMap<PeerId, BanEntry> {
    return this.#bans;
  }

  get presence(): ReadonlyMap<PeerId, Presence> {
    return this.#presence;
  }

  /**
   * The cached ids with a given status. Takes linear time, so it is for status pages and start-up.
   */
  withStatus(status: TxStatus): TxId[] {
    const txIds: TxId[] = [];
    this.#entries.forEach((entry, txId) => entry.status === status && txIds.push(txId));
    return txIds;
  }

  /**
   * Returns how long each id has had this status, in ms, counted from the first call that saw it.
   * The times stored in etcd are not used, because any writer can forge them.
   */
  waitsMs(status: TxStatus, nowMs: number): number[] {
    const [waits, look] = [[] as number[], { status, atMs: nowMs }];
    for (const entry of this.#entries.values())
      if (entry.status === status) {
        if (entry.since?.status !== status) entry.since = look;
        waits.push(nowMs - entry.since.atMs);
      } else if (entry.since?.status === status) entry.since = undefined;
    return waits;
  }

  /** The ids that changed last, newest first. Default: all cached ids. */
  recent(limit = Infinity): TxId[] {
    return [...this.#entries.keys()].slice(-limit).reverse();
  }

  /** Whether the stream has shown the id from its first vote. Only those are a fair sample. */
  sawOpening(txId: TxId): boolean {
    return this.#get(txId)?.origin === "opening";
  }

  /** Whether the id is here only because it was read after its end. It may be of any age. */
  wasLookedUp(txId: TxId): boolean {
    return this.#get(txId)?.origin === "lookup";
  }

  /**
   * Loads the presence records (which nodes are online) that were read at start-up, before the
   * change stream begins.
   */
  load(presence: readonly Presence[]): void {
    for (const p of presence) this.#presence.set(p.peerId, p);
  }

  /**
   * Forgets all ids and presence records, because the change stream skips to this revision. Bans
   * stay in force.
   */
  skipTo(revision: bigint): void {
    this.#revision = revision;
    this.#skippedThrough = revision;
    this.#lastId = "";
    this.#votes = 0;
    this.#entries.clear();
    this.#confirmed.clear();
    this.#presence.clear();
  }

  /** Adds an incomplete entry for an id that existed before the stream began. */
  noteExisting(txId: TxId, status: TxStatus, record: TxRecord): void {
    if (this.#entries.has(txId)) return;
    this.#put(txId, { ...newEntry(), status, record, complete: false });
  }

  status(txId: TxId): TxStatus | null {
    const entry = this.#get(txId);
    return entry === undefined ? null : withClaim(entry).status;
  }

  /**
   * Whether the vote completes a violation on an id whose result is not claimed yet: it contradicts
   * a value with t votes, is a trustee's second value, or brings a value to t against a recorded
   * vote. Such a vote must be recorded at once, before the time for dissent ends.
   */
  isDissent({ txId, nodeId, value }: Pick<Vote, "txId" | "nodeId" | "value">, t: number): boolean {
    const entry = this.#get(txId);
    if (entry?.status === "THRESHOLD_REACHED") return entry.record?.value !== value;
    if (entry?.status !== "COLLECTING") return false;
    const own = entry.votes.get(nodeId);
    if (own !== undefined || entry.votes.size < t) return (own?.vote.value ?? value) !== value;
    return entry.votes.countOf(value) === t - 1;
  }

  record(txId: TxId): TxRecord | null {
    return this.#get(txId)?.record ?? null;
  }

  votes(txId: TxId): Tally {
    return this.#get(txId)?.votes ?? Tally.EMPTY;
  }

  violations(txId: TxId): ReadonlyMap<NodeId, ReadonlySet<ViolationType>> {
    return this.#get(txId)?.violations ?? NONE;
  }

  /** Whether this cache knows that the id's votes have been purged (archived). */
  isArchived(txId: TxId): boolean {
    const entry = this.#get(txId);
    return entry !== undefined && entry.complete && entry.hasAllVotes && isArchived(entry);
  }

  /**
   * Returns the snapshot to decide on. It is empty for an unknown id, and null if the entry is
   * incomplete or lacks votes, so that the store must be read.
   */
  snapshot(txId: TxId): VersionedSnapshot | null {
    const entry = this.#get(txId);
    if (entry === undefined)
      return { snapshot: emptySnapshot(txId), version: 0n, revision: this.#revision };
    return entry.complete && entry.hasAllVotes ? this.#snapshotOf(txId, entry) : null;
  }

  /**
   * Returns an id whose votes this cache has dropped, as if it had none. Null for any other id. Use
   * it only for a write that does not depend on votes, and never adopt that commit.
   */
  snapshotWithoutVotes(txId: TxId): VersionedSnapshot | null {
    const entry = this.#get(txId);
    if (entry === undefined || !entry.complete || entry.hasAllVotes) return null;
    return this.#snapshotOf(txId, { ...entry, votes: Tally.EMPTY });
  }

  #snapshotOf(txId: TxId, entry: Entry): VersionedSnapshot {
    const { status, record, votes, violations, claim, decision, version } = entry;
    const snapshot = { txId, status, record, votes, violations, claim, decision };
    return { snapshot, version, revision: this.#revision };
  }

  /** Stores a snapshot from a direct read or write, unless this cache already has a newer one. */
  adopt(fresh: VersionedSnapshot): void {
    if (fresh.revision < this.#skippedThrough) return;
    const { txId, status, record, votes, violations, claim, decision } = fresh.snapshot;
    const entry = this.#get(txId);
    // The stream has overtaken this read, so adopting it would undo newer changes.
    if (entry !== undefined && entry.asOf > fresh.revision) return;
    // Skip ids that the store lacks. An archived id has only its decision left, but must be kept or
    // it would look new.
    if (fresh.version === 0n && entry === undefined && !isArchived(fresh.snapshot)) return;
    this.#put(txId, {
      status,
      record,
      votes: Tally.of(votes),
      violations: violations.size === 0 ? NONE : copyOf(violations),
      claim,
      decision,
      version: fresh.version,
      asOf: fresh.revision,
      complete: true,
      hasAllVotes: true,
      origin:
        entry?.origin ?? (status === "SUBMITTED" || status === "CONFIRMED" ? "lookup" : "other"),
      since: undefined,
    });
    this.#limitVotes();
  }

  /** Removes an id from this cache, as an eviction does. */
  forget(txId: TxId): void {
    this.#votes -= this.votes(txId).size;
    this.#lastId = "";
    this.#confirmed.delete(txId);
    this.#entries.delete(txId);
  }

  /** Applies this node's own commit before the stream delivers it. */
  adoptCommit(base: VersionedSnapshot, writes: TxWrites, revision: bigint): void {
    const violations = copyOf(base.snapshot.violations);
    for (const v of writes.violations) addViolation(violations, v.nodeId, v.type);
    const { txId } = writes;
    // Keep violations that were recorded separately meanwhile. They do not fail our guards, and are
    // missing from `base`.
    for (const [node, types] of this.violations(txId))
      for (const type of types) addViolation(violations, node, type);
    // Likewise keep the votes that a writer has put without a status. The stream won't repeat them.
    const known = this.snapshot(txId);
    const isCurrent = base.version > 0n && [base.version, revision].includes(known?.version ?? 0n);
    const votes = isCurrent ? this.votes(txId) : base.snapshot.votes;
    const snapshot = { ...applyWrites({ ...base.snapshot, votes }, writes), violations };
    this.adopt({ snapshot, version: revision, revision });
  }

  /**
   * Applies one revision.
   * @returns the ids that it touched
   */
  apply(set: ChangeSet): ReadonlySet<TxId> {
    assert(set.revision > this.#revision, "revisions come in order");
    this.#revision = set.revision;
    const [touched, skip] = [new Set<TxId>(), new Set<TxId>()];
    // Apply statuses first, because they determine whether the entry already has this revision's
    // other changes.
    for (const change of set.changes) {
      if (change.kind !== "status") continue;
      touched.add(change.txId);
      if (!this.#openOrAdvance(change, set.revision)) skip.add(change.txId);
    }
    let lastId = "";
    for (const change of set.changes) {
      if (change.kind === "ban") this.setBan(change.peerId, change.ban);
      else if (change.kind === "presence") {
        if (change.presence === null) this.#presence.delete(change.peerId);
        else this.#presence.set(change.peerId, change.presence);
      } else if (change.kind === "vote" || "txId" in change) {
        const { txId } = change;
        if (txId !== lastId) touched.add(txId);
        lastId = txId;
        if (skip.size === 0 || !skip.has(txId)) this.#applyToEntry(change);
      } else if (change.kind === "violation") {
        const { txId, nodeId, type } = change.violation;
        if (nodeId === null || skip.has(txId)) continue;
        // If the id is not open yet or not in this cache, the entry is incomplete, so a decision
        // reads the store.
        const entry = this.#get(txId) ?? { ...newEntry(), complete: false };
        const violations = copyOf(entry.violations);
        addViolation(violations, nodeId, type);
        entry.violations = violations;
        if (!this.#entries.has(txId)) this.#put(txId, entry);
        else {
          // Advance `asOf`, so that an older read can't overwrite this violation.
          if (entry.asOf < set.revision) entry.asOf = set.revision;
          // A separately recorded violation comes without a status change, so mark the id as
          // touched here.
          touched.add(txId);
        }
      }
    }
    this.#limitVotes();
    return touched;
  }

  /** @returns false when the entry already holds this revision. */
  #openOrAdvance(change: Extract<Change, { kind: "status" }>, revision: bigint): boolean {
    const entry = this.#get(change.txId);
    // A read or this node's own commit may have brought the id before the stream did.
    if (entry !== undefined && change.created) entry.origin = "opening";
    if (entry !== undefined && entry.complete && entry.asOf >= revision) return false;
    if (change.status === null) {
      // The id was purged. Keep an empty entry, so that a read in flight can't restore the old
      // state.
      if (entry === undefined) return false;
      const { decision } = entry;
      this.#put(change.txId, { ...newEntry(), decision, complete: !!decision, asOf: revision });
      return false;
    }
    const isAccused = entry !== undefined && entry.status === null && entry.violations.size > 0;
    const next = (change.created && !isAccused) || entry === undefined ? newEntry() : entry;
    if (next !== entry) next.complete = change.created;
    if (change.created) next.origin = "opening";
    next.status = change.status;
    next.version = next.asOf = revision;
    // Reinsert at the end, because eviction removes the entries that changed least recently.
    this.#put(change.txId, next);
    return true;
  }

  #applyToEntry(change: Extract<Change, { txId: TxId }>): void {
    const entry = this.#get(change.txId);
    if (entry === undefined) return;
    if (change.kind === "vote") this.#setVotes(entry, entry.votes.with(change.vote));
    else if (change.kind === "record") entry.record = change.record;
    else if (change.kind === "claim") entry.claim = change.value;
    else if (change.kind === "decision") entry.decision = change.decision;
    // Only decided ids are archived. If this cache missed the decision, the entry is incomplete.
    else if (change.kind === "archived") {
      this.#setVotes(entry, Tally.EMPTY);
      entry.hasAllVotes = true;
      if (entry.decision === null) entry.complete = false;
    }
  }

  /**
   * Drops the votes of confirmed ids, and then those of the ids that changed least recently. It
   * frees a tenth at once, because it walks over all entries.
   */
  #limitVotes(): void {
    if (this.#votes <= this.#votesMax) return;
    for (const isConfirmed of [true, false])
      for (const entry of this.#entries.values()) {
        if (this.#votes <= 0.9 * this.#votesMax) return;
        if (entry.votes.size === 0 || (entry.status === "CONFIRMED") !== isConfirmed) continue;
        this.#setVotes(entry, Tally.EMPTY);
        entry.hasAllVotes = false;
      }
  }

  #setVotes(entry: Entry, votes: Tally): void {
    this.#votes += votes.size - entry.votes.size;
    entry.votes = votes;
  }

  #get(txId: TxId): Entry | undefined {
    if (txId !== this.#lastId) this.#last = this.#entries.get(txId);
    this.#lastId = txId;
    return this.#last;
  }

  #put(txId: TxId, entry: Entry): void {
    // Keep `since`, so that a writer of etcd can't reset the waiting time by recreating the status.
    entry.since = this.#get(txId)?.since;
    this.forget(txId);
    this.#entries.set(txId, entry);
    this.#votes += entry.votes.size;
    if (entry.status === "CONFIRMED") this.#confirmed.add(txId);
    if (this.#entries.size <= this.#entriesMax) return;
    // Evict in bulk, because V8 walks over all deleted entries to find a map's first one.
    const surplus = Math.ceil(this.#entriesMax / 100);
    // Evict the oldest confirmed ids first. Unconfirmed ids in a backlog may be older, but still
    // have to be signed. The newest confirmed ids stay, because they have yet to be verified in the
    // contract.
    if (this.#confirmed.size > 10 * surplus) {
      for (const id of this.#confirmed.values().take(surplus)) this.forget(id);
      return;
    }
    const oldest = [...this.#entries.entries().take(surplus + 63)];
    // Evict settled and purged ids before open ones. A purged id has a decision but no status.
    const rank = ([, e]: [TxId, Entry]): number =>
      isSettled(e.status) || (e.status === null && e.decision !== null) ? 0 : 1;
    // An evicted id may return. It then looks new, but its first commit fails its guard and gets
    // the stored state.
    for (const [id] of oldest.sort((a, b) => rank(a) - rank(b)).slice(0, surplus)) this.forget(id);
  }

  /**
   * Sets a ban, which must already be verified.
   * @param ban null if the ban has ended
   */
  setBan(peer: PeerId, ban: BanEntry | null): void {
    if (ban === null) {
      this.#bans.delete(peer);
      this.#grades.delete(peer);
    } else {
      this.#bans.set(peer, ban);
      this.#grades.set(peer, ban.grade);
    }
  }
}

function newEntry(): Entry {
  return {
    status: null,
    record: null,
    votes: Tally.EMPTY,
    violations: NONE,
    claim: null,
    decision: null,
    version: 0n,
    asOf: 0n,
    complete: true,
    hasAllVotes: true,
    origin: "other",
    since: undefined,
  };
}

const copyOf = (violations: TxSnapshot["violations"]): Map<NodeId, Set<ViolationType>> =>
  new Map([...violations].map(([nodeId, types]) => [nodeId, new Set(types)]));
