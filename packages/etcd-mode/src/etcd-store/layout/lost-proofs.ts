import type { NodeId, TxId } from "@quorate/core";
import type { Change } from "@quorate/core/ports";
import type { WatchEvent } from "../client/watch-response.ts";
import { type Keys, parseKey } from "./keys.ts";

/**
 * Maximum votes tracked, which takes a few megabytes. The newest are kept, because their ids may
 * still be open.
 */
const VOTES_MAX = 20_000;

/** A trustee's vote, and the name of the key `proofs/NAME` that holds its Merkle proof. */
interface Need {
  readonly nodeId: NodeId;
  readonly name: string;
}

/**
 * Detects, within one watch, a key `proofs/NAME` that is deleted while a vote still needs its
 * Merkle proofs. Garbage collection never does that, since it removes the votes first. Only the
 * newest votes that this watch has seen are tracked.
 */
export class LostProofs {
  readonly #keys: Keys;
  /** The tracked votes by id, oldest first. */
  readonly #needs = new Map<TxId, Need[]>();
  /** How many tracked votes refer to each key `proofs/NAME`, by name. */
  readonly #counts = new Map<string, number>();
  #votes = 0;

  constructor(keys: Keys) {
    this.#keys = keys;
  }

  /**
   * Reports the proofs that a revision deletes while they are still needed. Call it before
   * `noteVote` for that revision's votes.
   */
  follow(events: readonly WatchEvent[]): Change[] {
    const { allVotes, allProofs } = this.#keys;
    // Evict half at a time, because iterating a Map is slow after its first keys were deleted.
    if (this.#votes > VOTES_MAX)
      for (const txId of this.#needs.keys().take(this.#needs.size / 2)) this.#forget(txId);
    const ended = events.filter(({ isDelete, version }) => isDelete || version > 1);
    for (const { key } of ended) {
      const named = key.startsWith(allVotes) ? parseKey(this.#keys, key) : null;
      if (named?.kind === "vote") this.#forget(named.txId, named.nodeId);
    }

    return ended.flatMap(({ key, isDelete }): Change[] => {
      const isProofs = isDelete && key.startsWith(allProofs);
      const votes = isProofs ? this.#counts.get(key.slice(allProofs.length)) : undefined;
      if (votes === undefined) return [];
      const problem = `it was deleted while ${votes} votes need it, so a process that starts later lacks them`;
      return [{ kind: "unreadable", key, problem, lostVotes: votes }];
    });
  }

  noteVote(txId: TxId, nodeId: NodeId, name: string): void {
    const needs = this.#needs.get(txId);
    if (needs === undefined) this.#needs.set(txId, [{ nodeId, name }]);
    else needs.push({ nodeId, name });
    this.#count(name, 1);
  }

  /**
   * Stops tracking a trustee's vote on an id.
   * @param nodeId if omitted, all votes on the id are dropped
   */
  #forget(txId: TxId, nodeId?: NodeId): void {
    const left: Need[] = [];
    for (const need of this.#needs.get(txId) ?? [])
      if (nodeId === undefined || need.nodeId === nodeId) this.#count(need.name, -1);
      else left.push(need);
    if (left.length > 0) this.#needs.set(txId, left);
    else this.#needs.delete(txId);
  }

  #count(name: string, more: 1 | -1): void {
    const votes = (this.#counts.get(name) ?? 0) + more;
    if (votes > 0) this.#counts.set(name, votes);
    else this.#counts.delete(name);
    this.#votes += more;
  }
}
