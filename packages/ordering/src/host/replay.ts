import { applyBlock, type ReplicatedState } from "../application/apply-block.ts";
import type { OwnSnapshots } from "../snapshots/own-snapshots.ts";
import type { BlockLog } from "../storage/log-storage.ts";

export interface ReplayDependencies extends ReplicatedState {
  readonly directory: string;
  readonly blocks: BlockLog;
  readonly own: OwnSnapshots;
  readonly commit: () => void;
}

/** Executes the stored blocks that the state lacks, at a start. @throws DivergedError */
export async function replay(dependencies: ReplayDependencies): Promise<void> {
  const { blocks, tally, own, commit } = dependencies;
  checkFilesFit(dependencies);
  // The last commit may have come between a block and its snapshot.
  if (own.isDue) await own.take();
  for (;;) {
    const page = blocks.from(tally.head.height + 1);
    for (const json of page) {
      applyBlock(JSON.parse(json).block, dependencies);
      if (own.isDue) await own.take();
    }
    commit();
    if (page.length === 0) return;
  }
}

function checkFilesFit({ blocks, tally, own, directory }: ReplayDependencies): void {
  const { height } = tally.head;
  const remedy = `remove ${directory}, and the node rejoins`;
  // An installed snapshot comes without its last block.
  const needsBlock = height > (own.last?.height ?? 0);
  if (needsBlock && blocks.from(height).length === 0)
    throw new Error(`log.db is older than state.db: ${remedy}`);
  const firstNeeded = blocks.oldest() ?? blocks.loadJournal()?.height ?? 0;
  if (firstNeeded > height + 1)
    throw new Error(`state.db is lost or older than the blocks that log.db still has: ${remedy}`);
}
