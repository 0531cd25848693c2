import { LIMITS, type PeerId, type TxId, type VerifiedVote } from "@quorate/core";

/**
 * Holds votes that may not open their id, because their trustee has reached its quota of lone ids
 * (ids with too few votes to start a deadline). They count once another trustee opens the id.
 * Otherwise a Byzantine trustee could suppress another's dissent, by replaying its expired votes to
 * fill its quota.
 */
export class QuotaVotes {
  /** Each trustee's votes, oldest first. */
  readonly #held = new Map<PeerId, Map<TxId, VerifiedVote>>();

  /** Holds a vote. If its trustee has too many held votes, the oldest is dropped. */
  hold(vote: VerifiedVote): void {
    const held = this.#held.get(vote.peerId) ?? new Map<TxId, VerifiedVote>();
    this.#held.set(vote.peerId, held.set(vote.vote.txId, vote));
    const [oldest] = held.keys();
    if (oldest !== undefined && held.size > LIMITS.authorLoneTransactionsMax) held.delete(oldest);
  }

  get(peer: PeerId, txId: TxId): VerifiedVote | undefined {
    return this.#held.get(peer)?.get(txId);
  }

  releaseAll(): VerifiedVote[] {
    const votes = this.#held
      .values()
      .flatMap((held) => held.values())
      .toArray();
    this.#held.clear();
    return votes;
  }

  /** Removes and returns the votes on this id. */
  release(txId: TxId): VerifiedVote[] {
    const votes: VerifiedVote[] = [];
    for (const held of this.#held.values()) {
      const vote = held.get(txId);
      if (vote !== undefined) votes.push(vote);
      held.delete(txId);
    }
    return votes;
  }
}
