import {
  type Charter,
  clockVoters,
  countVotes,
  hasClock,
  isGenuine,
  isSameVote,
  type NodeId,
  type SignedVote,
  type TxId,
  type TxSnapshot,
  votersForClock,
} from "@quorate/core";
import type { ClusterConfig } from "@quorate/core/ports";
import type { TallyView } from "../tally/tally-view.ts";
import type { Uses } from "../uses.ts";
import { forgetOldest } from "../util/lru.ts";
import type { Muted } from "./muted.ts";

interface Seen {
  /**
   * The first vote seen from each trustee, in order of arrival. A vote is replaced only as
   * `#isBetter` allows.
   */
  votes: readonly SignedVote[];
  /**
   * When each of `votes` arrived, by the monotonic clock. Two arrays take a third of the memory of
   * two maps.
   */
  cameMs: readonly number[];
  /** Entry i is the time at which i + 1 votes first agreed, by the monotonic clock. */
  reachedMs: readonly number[];
  /** The largest number of equal votes seen while the id was not aborted. */
  whileOpen: number;
}

interface SeenVotesDependencies extends Uses<"clock" | "verify"> {
  readonly view: Pick<TallyView, "status" | "votes">;
  readonly muted?: Muted | undefined;
  readonly config: () => Pick<ClusterConfig, "sets">;
}

/**
 * Remembers the votes that this process has seen in the tally, and when, because a writer of etcd
 * can delete them and mark the id aborted or archived. Forged votes never start a deadline. They
 * can only make the threshold seem to have been reached earlier.
 */
export class SeenVotes {
  readonly #deps: SeenVotesDependencies;
  readonly #seen = new Map<TxId, Seen>();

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
      const known = this.#recall(txId);
      const seen = known ?? firstSeen([...votes.values()], nowMs);
      if (known === undefined) this.#seen.set(txId, seen);
      else this.#addNews(known, votes, nowMs);
      if (view.status(txId) !== "ABORTED_BYZANTINE") seen.whileOpen = seen.reachedMs.length;
    }
    forgetOldest(this.#seen);
  }

  /**
   * Looks up an id and marks it as recently used, so that other traffic does not evict an id under
   * review.
   */
  #recall(txId: TxId): Seen | undefined {
    const seen = this.#seen.get(txId);
    if (seen !== undefined && this.#seen.delete(txId)) this.#seen.set(txId, seen);
    return seen;
  }

  #addNews(seen: Seen, votes: TxSnapshot["votes"], nowMs: number): void {
    // Both lists are usually in the order of arrival, which spares the search.
    const isSeen = (one: SignedVote, at: number): boolean =>
      seen.votes[at] === one || seen.votes.includes(one);
    const others = [...votes.values()].filter((one, at) => !isSeen(one, at));
    if (others.length === 0) return;
    const before = byName(seen.votes);
    const news = others.filter((one) => this.#isBetter(one, before.get(one.vote.nodeId)));
    const replaced = byName(news);
    const stays = seen.votes.map(({ vote }) => !replaced.has(vote.nodeId));
    seen.votes = seen.votes.filter((_, i) => stays[i]).concat(news);
    seen.cameMs = seen.cameMs.filter((_, i) => stays[i]).concat(news.map(() => nowMs));
    const more = Math.max(...countVotes(seen.votes).values()) - seen.reachedMs.length;
    seen.reachedMs = seen.reachedMs.concat(Array(Math.max(0, more)).fill(nowMs));
  }

  /** Call only for an id that the contract holds, since no abort is ever signed for such an id. */
  forget(txId: TxId): void {
    this.#seen.delete(txId);
  }

  /**
   * Whether `vote` should replace `before`. A genuine vote replaces a forged one, or one under an
   * older charter.
   */
  #isBetter(vote: SignedVote, before: SignedVote | undefined): boolean {
    if (before === undefined) return true;
    if (isSameVote(vote, before) || !this.#isGenuine(vote)) return false;
    return before.vote.epoch < vote.vote.epoch || !this.#isGenuine(before);
  }

  #isGenuine(stored: SignedVote): boolean {
    const charter = this.#deps.config().sets.get(stored.vote.epoch);
    return charter !== undefined && isGenuine(stored, charter, this.#deps.verify);
  }

  /**
   * Forgets an id that left etcd before its deadline started. It may open again, even under another
   * charter.
   */
  #forgetLone(txId: TxId): void {
    const { config, verify } = this.#deps;
    const seen = this.#seen.get(txId);
    if (seen === undefined) return;
    const votes = byName(seen.votes);
    const charters = [...config().sets.values()];
    if (!charters.some((one) => hasClock({ txId, votes }, one, verify))) this.#seen.delete(txId);
  }

  /** Returns the snapshot with all remembered votes added back. */
  complete(snapshot: TxSnapshot): TxSnapshot {
    const seen = this.#recall(snapshot.txId);
    if (seen === undefined) return snapshot;
    const votes = byName(seen.votes);
    for (const [nodeId, vote] of snapshot.votes)
      if (this.#isBetter(vote, votes.get(nodeId))) votes.set(nodeId, vote);
    return { ...snapshot, votes };
  }

  /**
   * Whether t equal votes arrived in time: before the id was aborted, or within `withinMs` of the
   * start of its deadline. Also true if this process did not see the votes arrive.
   */
  wereInTime(txId: TxId, charter: Charter, withinMs: number): boolean {
    const seen = this.#seen.get(txId);
    const calledMs = this.calledMs(txId, charter);
    const enoughMs = seen?.reachedMs[charter.threshold - 1];
    if (seen === undefined || calledMs === null || enoughMs === undefined) return true;
    return seen.whileOpen >= charter.threshold || enoughMs - calledMs < withinMs;
  }

  /**
   * When the id's deadline started, by the monotonic clock. Null if this process has not seen
   * enough votes to start it.
   */
  calledMs(txId: TxId, charter: Charter): number | null {
    const seen = this.#recall(txId);
    if (seen === undefined) return null;
    const muted = this.#deps.muted?.on(txId, charter);
    const votes = byName(seen.votes.filter(({ vote }) => muted?.has(vote.nodeId) !== true));
    const voters = clockVoters({ txId, votes }, charter, this.#deps.verify);
    const last = voters[votersForClock(charter) - 1];
    return seen.cameMs[seen.votes.findIndex(({ vote }) => vote.nodeId === last)] ?? null;
  }
}

function firstSeen(votes: readonly SignedVote[], nowMs: number): Seen {
  const cameMs = votes.map(() => nowMs);
  const agree = votes.every(({ vote }) => vote.value === votes[0]?.vote.value);
  const reachedMs = agree ? cameMs : cameMs.slice(0, Math.max(...countVotes(votes).values()));
  return { votes, cameMs, reachedMs, whileOpen: 0 };
}

function byName(votes: readonly SignedVote[]): Map<NodeId, SignedVote> {
  const named = new Map<NodeId, SignedVote>();
  for (const one of votes) named.set(one.vote.nodeId, one);
  return named;
}
