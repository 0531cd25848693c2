import {
  type Charter,
  clockVoters,
  countVotes,
  hasClock,
  isGenuine,
  isSameVote,
  LIMITS,
  type NodeId,
  type SignedVote,
  type TxId,
  type TxSnapshot,
  votersForClock,
} from "@quorate/core";
import type { ClusterConfig } from "@quorate/ports";
import { growingLru } from "../util/lru.ts";
import type { Uses } from "../dependencies/uses.ts";
import type { Muted } from "./muted.ts";
import type { TallyView } from "../tally/tally-view.ts";

interface Seen {
  /** The first that stood in each trustee's name, until a better one came. */
  readonly votes: Map<NodeId, SignedVote>;
  /** When each of them came, by the monotonic clock. */
  readonly cameMs: Map<NodeId, number>;
  /** When there were first so many equal votes, by the monotonic clock: one more with each entry. */
  readonly reachedMs: number[];
  /** The most equal votes that there were while it was open. */
  whileOpen: number;
}

interface SeenVotesDependencies extends Uses<"clock" | "verify"> {
  readonly view: Pick<TallyView, "status" | "votes">;
  readonly muted?: Muted | undefined;
  readonly config: () => Pick<ClusterConfig, "sets">;
}

/**
 * Votes as this process first saw them in the tally, and when: whoever writes to etcd can take them away again, and call the
 * transaction aborted or archived. Forged votes start no clock; they only make a threshold look earlier.
 */
export class SeenVotes {
  readonly #deps: SeenVotesDependencies;
  readonly #seen = growingLru<TxId, Seen>(LIMITS.viewTransactionsMax);

  constructor(dependencies: SeenVotesDependencies) {
    this.#deps = dependencies;
  }

  onView(touched: Iterable<TxId>): void {
    const { view, clock } = this.#deps;
    const nowMs = clock.monotonicMs();
    for (const txId of touched) {
      const votes = view.votes(txId);
      if (view.status(txId) === null) this.#forgetLone(txId);
      if (votes.size === 0) continue;
      const seen: Seen = this.#seen.get(txId) ?? {
        votes: new Map(),
        cameMs: new Map(),
        reachedMs: [],
        whileOpen: 0,
      };
      let hasNews = false;
      for (const [nodeId, vote] of votes) {
        if (!this.#isBetter(vote, seen.votes.get(nodeId))) continue;
        hasNews = true;
        // They are kept in the order in which they came.
        seen.votes.delete(nodeId);
        seen.votes.set(nodeId, vote);
        seen.cameMs.set(nodeId, nowMs);
      }
      if (hasNews) {
        const most = Math.max(...countVotes(seen.votes.values()).values());
        while (seen.reachedMs.length < most) seen.reachedMs.push(nowMs);
      }
      if (view.status(txId) !== "ABORTED_BYZANTINE") seen.whileOpen = seen.reachedMs.length;
      this.#seen.set(txId, seen);
    }
  }

  /** A genuine vote takes the place of a forged one, and of one under an older charter. */
  #isBetter(vote: SignedVote, before: SignedVote | undefined): boolean {
    if (before === undefined) return true;
    if (isSameVote(vote, before) || !this.#isGenuine(vote)) return false;
    return before.vote.epoch < vote.vote.epoch || !this.#isGenuine(before);
  }

  #isGenuine(stored: SignedVote): boolean {
    const charter = this.#deps.config().sets.get(stored.vote.epoch);
    return charter !== undefined && isGenuine(stored, charter, this.#deps.verify);
  }

  /** A lone id that has left etcd may open again, under another charter too. */
  #forgetLone(txId: TxId): void {
    const { config, verify } = this.#deps;
    const votes = this.#seen.peek(txId)?.votes;
    if (votes === undefined) return;
    const charters = [...config().sets.values()];
    if (!charters.some((one) => hasClock({ txId, votes }, one, verify))) this.#seen.delete(txId);
  }

  /** The transaction with the votes that were there before. */
  complete(snapshot: TxSnapshot): TxSnapshot {
    const seen = this.#seen.get(snapshot.txId);
    if (seen === undefined) return snapshot;
    const votes = new Map(seen.votes);
    for (const [nodeId, vote] of snapshot.votes)
      if (this.#isBetter(vote, votes.get(nodeId))) votes.set(nodeId, vote);
    return { ...snapshot, votes };
  }

  /**
   * Whether t equal votes were there before silence could end it: while it was open, or within this time since so many had
   * voted that the deadline ran. True when this process did not see them come.
   */
  wereInTime(txId: TxId, charter: Charter, withinMs: number): boolean {
    const seen = this.#seen.get(txId);
    const calledMs = this.calledMs(txId, charter);
    const enoughMs = seen?.reachedMs[charter.threshold - 1];
    if (seen === undefined || calledMs === null || enoughMs === undefined) return true;
    return seen.whileOpen >= charter.threshold || enoughMs - calledMs < withinMs;
  }

  /** Since when the deadline runs; null when this process has not seen the votes come that start it. */
  calledMs(txId: TxId, charter: Charter): number | null {
    const seen = this.#seen.get(txId);
    if (seen === undefined) return null;
    const muted = this.#deps.muted?.on(txId, charter);
    const votes = new Map([...seen.votes].filter(([name]) => muted?.has(name) !== true));
    const voters = clockVoters({ txId, votes }, charter, this.#deps.verify);
    const last = voters[votersForClock(charter) - 1];
    return last === undefined ? null : (seen.cameMs.get(last) ?? null);
  }
}
