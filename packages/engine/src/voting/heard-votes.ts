import { type HeardVote, LIMITS, type VerifiedVote } from "@quorate/core";
import { growingLru } from "../util/lru.ts";

/** The last verified vote of each trustee on each id. They come back from etcd, and need neither decoding nor verification then. */
export class HeardVotes {
  readonly #votes = growingLru<string, VerifiedVote[]>(LIMITS.heardVotesMax);
  #count = 0;

  note(verified: VerifiedVote): void {
    const { txId, nodeId } = verified.vote;
    const votes = this.#votes.peek(txId) ?? [];
    if (votes.length === 0) this.#votes.set(txId, votes);
    const at = votes.findIndex(({ vote }) => vote.nodeId === nodeId);
    votes[at < 0 ? votes.length : at] = verified;
    if (at < 0) this.#count++;
    // Before the cache is full by its own count, which is of ids.
    while (this.#count >= LIMITS.heardVotesMax) this.#count -= this.#votes.pop()?.length ?? 0;
  }

  forget(txId: string): void {
    this.#count -= this.#votes.peek(txId)?.length ?? 0;
    this.#votes.delete(txId);
  }

  readonly at = (txId: string, nodeId: string): VerifiedVote | undefined =>
    this.#votes.peek(txId)?.find(({ vote }) => vote.nodeId === nodeId);

  readonly find: HeardVote = ({ vote, proof }) => {
    const heard = this.at(vote.txId, vote.nodeId);
    return heard?.proof.leaf === proof.leaf ? heard.vote : undefined;
  };
}
