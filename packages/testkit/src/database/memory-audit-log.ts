import {
  type Absence,
  absenceAfterSilence,
  absenceAfterVote,
  LIMITS,
  type NodeId,
  type PeerId,
  reputationAfter,
  SPOTLESS,
  scoreAt,
  type TxId,
} from "@quorate/core";
import type {
  AbortOptions,
  AuditLog,
  AuditRow,
  BanRow,
  ContinuityState,
  HistoryLineage,
  PartRow,
  ReceiptRow,
  ReputationRow,
  TransactionRow,
  ViolationRow,
  VoteRow,
} from "@quorate/core/ports";
import { type Mutable, refused } from "../stand-in.ts";

/** All rows that an audit log holds, in order of recording. */
export interface AuditRecords {
  readonly votes: readonly VoteRow[];
  readonly violations: readonly ViolationRow[];
  readonly bans: readonly BanRow[];
  readonly receipts: readonly ReceiptRow[];
  readonly transactions: readonly TransactionRow[];
}

export interface MemoryAuditLog extends AuditLog {
  /** The position, without a call. */
  positionNow(): bigint | null;
  records(): AuditRecords;
}

/** A fault before a call changes nothing. A fault after it loses the reply. */
type Faults = Partial<Record<"before" | "after", (operation: keyof AuditLog) => void>>;

/** Within one revision, as the projection in PostgreSQL works. */
const ORDER: readonly AuditRow["kind"][] = [
  "part",
  "vote",
  "violation",
  "ban",
  "transaction",
  "receipt",
];

/** An AuditLog in memory, with the semantics of the one in PostgreSQL, reputation included. */
export function createMemoryAuditLog({ faults }: { faults?: Faults } = {}): MemoryAuditLog {
  const tables = new HistoryTables();
  let position: bigint | null = null;
  let lineage: HistoryLineage = { id: null, restarts: 0 };
  const kept: Mutable<ContinuityState> = { bookmark: null, rollback: null };
  const call = async <T>(operation: keyof AuditLog, options: AbortOptions = {}, body: () => T) => {
    options.signal?.throwIfAborted();
    faults?.before?.(operation);
    const result = body();
    if (result === "appended" || result === "begun") faults?.after?.(operation);
    return result;
  };
  return {
    positionNow: () => position,
    records: () => tables.records(),
    position: (options) => call("position", options, () => position),
    lineage: (options) => call("lineage", options, () => lineage),
    reputations: (options) => call("reputations", options, () => tables.reputations()),
    continuity: (options) => call("continuity", options, () => ({ ...kept })),
    newestIds: (limit, options) => call("newestIds", options, () => tables.newestIds(limit)),
    beginLineage: (expected, { id, reason, rollback }, options) =>
      call("beginLineage", options, () => {
        const { restarts } = lineage;
        if (position !== expected.position || restarts !== expected.restarts) return "stale";
        lineage = { id, restarts: reason === null ? restarts : restarts + 1 };
        if (reason !== null) [tables.offset, position] = [tables.offset + (position ?? 0n), null];
        if (reason !== null) kept.bookmark = null;
        kept.rollback = rollback ?? kept.rollback;
        return "begun";
      }),
    append: (expected, { revision, rows, partial, bookmark, rollback }, options) =>
      call("append", options, () => {
        if (revision < (expected ?? 0n) || rows.some((row) => row.revision > revision))
          throw refused("a batch must cover its rows and follow the position");
        if (position !== expected) return "stale";
        const ordered = rows.toSorted(
          (a, b) =>
            Number(a.revision - b.revision) || ORDER.indexOf(a.kind) - ORDER.indexOf(b.kind),
        );
        for (const row of ordered)
          tables.record({ ...row, revision: row.revision + tables.offset });
        if (partial !== true) position = revision;
        kept.bookmark = bookmark ?? kept.bookmark;
        kept.rollback = rollback ?? kept.rollback;
        return "appended";
      }),
  };
}

type Reputation = Mutable<Required<ReputationRow>>;

class HistoryTables {
  /** Is added to etcd's revisions. Rows up to it are of an earlier etcd. */
  offset = 0n;
  readonly #votes = new Map<string, VoteRow>();
  readonly #violations = new Map<string, ViolationRow>();
  readonly #bans = new Map<PeerId, BanRow>();
  readonly #receipts = new Map<string, ReceiptRow>();
  readonly #transactions = new Map<TxId, TransactionRow>();
  readonly #absences = new Map<PeerId, Absence>();
  readonly #decided = new Set<TxId>();
  readonly #reputations = new Map<PeerId, Reputation>();

  records(): AuditRecords {
    return {
      votes: [...this.#votes.values()],
      violations: [...this.#violations.values()],
      bans: [...this.#bans.values()],
      receipts: [...this.#receipts.values()],
      transactions: [...this.#transactions.values()],
    };
  }

  newestIds(limit: number): readonly TxId[] {
    return [...this.#transactions.values()]
      .filter(({ revision }) => revision > this.offset)
      .sort((a, b) => Number(b.revision - a.revision) || (a.txId < b.txId ? -1 : 1))
      .slice(0, limit)
      .map(({ txId }) => txId);
  }

  reputations(): readonly Required<ReputationRow>[] {
    const scoreOf = ({ state }: ReputationRow): number => scoreAt(state, state.penaltyAtMs);
    return [...this.#reputations.values()]
      .map((row) => ({ ...row }))
      .sort((a, b) => scoreOf(a) - scoreOf(b))
      .slice(0, LIMITS.reputationsMax)
      .sort((a, b) => (a.peerId < b.peerId ? -1 : 1));
  }

  record(row: AuditRow): void {
    if (row.kind === "vote") this.#vote(row);
    else if (row.kind === "part") for (const vote of votesIn(row)) this.#vote(vote);
    else if (row.kind === "violation") this.#violation(row);
    else if (row.kind === "transaction") this.#transaction(row);
    else if (row.kind === "ban") {
      const old = this.#bans.get(row.peerId);
      const end = ({ epoch }: BanRow): number => epoch ?? Number.POSITIVE_INFINITY;
      if (old === undefined || end(row) > end(old)) this.#bans.set(row.peerId, row);
    } else if (row.kind === "receipt") {
      const { nodeId, runStartedAtMs, sequence } = row.receipt;
      isAdded(this.#receipts, `${nodeId}/${runStartedAtMs}/${sequence}`, row);
    }
  }

  #vote(row: VoteRow): void {
    if (!isAdded(this.#votes, `${row.txId}/${row.nodeId}`, row)) return;
    const peer = this.#reputation(row.peerId, row.nodeId, row.issuedAtMs);
    peer.lastSeenMs =
      peer.totalVotes === 0 ? row.issuedAtMs : Math.max(peer.lastSeenMs, row.issuedAtMs);
    peer.totalVotes += 1;
    const absence = this.#absences.get(row.peerId);
    if (absence) this.#absences.set(row.peerId, absenceAfterVote(absence, row.issuedAtMs));
  }

  #violation(row: ViolationRow): void {
    const { txId, peerId, type, detectedAtMs: atMs } = row;
    if (!isAdded(this.#violations, `${txId}/${peerId}/${type}`, row)) return;
    const peer = this.#reputation(peerId, row.nodeId, atMs);
    if (!row.verified) return;
    peer.violationsCount += 1;
    if (type === "SILENT_FAILURE") {
      const { openedAtMs } = JSON.parse(row.evidenceJson);
      const absence = absenceAfterSilence(this.#absences.get(peerId), { ...row, openedAtMs });
      this.#absences.set(peerId, absence);
      peer.absences = absence.number;
      if (absence.missed > 1) {
        peer.state = reputationAfter(peer.state, { kind: "still-absent", atMs });
        return;
      }
    }
    peer.state = reputationAfter(peer.state, { kind: "violation", type, atMs });
  }

  #transaction(row: TransactionRow): void {
    const old = this.#transactions.get(row.txId);
    if (old !== undefined && old.revision >= row.revision) return;
    if (old !== undefined && old.revision <= this.offset && !mayFollow(row, old)) return;
    this.#transactions.set(row.txId, row);
    if (!isDecided(row) || row.value === null || this.#decided.has(row.txId)) return;
    this.#decided.add(row.txId);
    for (const vote of this.#votes.values()) {
      const peer = this.#reputations.get(vote.peerId);
      const counts = vote.txId === row.txId && vote.value === row.value;
      if (peer !== undefined && counts && vote.revision <= row.revision)
        peer.state = reputationAfter(peer.state, { kind: "good-conduct" });
    }
  }

  #reputation(peerId: PeerId, nodeId: NodeId | null, lastSeenMs: number): Reputation {
    const fresh = { peerId, nodeId, state: SPOTLESS, totalVotes: 0, violationsCount: 0 };
    const peer = this.#reputations.get(peerId) ?? { ...fresh, absences: 0, lastSeenMs };
    peer.nodeId = nodeId ?? peer.nodeId;
    if (peer.totalVotes === 0) peer.lastSeenMs = Math.min(peer.lastSeenMs, lastSeenMs);
    this.#reputations.set(peerId, peer);
    return peer;
  }
}

function votesIn({ part, peerId, revision }: PartRow): VoteRow[] {
  const { votes, indexes, signature } = part;
  return votes.map(({ txId, nodeId, epoch, value, issuedAtMs }, at) => {
    const proof = { signature, proofJson: `{"value":"${value}","index":${indexes[at]}}` };
    return { kind: "vote", revision, txId, nodeId, peerId, epoch, value, issuedAtMs, ...proof };
  });
}

/** Adds a row unless the table has its key. */
function isAdded<Row>(table: Map<string, Row>, key: string, row: Row): boolean {
  if (table.has(key)) return false;
  table.set(key, row);
  return true;
}

const isDecided = ({ status }: TransactionRow) => status === "SUBMITTED" || status === "CONFIRMED";

/** Whether what this etcd says may take the place of what an earlier one said: what was decided stays so. */
function mayFollow(row: TransactionRow, old: TransactionRow): boolean {
  if (!isDecided(old) && old.status !== "ABORTED_BYZANTINE") return true;
  if (row.value !== old.value) return false;
  return row.status === old.status || (row.status === "CONFIRMED" && old.status === "SUBMITTED");
}
