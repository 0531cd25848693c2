import type { CommitOutcome } from "@quorate/core/ports";

/**
 * Maximum extra time, in ms, that a node waits for an id's primary writer because its own etcd
 * watch is lagging.
 */
const LAG_MS_MAX = 5_000;
/**
 * The lag is rounded down to a multiple of this. A shorter lag is normal, and rounding keeps a
 * timer that follows the lag from firing constantly.
 */
const STEP_MS = 100;

/**
 * Measures how long this node's commits take to appear in its etcd watch. Other nodes' commits
 * appear equally late, so this node waits that much longer before it writes votes as a backup for
 * another node. Otherwise every node of a busy cluster would write every vote, which adds more
 * load.
 */
export class ViewLag {
  /**
   * This node's commits that the watch has not shown yet, oldest first. The revision is null until
   * the store has answered.
   */
  readonly #commits: { readonly sentMs: number; revision: bigint | null }[] = [];

  follow(committing: Promise<readonly CommitOutcome[]>, sentMs: number): void {
    const commit = { sentMs, revision: null as bigint | null };
    this.#commits.push(commit);
    void committing.then(
      (outcomes) => (commit.revision = outcomes.reduce(newest, 0n)),
      () => (commit.revision = 0n),
    );
  }

  /** Returns the age, in ms, of this node's oldest commit that is newer than `viewRevision`. */
  ms(viewRevision: bigint, nowMs: number): number {
    for (let first = this.#commits[0]; first !== undefined; first = this.#commits[0]) {
      const ageMs = nowMs - first.sentMs;
      const isSeen = first.revision !== null && first.revision <= viewRevision;
      if (!isSeen && ageMs < LAG_MS_MAX) return ageMs - (ageMs % STEP_MS);
      this.#commits.shift();
    }
    return 0;
  }
}

function newest(before: bigint, outcome: CommitOutcome): bigint {
  const revision = outcome.kind === "committed" ? outcome.revision : outcome.fresh.version;
  return revision > before ? revision : before;
}
