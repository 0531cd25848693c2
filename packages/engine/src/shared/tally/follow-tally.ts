import { type ChangeSet, CompactedError, type TallyFeed } from "@quorate/core/ports";
import { type JobDependencies, untilDone } from "@quorate/core/runtime";
import type { Options, Uses } from "../uses.ts";

/** A process that keeps the tally's present state, and so does not need every revision. */
export interface TallyFollower {
  readonly feed: Pick<TallyFeed, "watch">;
  readonly onChanges: (set: ChangeSet) => Promise<void>;
  /**
   * Discards what the process knows of the tally, and reads it again. Must be idempotent.
   * @returns a revision that was read before the state
   */
  readonly reload: (options: Options) => Promise<bigint>;
}

/**
 * Watches the tally until aborted. If revisions are compacted away before the watch has delivered
 * them, it reads the state again and continues from there.
 */
export async function followTally(
  revision: bigint,
  { feed, onChanges, reload }: TallyFollower,
  dependencies: JobDependencies & Uses<"logger">,
  options: Options,
): Promise<void> {
  let after = revision;
  for (;;) {
    try {
      return await feed.watch(after, onChanges, options);
    } catch (error) {
      if (!(error instanceof CompactedError)) throw error;
      dependencies.logger.warn("this process fell behind a compaction, and reads the tally again", {
        reason: error.message,
      });
    }
    after = await untilDone("reading the tally again", reload, dependencies, options);
  }
}
