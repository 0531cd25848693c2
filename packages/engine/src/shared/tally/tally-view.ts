import {
  addViolation,
  applyWrites,
  assert,
  countVotes,
  emptySnapshot,
  type EvidenceGrade,
  type FinalDecision,
  isArchived,
  isSettled,
  LIMITS,
  type NodeId,
  type PeerId,
  type SignedVote,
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
import type { BanEntry, Change, ChangeSet, Presence, VersionedSnapshot } from "@quorate/ports";

/** Shared by all that have no votes or no violations. Never changed. */
const NONE: ReadonlyMap<never, never> = new Map<never, never>();

interface Entry {
  status: TxStatus | null;
  record: TxRecord | null;
  readonly votes: Map<NodeId, SignedVote>;
  violations: TxSnapshot["violations"];
  claim: Value | null;
  decision: FinalDecision | null;
  version: bigint;
  /** Everything up to this revision is in it. */
  asOf: bigint;
  /** False when the view joined in the middle: then it must not be decided upon. */
  complete: boolean;
  /** When `waitsMs` first saw its status. */
  since: { readonly status: TxStatus; readonly atMs: number } | undefined;
}

/**
 * This node's picture of the tally, folded from the store's change stream.
 * It may lag; it never lies about a version: a commit decided on a stale entry
 * fails its guard and comes back with the fresh state.
 */
export class TallyView {
  readonly #entries = new Map<TxId, Entry>();
  /** Those of them that are CONFIRMED, oldest first. */
  readonly #confirmed = new Set<TxId>();
  readonly #bans = new Map<PeerId, BanEntry>();
  readonly #grades = new Map<PeerId, EvidenceGrade>();
  readonly #presence = new Map<PeerId, Presence>();
  readonly #entriesMax: number;
  #revision = 0n;
  /** The last lookup. Callers ask several things of one id, and a large map misses the CPU's cache. */
  #lastId = "";
  #last: Entry | undefined;

  constructor(options: { readonly entriesMax?: number } = {}) {
    this.#entriesMax = options.entriesMax ?? LIMITS.viewTransactionsMax;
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

  /** Ids of the transactions in view with a given status. Linear; for status pages and start-up. */
  withStatus(status: TxStatus): TxId[] {
    const txIds: TxId[] = [];
    this.#entries.forEach((entry, txId) => entry.status === status && txIds.push(txId));
    return txIds;
  }

  /** For how many ms each id has had this status, since the call that first saw it so. The times in etcd are anybody's word. */
  waitsMs(status: TxStatus, nowMs: number): number[] {
    const [waits, look] = [[] as number[], { status, atMs: nowMs }];
    for (const entry of this.#entries.values())
      if (entry.status === status) {
        if (entry.since?.status !== status) entry.since = look;
        waits.push(nowMs - entry.since.atMs);
      } else if (entry.since?.status === status) entry.since = undefined;
    return waits;
  }

  /** The transactions that changed last, newest first. Default: all in view. */
  recent(limit = Infinity): TxId[] {
    return [...this.#entries.keys()].slice(-limit).reverse();
  }

  /** Presence as read at start-up, before the stream begins. */
  load(presence: readonly Presence[]): void {
    for (const p of presence) this.#presence.set(p.peerId, p);
  }

  /** A transaction that was there before the stream began: known, but not in full. */
  noteExisting(txId: TxId, status: TxStatus, record: TxRecord): void {
    if (this.#entries.has(txId)) return;
    this.#put(txId, { ...newEntry(), status, record, complete: false });
  }

  status(txId: TxId): TxStatus | null {
    const entry = this.#get(txId);
    return entry === undefined ? null : withClaim(entry).status;
  }

  /**
   * Whether the vote completes a violation on an id that is not claimed yet. It is against the
   * threshold, is a trustee's second value, or makes the threshold against a recorded vote.
   * Such a vote must be recorded at once, and within the settle window.
   */
  isDissent({ txId, nodeId, value }: Pick<Vote, "txId" | "nodeId" | "value">, t: number): boolean {
    const entry = this.#get(txId);
    if (entry?.status === "THRESHOLD_REACHED") return entry.record?.value !== value;
    if (entry?.status !== "COLLECTING") return false;
    const own = entry.votes.get(nodeId);
    if (own !== undefined || entry.votes.size < t) return (own?.vote.value ?? value) !== value;
    return (countVotes(entry.votes.values()).get(value) ?? 0) === t - 1;
  }

  record(txId: TxId): TxRecord | null {
    return this.#get(txId)?.record ?? null;
  }

  votes(txId: TxId): ReadonlyMap<NodeId, SignedVote> {
    return this.#get(txId)?.votes ?? NONE;
  }

  violations(txId: TxId): ReadonlyMap<NodeId, ReadonlySet<ViolationType>> {
    return this.#get(txId)?.violations ?? NONE;
  }

  /** Whether it is known here that the transaction's votes are archived. */
  isArchived(txId: TxId): boolean {
    const entry = this.#get(txId);
    return entry !== undefined && entry.complete && isArchived(entry);
  }

  /**
   * What to decide on: the snapshot in view, the empty one for a transaction that
   * was never seen, or null when the store must be asked.
   */
  snapshot(txId: TxId): VersionedSnapshot | null {
    const entry = this.#get(txId);
    if (entry === undefined)
      return { snapshot: emptySnapshot(txId), version: 0n, revision: this.#revision };
    if (!entry.complete) return null;
    const { status, record, votes, violations, claim, decision, version } = entry;
    const snapshot = { txId, status, record, votes, violations, claim, decision };
    return { snapshot, version, revision: this.#revision };
  }

  /** Takes over a state that was read or written directly, if it is newer than what is in view. */
  adopt(fresh: VersionedSnapshot): void {
    const { txId, status, record, votes, violations, claim, decision } = fresh.snapshot;
    const entry = this.#get(txId);
    // A read that was overtaken by the stream would hide what the stream has brought since.
    if (entry !== undefined && entry.asOf > fresh.revision) return;
    // Of an archived one there is nothing but its decision, and that must be known: it would look like a new one.
    if (fresh.version === 0n && entry === undefined && !isArchived(fresh.snapshot)) return;
    this.#put(txId, {
      status,
      record,
      votes: new Map(votes),
      violations: violations.size === 0 ? NONE : copyOf(violations),
      claim,
      decision,
      version: fresh.version,
      asOf: fresh.revision,
      complete: true,
      since: undefined,
    });
  }

  /** As if it had been pushed out by newer ones. */
  forget(txId: TxId): void {
    this.#lastId = "";
    this.#confirmed.delete(txId);
    this.#entries.delete(txId);
  }

  /** Takes over this node's own commit before the stream brings it back. */
  adoptCommit(base: VersionedSnapshot, writes: TxWrites, revision: bigint): void {
    const violations = copyOf(base.snapshot.violations);
    for (const v of writes.violations) addViolation(violations, v.nodeId, v.type);
    const { txId } = writes;
    // One that was recorded by itself meanwhile fails no guard of ours, and is not in what we decided on.
    for (const [node, types] of this.violations(txId))
      for (const type of types) addViolation(violations, node, type);
    const snapshot = { ...applyWrites(base.snapshot, writes), violations };
    this.adopt({ snapshot, version: revision, revision });
  }

  /** Folds one revision in. @returns the transactions that it touched. */
  apply(set: ChangeSet): ReadonlySet<TxId> {
    assert(set.revision > this.#revision, "revisions come in order");
    this.#revision = set.revision;
    const [touched, skip] = [new Set<TxId>(), new Set<TxId>()];
    // Status first: it says whether the other changes of this revision are news.
    const statuses = set.changes.filter(({ kind }) => kind === "status");
    const changes = statuses.concat(set.changes.filter(({ kind }) => kind !== "status"));
    for (const change of changes) {
      if (change.kind === "ban") this.setBan(change.peerId, change.ban);
      else if (change.kind === "presence") {
        if (change.presence === null) this.#presence.delete(change.peerId);
        else this.#presence.set(change.peerId, change.presence);
      } else if ("txId" in change) {
        touched.add(change.txId);
        if (change.kind === "status" && !this.#openOrAdvance(change, set.revision))
          skip.add(change.txId);
        if (!skip.has(change.txId)) this.#applyToEntry(change);
      } else if (change.kind === "violation") {
        const { txId, nodeId, type } = change.violation;
        if (nodeId === null || skip.has(txId)) continue;
        // Not open yet, or not in view: whoever decides on it asks the store.
        const entry = this.#get(txId) ?? { ...newEntry(), complete: false };
        const violations = copyOf(entry.violations);
        addViolation(violations, nodeId, type);
        entry.violations = violations;
        if (!this.#entries.has(txId)) this.#put(txId, entry);
        else {
          // Nothing that was read before it may hide it.
          if (entry.asOf < set.revision) entry.asOf = set.revision;
          // One that is recorded by itself comes without the transaction's status.
          touched.add(txId);
        }
      }
    }
    return touched;
  }

  /** @returns false when the entry already holds this revision. */
  #openOrAdvance(change: Extract<Change, { kind: "status" }>, revision: bigint): boolean {
    const entry = this.#get(change.txId);
    if (entry !== undefined && entry.complete && entry.asOf >= revision) return false;
    if (change.status === null) {
      // Purged. Kept as what it is now, so that no read that is on its way brings back what it was.
      if (entry === undefined) return false;
      const { decision } = entry;
      this.#put(change.txId, { ...newEntry(), decision, complete: !!decision, asOf: revision });
      return false;
    }
    const isAccused = entry !== undefined && entry.status === null && entry.violations.size > 0;
    const next = (change.created && !isAccused) || entry === undefined ? newEntry() : entry;
    if (next !== entry) next.complete = change.created;
    next.status = change.status;
    next.version = next.asOf = revision;
    // Put again, at the end: eviction takes what has been quiet longest.
    this.#put(change.txId, next);
    return true;
  }

  #applyToEntry(change: Extract<Change, { txId: TxId }>): void {
    const entry = this.#get(change.txId);
    if (entry === undefined) return;
    if (change.kind === "record") entry.record = change.record;
    else if (change.kind === "vote") entry.votes.set(change.vote.vote.nodeId, change.vote);
    else if (change.kind === "claim") entry.claim = change.value;
    else if (change.kind === "decision") entry.decision = change.decision;
    // Only what is decided is ever archived, and the decision may be older than this view.
    else if (change.kind === "archived") {
      entry.votes.clear();
      if (entry.decision === null) entry.complete = false;
    }
  }

  #get(txId: TxId): Entry | undefined {
    if (txId !== this.#lastId) this.#last = this.#entries.get(txId);
    this.#lastId = txId;
    return this.#last;
  }

  #put(txId: TxId, entry: Entry): void {
    // A writer of etcd must not end a wait by making the status anew.
    entry.since = this.#get(txId)?.since;
    this.forget(txId);
    this.#entries.set(txId, entry);
    if (entry.status === "CONFIRMED") this.#confirmed.add(txId);
    if (this.#entries.size <= this.#entriesMax) return;
    // Many at once: to find the first entry, V8 walks over all that were deleted.
    const surplus = Math.ceil(this.#entriesMax / 100);
    // A backlog is older than what is confirmed, and still has to be signed. The newest are yet to be seen in the contract.
    if (this.#confirmed.size > 10 * surplus) {
      for (const id of this.#confirmed.values().take(surplus)) this.forget(id);
      return;
    }
    const oldest = [...this.#entries.entries().take(surplus + 63)];
    // Settled ones go first. Without a status but decided it is what is left of a purged one.
    const rank = ([, e]: [TxId, Entry]): number =>
      isSettled(e.status) || (e.status === null && e.decision !== null) ? 0 : 1;
    // One may come back. It then looks like a new one, and the guard of its first commit says that it is not.
    for (const [id] of oldest.sort((a, b) => rank(a) - rank(b)).slice(0, surplus)) this.forget(id);
  }

  /** Only for bans that were verified. @param ban null when it has ended */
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
    votes: new Map(),
    violations: NONE,
    claim: null,
    decision: null,
    version: 0n,
    asOf: 0n,
    complete: true,
    since: undefined,
  };
}

const copyOf = (violations: TxSnapshot["violations"]): Map<NodeId, Set<ViolationType>> =>
  new Map([...violations].map(([nodeId, types]) => [nodeId, new Set(types)]));
