import type { CommitOutcome } from "@quorate/ports";

/** Backups wait no longer than this for a watch that is stuck. */
const LAG_MS_MAX = 5_000;
/** A shorter lag is normal. Whole steps also keep a timer that follows the lag from firing all the time. */
const STEP_MS = 100;

/**
 * How long this node's own commits take to come back through the watch. An owner's commits take as
 * long, so backups wait that much longer. Else a busy cluster writes each vote N times, and gets busier.
 */
export class ViewLag {
  /** Oldest first. The revision is null until the store has answered. */
  readonly #commits: { readonly sentMs: number; revision: bigint | null }[] = [];

  follow(committing: Promise<readonly CommitOutcome[]>, sentMs: number): void {
    const commit = { sentMs, revision: null as bigint | null };
    this.#commits.push(commit);
    void committing.then(
      (outcomes) => (commit.revision = outcomes.reduce(newest, 0n)),
      () => (commit.revision = 0n),
    );
  }

  /** The age of the oldest commit that a view at this revision lacks. */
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
