import { equalBytes, type HeardVote, LIMITS, type VerifiedVote, type Vote } from "@quorate/core";
import { LRUCache } from "lru-cache";

/**
 * Votes whose signature this node has verified: when their result is to be signed for, they come back from etcd, and to verify
 * them again would cost as much as all else about them.
 */
export class HeardVotes {
  readonly #votes = new LRUCache<string, { readonly vote: Vote; readonly leaf: Uint8Array }>({
    max: LIMITS.heardVotesMax,
  });

  note({ vote, proof }: VerifiedVote): void {
    this.#votes.set(keyOf(vote), { vote, leaf: proof.leaf });
  }

  readonly find: HeardVote = ({ vote, proof }) => {
    const heard = this.#votes.get(keyOf(vote));
    return heard !== undefined && equalBytes(heard.leaf, proof.leaf) ? heard.vote : undefined;
  };
}

const keyOf = ({ txId, nodeId }: Vote): string => `${txId} ${nodeId}`;
