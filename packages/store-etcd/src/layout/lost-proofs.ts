import type { NodeId, TxId } from "@quorate/core";
import type { Change } from "@quorate/ports";
import type { WatchEvent } from "../client/watch-response.ts";
import { type Keys, parseKey } from "./keys.ts";

/** The newest votes matter, for their ids may be open. So many take a few megabytes. */
const VOTES_MAX = 20_000;

/** A trustee's vote, and the name of the proofs that it needs. */
interface Need {
  readonly nodeId: NodeId;
  readonly name: string;
}

/**
 * Finds in one watch each key `proofs/NAME` that is deleted while a vote still names it. Retention
 * removes the votes first. It knows only the newest votes that this watch has shown.
 */
export class LostProofs {
  readonly #keys: Keys;
  /** Oldest first. */
  readonly #needs = new Map<TxId, Need[]>();
  /** How many of those votes have each name. */
  readonly #counts = new Map<string, number>();
  #votes = 0;

  constructor(keys: Keys) {
    this.#keys = keys;
  }

  /** Takes the events of the next revision before its votes, and tells of each such deletion among them. */
  follow(events: readonly WatchEvent[]): Change[] {
    const { allVotes, allProofs } = this.#keys;
    // Half at a time: a map that has lost its first keys is slow to begin with.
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

  /** @param nodeId default: all votes on the id */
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
