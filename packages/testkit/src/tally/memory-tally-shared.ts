import {
  assert,
  type Batch,
  type Bytes32,
  type Charter,
  type Epoch,
  type EvmAddress,
  type FinalDecision,
  LIMITS,
  type NodeId,
  type PeerId,
  type Receipt,
  type Signature,
  type SignedCharter,
  type TxId,
  type TxRecord,
  type TxStatus,
  type Value,
  type VerifiedVote,
} from "@quorate/core";
import {
  type BanEntry,
  type Change,
  type ChangeSet,
  type Clock,
  type ClusterConfig,
  type Presence,
  type StandaloneViolation,
  StoreError,
  type TallyStorage,
} from "@quorate/ports";

export type OpenViolation = StandaloneViolation["violation"];

/** One transaction as the server holds it. */
export interface TxState {
  created: bigint;
  version: bigint;
  status: TxStatus;
  record: TxRecord | null;
  readonly votes: Map<NodeId, VerifiedVote>;
  readonly violations: Map<string, OpenViolation>;
  claim: Value | null;
  decision: FinalDecision | null;
}

interface Lease {
  readonly ttlSeconds: number;
  cancelExpiry: () => void;
  readonly onEnd: (() => void)[];
}

/** What all clients of one in-memory tally share: the "server". Synchronous; each mutation is one revision. */
export class SharedTally {
  readonly #clock: Clock;
  /** As etcd's cluster id: a restored snapshot has another. */
  readonly lineage: string;
  #revision = 1n;
  #compacted = 0n;
  readonly #history: ChangeSet[] = [];
  readonly #waiting = new Set<() => void>();
  readonly #leases = new Map<number, Lease>();
  #leaseCount = 0;
  readonly transactions: Map<TxId, TxState> = new Map();
  /** Decisions of transactions that are purged to the last; they stand for ever. */
  readonly tombstones: Map<TxId, FinalDecision> = new Map();
  /** What the files would take, and the quota: set by tests. Writes are refused while an alarm is raised. */
  storage: TallyStorage = { dbSizeBytes: 0, dbSizeInUseBytes: 0, quotaBytes: null, alarms: [] };
  readonly strayViolations: Map<string, OpenViolation> = new Map();
  readonly bans: Map<PeerId, { readonly ban: BanEntry; readonly version: bigint }> = new Map();
  /** What was put together, by node, run and first sequence number; the last written is the last. */
  readonly receipts: Map<
    string,
    { readonly receipts: readonly Receipt[]; readonly untilMs: number }
  > = new Map();
  readonly presences: Map<PeerId, { readonly presence: Presence; readonly leaseId: number }> =
    new Map();
  /** Candidates by leadership, oldest first. */
  readonly queues: Map<string, { readonly candidate: string; readonly leaseId: number }[]> =
    new Map();
  config: ClusterConfig | null = null;
  readonly proposals: Map<
    Bytes32,
    { readonly charter: Charter; readonly signatures: Map<EvmAddress, Signature> }
  > = new Map();
  /** Oldest first. */
  readonly batches: Map<
    Bytes32,
    { readonly batch: Batch; readonly signatures: Map<EvmAddress, Signature> }
  > = new Map();
  readonly #observers: ((set: ChangeSet) => void)[] = [];

  constructor(dependencies: { readonly clock: Clock }, lineage = "memory") {
    this.#clock = dependencies.clock;
    this.lineage = lineage;
  }

  get compacted(): bigint {
    return this.#compacted;
  }

  get revision(): bigint {
    return this.#revision;
  }

  /** The revision that the mutation under way will have. */
  get nextRevision(): bigint {
    return this.#revision + 1n;
  }

  /** Ends a mutation: all of it is one revision. */
  publish(changes: readonly Change[]): void {
    this.#revision++;
    const set = { revision: this.#revision, changes };
    this.#history.push(set);
    for (const observer of this.#observers) observer(set);
    this.#wake();
  }

  /** Calls back with each revision in the moment in which it comes to be, before any client knows of it. */
  observe(observer: (set: ChangeSet) => void): void {
    this.#observers.push(observer);
  }

  /** Writes what no store would: forged or unreadable keys, as watchers see them. */
  inject(changes: readonly Change[]): void {
    this.publish(changes);
  }

  /** Forgets history before `revision`; watchers that need it get CORRUPT. */
  compact(revision: bigint): void {
    assert(revision <= this.#revision, "only the past can be compacted");
    while (this.#history[0] !== undefined && this.#history[0].revision < revision)
      this.#history.shift();
    this.#compacted = revision;
    this.#wake();
  }

  /** Puts a charter in force, whatever it follows; the proposals of the epoch before go. */
  setConfig(charter: Charter, signatures: readonly Signature[] = []): void {
    const before = (this.config?.signed ?? []).filter((one) => one.charter.epoch < charter.epoch);
    this.proposals.clear();
    this.#keepCharters([...before, { charter, signatures }], this.nextRevision);
  }

  /** Puts back what is missing of these charters, up to the one in force. */
  restoreCharters(known: readonly SignedCharter[]): void {
    const { signed: held = [], set, epochVersion = this.nextRevision } = this.config ?? {};
    const isIn = (charters: readonly SignedCharter[], { charter }: SignedCharter): boolean =>
      charters.some((one) => one.charter.fingerprint === charter.fingerprint);
    const lost = known.filter(
      (one) => !isIn(held, one) && one.charter.epoch <= (set ?? one.charter).epoch,
    );
    if (lost.length === 0) return;
    const kept = held.filter(({ charter }) => lost.every((l) => l.charter.epoch !== charter.epoch));
    this.#keepCharters(
      [...kept, ...lost].sort((a, b) => a.charter.epoch - b.charter.epoch),
      epochVersion,
    );
  }

  /** Takes charters away, as whoever reaches the store can. @param epoch one of them; null for all, and the epoch key */
  loseCharters(epoch: Epoch | null): void {
    const left = (this.config?.signed ?? []).filter(({ charter }) => charter.epoch !== epoch);
    if (epoch !== null) this.#keepCharters(left, this.config?.epochVersion ?? 0n);
    else {
      this.config = null;
      this.publish([{ kind: "config" }]);
    }
  }

  #keepCharters(signed: readonly SignedCharter[], epochVersion: bigint): void {
    const kept = signed.slice(-LIMITS.epochsKept).map((one) => one.charter);
    const set = kept.at(-1);
    assert(set !== undefined, "there is a charter in force");
    const sets = new Map(kept.map((one) => [one.epoch, one]));
    this.config = { set, epochVersion, sets, signed };
    this.publish([{ kind: "config" }]);
  }

  keepReceipts(key: string, receipts: readonly Receipt[]): void {
    const untilMs = this.#clock.monotonicMs() + LIMITS.receiptsTtlSeconds * 1_000;
    this.receipts.set(key, { receipts, untilMs });
  }

  /** Without a timer, which would keep a simulated clock from ever being idle. */
  expireReceipts(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [key, { untilMs }] of this.receipts) if (untilMs <= nowMs) this.receipts.delete(key);
  }

  /** The first change set after a revision, or null while there is none. */
  changesAfter(after: bigint): ChangeSet | null {
    if (after > this.#revision)
      throw new StoreError("CORRUPT", `history ends before ${after}: a snapshot was restored`, {
        retryable: false,
      });
    if (after + 1n < this.#compacted)
      throw new StoreError("CORRUPT", `revisions after ${after} are compacted away`, {
        retryable: false,
      });
    const first = this.#history[0];
    if (first === undefined) return null;
    return (
      this.#history[Number(after >= first.revision ? after - first.revision + 1n : 0n)] ?? null
    );
  }

  /** Resolves at the next publication, or when aborted. */
  async nextPublication(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    await new Promise<void>((resolve) => {
      const done = (): void => {
        this.#waiting.delete(done);
        signal.removeEventListener("abort", done);
        resolve();
      };
      this.#waiting.add(done);
      signal.addEventListener("abort", done);
    });
  }

  grantLease(ttlSeconds: number): number {
    const id = ++this.#leaseCount;
    const cancelExpiry = this.#scheduleExpiry(id, ttlSeconds);
    this.#leases.set(id, { ttlSeconds, cancelExpiry, onEnd: [] });
    return id;
  }

  /** Shows a presence for as long as a new lease lives. @returns the lease */
  announce(presence: Presence, ttlSeconds: number): number {
    const { peerId } = presence;
    const leaseId = this.grantLease(ttlSeconds);
    this.onLeaseEnd(leaseId, () => {
      if (this.presences.get(peerId)?.leaseId !== leaseId) return;
      this.presences.delete(peerId);
      this.publish([{ kind: "presence", peerId, presence: null }]);
    });
    this.presences.set(peerId, { presence, leaseId });
    this.publish([{ kind: "presence", peerId, presence }]);
    return leaseId;
  }

  /** Gives a candidate the last place in a queue, for as long as a new lease lives. @returns the lease */
  stand(name: string, candidate: string, ttlSeconds: number): number {
    const entry = { candidate, leaseId: this.grantLease(ttlSeconds) };
    const queue = this.queues.get(name) ?? [];
    this.queues.set(name, queue);
    queue.push(entry);
    this.onLeaseEnd(entry.leaseId, () => {
      if (queue.includes(entry)) queue.splice(queue.indexOf(entry), 1);
      this.publish([]);
    });
    return entry.leaseId;
  }

  /** @returns false when the lease is gone. */
  renewLease(id: number): boolean {
    const lease = this.#leases.get(id);
    if (lease === undefined) return false;
    lease.cancelExpiry();
    lease.cancelExpiry = this.#scheduleExpiry(id, lease.ttlSeconds);
    return true;
  }

  /** What to do when the lease ends, revoked or expired. */
  onLeaseEnd(id: number, callback: () => void): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) callback();
    else lease.onEnd.push(callback);
  }

  /** Ends one of the leases, as an operator or a lost heartbeat would. @returns false when there is none */
  endSomeLease(place: number): boolean {
    const id = [...this.#leases.keys()].at(place % Math.max(1, this.#leases.size));
    if (id === undefined) return false;
    this.endLease(id);
    return true;
  }

  endLease(id: number): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) return;
    this.#leases.delete(id);
    lease.cancelExpiry();
    for (const callback of lease.onEnd) callback();
  }

  #scheduleExpiry(id: number, ttlSeconds: number): () => void {
    return this.#clock.schedule(ttlSeconds * 1_000, () => this.endLease(id));
  }

  #wake(): void {
    for (const waiter of this.#waiting) waiter();
  }
}
