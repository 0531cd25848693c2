import { type Charter, LIMITS, type NodeId, type TxId } from "@quorate/core";
import type { OpenTransaction } from "@quorate/core/ports";

/** A run of consecutive deadlines that a trustee has missed. Times are when the ids opened. */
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
  /**
   * The opening times of ids that the trustee missed. One of them starts its latest run of missed
   * deadlines.
   */
  missedAtMs: number[];
  lastMissed: Opened | null;
}

/**
 * Maximum candidate start times kept per trustee. If there are more, a run may be dated later than
 * it began.
 */
const CANDIDATES_MAX = 1_000;

/**
 * Derives runs of missed deadlines from unverified stored records. It accepts them in any order,
 * and uses bounded memory.
 */
export class MissedDeadlines {
  readonly #trustees = new Map<NodeId, Attendance>();
  /** The most recently opened ids, newest first. */
  #newest: readonly Opened[] = [];

  /** The ids that opened last. */
  get newest(): readonly TxId[] {
    return this.#newest.map(({ txId }) => txId);
  }

  /**
   * Notes which trustees took part in a stored id. Idempotent.
   * @param charter the charter under which the id opened
   */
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

  /**
   * Returns each trustee's latest run of missed deadlines, unless the trustee took part in a later
   * id.
   */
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
