import {
  equalBytes,
  type HeardVote,
  LIMITS,
  type NodeId,
  type TxId,
  type VerifiedVote,
} from "@quorate/core";
import { LRUCache } from "lru-cache";

/** Votes whose signature this node has verified. They come back from etcd, and need neither decoding nor verification then. */
export class HeardVotes {
  readonly #votes = new LRUCache<string, VerifiedVote>({ max: LIMITS.heardVotesMax });

  note(verified: VerifiedVote): void {
    this.#votes.set(keyOf(verified.vote.txId, verified.vote.nodeId), verified);
  }

  readonly at = (txId: TxId, nodeId: NodeId): VerifiedVote | undefined =>
    this.#votes.peek(keyOf(txId, nodeId));

  readonly find: HeardVote = ({ vote, proof }) => {
    const heard = this.at(vote.txId, vote.nodeId);
    return heard !== undefined && equalBytes(heard.proof.leaf, proof.leaf) ? heard.vote : undefined;
  };
}

const keyOf = (txId: TxId, nodeId: NodeId): string => `${txId} ${nodeId}`;
