import { type HeardVote, LIMITS, type VerifiedVote } from "@quorate/core";

/** The last verified vote of each trustee on each id. They come back from etcd, and need neither decoding nor verification then. */
export class HeardVotes {
  readonly #votes = new Map<string, VerifiedVote[]>();
  #count = 0;

  note(verified: VerifiedVote): void {
    const { txId, nodeId, value } = verified.vote;
    const votes = this.#votes.get(txId) ?? [];
    const first = votes[0]?.vote;
    if (first === undefined) this.#votes.set(txId, votes);
    // Equal fields are kept once: fewer objects to collect, and maps find the id by identity.
    else if (first.value === value)
      Object.assign(verified.vote, { txId: first.txId, value: first.value });
    const at = votes.findIndex(({ vote }) => vote.nodeId === nodeId);
    votes[at < 0 ? votes.length : at] = verified;
    if (at < 0) this.#count++;
    // The oldest go, many at once: to find the first entry, V8 walks over all that were deleted.
    if (this.#count >= LIMITS.heardVotesMax)
      for (const id of this.#votes.keys().take(this.#votes.size / 100 + 1)) this.forget(id);
  }

  forget(txId: string): void {
    this.#count -= this.#votes.get(txId)?.length ?? 0;
    this.#votes.delete(txId);
  }

  readonly at = (txId: string, nodeId: string): VerifiedVote | undefined =>
    this.#votes.get(txId)?.find(({ vote }) => vote.nodeId === nodeId);

  readonly find: HeardVote = ({ vote, proof }) => {
    const heard = this.at(vote.txId, vote.nodeId);
    return heard?.proof.leaf === proof.leaf ? heard.vote : undefined;
  };
}
