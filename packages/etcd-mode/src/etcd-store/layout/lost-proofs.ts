import type { NodeId, TxId } from "@quorate/core";
import type { Change } from "@quorate/core/ports";
import type { WatchEvent } from "../client/watch-response.ts";
import { type Keys, parseKey } from "./keys.ts";

/**
 * Maximum votes tracked, which takes a few megabytes. The newest are kept, because their ids may
 * still be open.
 */
const VOTES_MAX = 20_000;

/** A key `proofs/NAME`, and how many tracked votes refer to it. */
interface Needed {
  readonly name: string;
  votes: number;
}

/** The trustees whose votes on one id refer to the same key `proofs/NAME`. */
interface Need {
  readonly txId: TxId;
  readonly proofs: Needed;
  readonly nodeIds: NodeId[];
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
  /** By name. */
  readonly #needed = new Map<string, Needed>();
  /** Where this revision's last vote was noted. An id's votes arrive one after another. */
  #last: Need | undefined;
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
    this.#last = undefined;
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
      const votes = isProofs ? this.#needed.get(key.slice(allProofs.length))?.votes : undefined;
      if (votes === undefined) return [];
      const problem = `it was deleted while ${votes} votes need it, so a process that starts later lacks them`;
      return [{ kind: "unreadable", key, problem, lostVotes: votes }];
    });
  }

  noteVote(txId: TxId, nodeId: NodeId, name: string): void {
    if (this.#last?.txId !== txId || this.#last.proofs.name !== name)
      this.#last = this.#addNeed(txId, name);
    this.#last.nodeIds.push(nodeId);
    this.#last.proofs.votes++;
    this.#votes++;
  }

  #addNeed(txId: TxId, name: string): Need {
    const proofs = this.#needed.get(name) ?? { name, votes: 0 };
    const need: Need = { txId, proofs, nodeIds: [] };
    this.#needed.set(name, proofs);
    const needs = this.#needs.get(txId);
    if (needs === undefined) this.#needs.set(txId, [need]);
    else needs.push(need);
    return need;
  }

  /**
   * Stops tracking a trustee's vote on an id.
   * @param nodeId if omitted, all votes on the id are dropped
   */
  #forget(txId: TxId, nodeId?: NodeId): void {
    const needs = this.#needs.get(txId);
    if (needs === undefined) return;
    for (const { proofs, nodeIds } of needs) {
      const at = nodeId === undefined ? 0 : nodeIds.indexOf(nodeId);
      if (at < 0) continue;
      const { length } = nodeIds.splice(at, nodeId === undefined ? nodeIds.length : 1);
      proofs.votes -= length;
      this.#votes -= length;
      if (proofs.votes === 0) this.#needed.delete(proofs.name);
    }
    const left = needs.filter(({ nodeIds }) => nodeIds.length > 0);
    if (left.length > 0) this.#needs.set(txId, left);
    else this.#needs.delete(txId);
  }
}
