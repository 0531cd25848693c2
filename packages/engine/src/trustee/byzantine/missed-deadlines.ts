import { type Charter, LIMITS, type NodeId, type TxId } from "@quorate/core";
import type { OpenTransaction } from "@quorate/ports";

/** Consecutive deadlines that a trustee has missed, by when their transactions opened. */
export interface MissedRun {
  readonly sinceMs: number;
  readonly last: Opened;
}

interface Opened {
  readonly txId: TxId;
  readonly atMs: number;
}

interface Attendance {
  presentAtMs: number;
  /** Candidates for the beginning of the latest run. */
  missedAtMs: number[];
  lastMissed: Opened | null;
}

/** Candidates kept for each trustee. With more of them a run may be dated later than it began. */
const CANDIDATES_MAX = 1_000;

/** What stored records claim of absences. It takes them in any order, in bounded memory. */
export class MissedDeadlines {
  readonly #trustees = new Map<NodeId, Attendance>();
  /** Newest first. */
  #newest: readonly Opened[] = [];

  /** The transactions that opened last. */
  get newest(): readonly TxId[] {
    return this.#newest.map(({ txId }) => txId);
  }

  /** Idempotent. @param charter the one that the transaction opened under */
  note({ txId, record }: OpenTransaction, charter: Charter): void {
    const opened = { txId, atMs: record.openedAtMs };
    this.#noteNewest(opened);
    const absent = record.unanimous ? [] : record.absent;
    if (absent === null) return;
    for (const { nodeId } of charter.trustees) {
      const own = this.#trustees.get(nodeId) ?? {
        presentAtMs: -1,
        missedAtMs: [],
        lastMissed: null,
      };
      this.#trustees.set(nodeId, own);
      if (!absent.includes(nodeId)) {
        own.presentAtMs = Math.max(own.presentAtMs, opened.atMs);
        continue;
      }
      if (opened.atMs >= (own.lastMissed?.atMs ?? 0)) own.lastMissed = opened;
      if (own.missedAtMs.push(opened.atMs) > 2 * CANDIDATES_MAX)
        own.missedAtMs = missedSincePresent(own).slice(0, CANDIDATES_MAX);
    }
  }

  /** The runs that no later transaction has ended. */
  runs(): Map<NodeId, MissedRun> {
    const runs = new Map<NodeId, MissedRun>();
    for (const [nodeId, own] of this.#trustees) {
      const last = own.lastMissed;
      if (last !== null && last.atMs > own.presentAtMs)
        runs.set(nodeId, { sinceMs: missedSincePresent(own)[0] ?? last.atMs, last });
    }
    return runs;
  }

  #noteNewest(opened: Opened): void {
    if (opened.atMs <= (this.#newest[LIMITS.absenceReadsMax - 1]?.atMs ?? -1)) return;
    const others = this.#newest.filter(({ txId }) => txId !== opened.txId);
    this.#newest = [opened, ...others]
      .sort((a, b) => b.atMs - a.atMs)
      .slice(0, LIMITS.absenceReadsMax);
  }
}

function missedSincePresent({ missedAtMs, presentAtMs }: Attendance): number[] {
  return missedAtMs.filter((atMs) => atMs > presentAtMs).sort((a, b) => a - b);
}
