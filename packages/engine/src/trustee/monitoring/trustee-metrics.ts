import {
  type Charter,
  isSettled,
  LIMITS,
  type NodeId,
  type TxId,
  type TxSnapshot,
} from "@quorate/core";
import {
  type ChangeSet,
  type GossipStatus,
  type MetricsFactory,
  oneLabel,
} from "@quorate/core/ports";
import { NODE_CHECKS } from "../../shared/monitoring/readiness.ts";
import type { TallyView } from "../../shared/tally/tally-view.ts";

/**
 * Metrics of each trustee, as this node sees it. The label `node` is the trustee's node id, of
 * which a charter has at most `LIMITS.trusteesMax`. All nodes see the same votes, so aggregate over
 * nodes with max, not sum.
 */
export function trusteeMetrics(factory: MetricsFactory) {
  const labels = ["node"] as const;
  return {
    votes: factory.counter({
      name: "trustee_votes_total",
      help: "Recorded votes of each trustee, as this node saw them in the tally.",
      labels,
    }),
    lateVotes: factory.counter({
      name: "trustee_late_votes_total",
      help: "Votes of each trustee that were recorded after their transaction was claimed or aborted.",
      labels,
    }),
    missedVotes: factory.counter({
      name: "trustee_missed_votes_total",
      help: "Deadlines that the trustee missed, by the recorded silences.",
      labels,
    }),
    absentSince: factory.gauge({
      name: "trustee_absent_since_timestamp_seconds",
      help: "Since when the trustee is absent: it missed a deadline and has not voted since. 0 while it is not.",
      labels,
    }),
    banned: factory.gauge({
      name: "trustee_banned",
      help: "1 while the trustee is banned and still in the charter.",
      labels,
    }),
    faultyPreVotes: factory.gauge({
      name: "trustee_pre_votes_faulty",
      help: "1 while this node reports the trustee for its pre-votes: it floods, keeps changing a value, sends malformed messages, or never lets this node catch up.",
      labels,
    }),
    connected: factory.gauge({
      name: "trustee_connected",
      help: "1 while this node has an open connection to the trustee; there is no series for the node itself.",
      labels,
    }),
    relayed: factory.gauge({
      name: "trustee_relayed",
      help: "1 while this node is connected to the trustee only through another trustee.",
      labels,
    }),
    roundTrip: factory.gauge({
      name: "trustee_round_trip_seconds",
      help: "Round-trip time of the last ping to the trustee; absent until one was measured.",
      labels,
    }),
    clockOffset: factory.gauge({
      name: "trustee_clock_offset_seconds",
      help: "This node's clock minus the trustee's, measured by a round trip: negative when the other clock is ahead. Absent or NaN while it is not known.",
      labels,
    }),
    threshold: factory.gauge({
      name: "quorum_threshold",
      help: "Votes that a value needs under the charter in force.",
    }),
    trustees: factory.gauge({
      name: "quorum_trustees",
      help: "Trustees in the set in force.",
    }),
    reachable: factory.gauge({
      name: "quorum_trustees_reachable",
      help: "Trustees that are online and not banned, this node and absent ones included.",
    }),
    voting: factory.gauge({
      name: "quorum_trustees_voting",
      help: "Trustees that are online, not banned and not absent, this node included.",
    }),
    parked: factory.gauge({
      name: "parked_votes",
      help: "Unsigned votes of this node's own clients that are parked because the node is overloaded.",
    }),
    check: factory.gauge({
      name: "node_check",
      help: "1 while this node passes a readiness check, by check; NaN for a check that it does not have.",
      ...oneLabel("check", NODE_CHECKS),
    }),
  };
}

const MS_PER_SECOND = 1_000;

/** Keeps the per-trustee metrics up to date. Synchronous, and has no other side effects. */
export class TrusteeBoard {
  readonly #metrics: ReturnType<typeof trusteeMetrics>;
  readonly #known = new Set<NodeId>();
  readonly #offsetsMs = new Map<NodeId, number>();
  readonly #absentSinceMs: (nodeId: NodeId) => number | null;

  constructor(factory: MetricsFactory, absentSinceMs: (nodeId: NodeId) => number | null) {
    this.#absentSinceMs = absentSinceMs;
    this.#metrics = trusteeMetrics(factory);
  }

  /**
   * Counts a change set's votes and missed deadlines. Call before the set is applied to the view,
   * because the previous status determines whether a vote is late.
   */
  note({ changes }: ChangeSet, view: Pick<TallyView, "status" | "votes">): void {
    const counts = new Map<NodeId, { votes: number; late: number }>();
    let id: { txId: TxId; recorded: TxSnapshot["votes"]; isLate: boolean } | undefined;
    for (const change of changes)
      if (change.kind === "vote") {
        const { txId } = change;
        if (id?.txId !== txId)
          id = { txId, recorded: view.votes(txId), isLate: isSettled(view.status(txId)) };
        const { nodeId } = change.vote.vote;
        // After a reconnection the stream may repeat votes that the view already has.
        if (id.recorded.size > 0 && id.recorded.has(nodeId)) continue;
        const count = counts.getOrInsertComputed(nodeId, () => ({ votes: 0, late: 0 }));
        count.votes++;
        if (id.isLate) count.late++;
      } else if (change.kind === "violation" && change.violation.type === "SILENT_FAILURE") {
        const { nodeId } = change.violation;
        if (nodeId !== null && this.#known.has(nodeId))
          this.#metrics.missedVotes.inc({ node: nodeId });
      }
    for (const [node, { votes, late }] of counts) {
      if (!this.#known.has(node)) continue;
      this.#metrics.votes.inc({ node }, votes);
      if (late > 0) this.#metrics.lateVotes.inc({ node }, late);
    }
  }

  /** @param faults by the trustees that misuse the exchange of pre-votes */
  noteFaults(faults: ReadonlyMap<NodeId, string>): void {
    for (const node of this.#known)
      this.#metrics.faultyPreVotes.set({ node }, faults.has(node) ? 1 : 0);
  }

  noteParked(votes: number): void {
    this.#metrics.parked.set({}, votes);
  }

  /** This node's clock minus the trustee's, in ms. Null while it is not known. */
  clockOffsetMs(nodeId: NodeId): number | null {
    return this.#offsetsMs.get(nodeId) ?? null;
  }

  /** Updates the gauges of membership, connectivity and readiness. */
  refresh(
    set: Charter,
    view: Pick<TallyView, "bans" | "presence">,
    status: GossipStatus & { readonly self: GossipStatus["mesh"][number] },
    checks: readonly { readonly name: string; readonly ok: boolean }[],
  ): void {
    const metrics = this.#metrics;
    const open = new Map(status.connections.map((c) => [c.peerId, c]));
    let reachable = 0;
    const direct = status.connections.filter(({ address }) => !address.includes("/p2p-circuit"));
    const directPeers = new Set(direct.map(({ peerId }) => peerId));
    let voting = 0;
    for (const { nodeId, peerId } of set.trustees) {
      this.#welcome(nodeId);
      // An absent trustee does not count as voting, even if its node is online.
      const isAbsent = this.#absentSinceMs(nodeId) !== null;
      const isReachable = view.presence.has(peerId) && !view.bans.has(peerId);
      if (isReachable) reachable += 1;
      if (isReachable && !isAbsent) voting += 1;
      if (peerId === status.self) continue;
      const connection = open.get(peerId);
      metrics.connected.set({ node: nodeId }, connection === undefined ? 0 : 1);
      const roundTripMs = connection?.roundTripMs ?? null;
      if (roundTripMs !== null)
        metrics.roundTrip.set({ node: nodeId }, roundTripMs / MS_PER_SECOND);
    }
    const compared = status.connections.filter(
      ({ clockOffsetMs = null }) => clockOffsetMs !== null,
    );
    const offsetsMs = new Map(compared.map((c) => [c.peerId, c.clockOffsetMs]));
    for (const node of this.#known) {
      // Report no absence for a removed or banned trustee. It can't vote, so its alert would never
      // clear.
      const peerId = set.byNodeId.get(node)?.peerId;
      const sinceMs = peerId && !view.bans.has(peerId) ? this.#absentSinceMs(node) : null;
      metrics.banned.set({ node }, peerId && view.bans.has(peerId) ? 1 : 0);
      const isRelayed = peerId !== undefined && open.has(peerId) && !directPeers.has(peerId);
      metrics.relayed.set({ node }, isRelayed ? 1 : 0);
      metrics.absentSince.set({ node }, (sinceMs ?? 0) / MS_PER_SECOND);
      this.#noteClock(node, (peerId && offsetsMs.get(peerId)) ?? null);
    }
    metrics.threshold.set({}, set.threshold);
    metrics.trustees.set({}, set.trustees.length);
    // While etcd is unreachable, this node's list of who is online is stale.
    const isBlind = checks.some(({ name, ok }) => name === "etcd" && !ok);
    metrics.reachable.set({}, isBlind ? Number.NaN : reachable);
    metrics.voting.set({}, isBlind ? Number.NaN : voting);
    // Reset every check's gauge to NaN. Checks of the other ordering mode are never set, and would
    // alert for ever if they stayed at 0.
    for (const check of NODE_CHECKS) metrics.check.set({ check }, Number.NaN);
    // Skip this check, or one failing etcd member would alert on every node. It has its own alert.
    const own = checks.filter(({ name }) => name !== "etcd members");
    for (const { name, ok } of own) metrics.check.set({ check: name }, ok ? 1 : 0);
  }

  /** An offset is withdrawn once it is unknown, or a trustee that has left would alert for ever. */
  #noteClock(node: NodeId, offsetMs: number | null): void {
    if (offsetMs !== null) {
      this.#offsetsMs.set(node, offsetMs);
      this.#metrics.clockOffset.set({ node }, offsetMs / MS_PER_SECOND);
    } else if (this.#offsetsMs.delete(node)) {
      this.#metrics.clockOffset.set({ node }, Number.NaN);
    }
  }

  /** Initializes a trustee's counters at 0, so that its first vote shows as an increase. */
  #welcome(nodeId: NodeId): void {
    // Limit the number of labels: trustees change over the years, but their series are never
    // removed.
    if (this.#known.has(nodeId) || this.#known.size >= LIMITS.trusteesMax * 2) return;
    this.#known.add(nodeId);
    const { votes, lateVotes, missedVotes } = this.#metrics;
    for (const counter of [votes, lateVotes, missedVotes]) counter.inc({ node: nodeId }, 0);
  }
}
