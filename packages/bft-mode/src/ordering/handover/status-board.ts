import { type Charter, fromBase64, type PeerId, utf8, type Verify } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import type { Statement } from "../../consensus/messages.ts";
import type { Replica } from "../../consensus/state.ts";
import { isPrepared } from "../../consensus/votes.ts";
import type { LocalLog } from "../peers/local-log.ts";
import type { NoteOf } from "../peers/notes.ts";
import { lastRestartIn } from "../replicated/charter-change.ts";
import type { SegmentKeeper } from "./segment-keeper.ts";
import type { NodeStatus, Survey } from "./survey.ts";

export interface StatusBoardDependencies {
  readonly self: PeerId;
  readonly clock: Clock;
  readonly verify: Verify;
  readonly store: Pick<LocalLog, "tally" | "isOnline">;
  readonly segments: SegmentKeeper;
}

export type Report = Omit<NoteOf<"status">, "kind" | "epoch">;

/**
 * A peer counts as up to date if it has the blocks that this node had this many periodic status
 * updates ago. The peer's last heartbeat may be two updates old.
 */
const LAG_BEATS = 3;

/** Collects what the nodes report about their logs. */
export class StatusBoard {
  readonly #deps: StatusBoardDependencies;
  readonly #reports = new Map<PeerId, Report>();
  /** This node's block heights at its last few status updates, oldest first. */
  #heights: readonly number[] = [];

  constructor(dependencies: StatusBoardDependencies) {
    this.#deps = dependencies;
  }

  onReport(from: PeerId, report: Report): void {
    this.#reports.set(from, report);
  }

  /**
   * Drops a reconnected peer's report. The peer may have restarted, possibly with a release that
   * sends no reports.
   */
  forget(peer: PeerId): void {
    this.#reports.delete(peer);
  }

  /**
   * Records this node's own status. Call it at each periodic beat.
   * @returns this node's report
   */
  beat({ journal, height }: Replica): Report {
    const { self, segments } = this.#deps;
    const isHalted = segments.isHaltedByOperator;
    const lock = isHalted && journal?.height === height ? journal.lock : null;
    const report = {
      segment: segments.segment.charter.epoch,
      height: height - 1,
      hasJournal: journal !== null,
      isHalted,
      lock: lock?.statements ?? [],
    };
    this.#heights = [...this.#heights.slice(-LAG_BEATS), report.height];
    this.#reports.set(self, report);
    return report;
  }

  survey(replica: Replica): Survey {
    const { self, clock, store, segments } = this.#deps;
    const { height, hash, charters } = store.tally.head;
    const { charter, isOpening } = segments.segment;
    const signers = isOpening ? charter : store.tally.charter;
    const nodes = new Map<PeerId, NodeStatus>();
    const locks: Statement[] = [];
    for (const peer of [self, ...replica.peers.keys().filter((one) => store.isOnline(one))]) {
      nodes.set(peer, this.#nodeStatus(peer, replica, charter.epoch));
      const lock = this.#reports.get(peer)?.lock ?? [];
      if (lock[0] !== undefined && this.#isLock(lock, replica, signers)) locks.push(lock[0]);
    }
    const [highest] = locks.sort((a, b) => b.round - a.round);
    return {
      self,
      atMs: clock.nowMs(),
      final: { segment: lastRestartIn(charters).epoch, height, hash },
      locked: highest
        ? { segment: charter.epoch, height: highest.height, hash: highest.hash }
        : null,
      committee: signers.trustees.map(({ peerId }) => peerId),
      nodes,
    };
  }

  #nodeStatus(peer: PeerId, replica: Replica, segment: number): NodeStatus {
    const report = this.#reports.get(peer);
    // A peer sends no new report when only its height changes.
    const heartbeat = replica.peers.get(peer);
    const height = Math.max(report?.height ?? 0, (heartbeat?.height ?? 0) - 1);
    return {
      height,
      isCurrent: height >= (this.#heights[0] ?? 0),
      hasJournal: report?.hasJournal ?? heartbeat?.rejoin === null,
      isHalted: report?.segment === segment && report.isHalted,
    };
  }

  #isLock(prepares: readonly Statement[], replica: Replica, signers: Charter): boolean {
    const verify = (peer: PeerId, text: string, signature: string): boolean => {
      const key = signers.byPeerId.get(peer)?.publicKey;
      const bytes = fromBase64(signature);
      return key !== undefined && bytes !== null && this.#deps.verify(key, utf8(text), bytes);
    };
    return isPrepared(prepares, replica, verify);
  }
}
