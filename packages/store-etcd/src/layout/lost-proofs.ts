import type { Change } from "@quorate/ports";
import type { WatchEvent } from "../client/watch-response.ts";
import type { Keys } from "./keys.ts";
import { proofsNamedBy } from "./vote-value.ts";

/** The newest votes matter, for their ids may be open. So many take a few megabytes. */
const VOTES_MAX = 20_000;

/**
 * Finds in one watch each key `proofs/NAME` that is deleted while a vote still names it. Retention
 * removes the votes first. It knows only the newest votes that this watch has shown.
 */
export class LostProofs {
  readonly #keys: Keys;
  /** The proofs' name by the vote's key, oldest first. */
  readonly #named = new Map<string, string>();
  /** How many of those votes have each name. */
  readonly #counts = new Map<string, number>();

  constructor(keys: Keys) {
    this.#keys = keys;
  }

  /** Takes the events of the next revision, and tells of each such deletion among them. */
  follow(events: readonly WatchEvent[]): Change[] {
    const { allVotes, allProofs } = this.#keys;
    for (const { key, value, isDelete } of events) {
      if (!key.startsWith(allVotes)) continue;
      this.#forget(key);
      const name = isDelete ? null : proofsNamedBy(value.toString("latin1", value.length - 40));
      if (name === null) continue;
      this.#named.set(key, name);
      this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
    }
    // Half at a time: a map that has lost its first keys is slow to begin with.
    if (this.#named.size > VOTES_MAX)
      for (const key of this.#named.keys().take(VOTES_MAX / 2)) this.#forget(key);

    return events.flatMap(({ key, isDelete }): Change[] => {
      const isProofs = isDelete && key.startsWith(allProofs);
      const votes = isProofs ? this.#counts.get(key.slice(allProofs.length)) : undefined;
      if (votes === undefined) return [];
      const problem = `it was deleted while ${votes} votes need it, so a process that starts later lacks them`;
      return [{ kind: "unreadable", key, problem, lostVotes: votes }];
    });
  }

  #forget(key: string): void {
    const name = this.#named.get(key);
    if (name === undefined) return;
    this.#named.delete(key);
    const left = (this.#counts.get(name) ?? 0) - 1;
    if (left > 0) this.#counts.set(name, left);
    else this.#counts.delete(name);
  }
}
