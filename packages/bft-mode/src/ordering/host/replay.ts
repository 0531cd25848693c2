import { type Block, type Certified, hashOf } from "../../consensus/messages.ts";
import { applyBlock } from "../replicated/apply-block.ts";
import type { OwnSnapshots } from "../snapshots/own-snapshots.ts";
import type { BlockLog, StoredState } from "../storage/log-storage.ts";

export interface ReplayDependencies extends StoredState {
  readonly directory: string;
  readonly blocks: BlockLog;
  readonly own: OwnSnapshots;
  readonly commit: () => void;
}

/**
 * At start-up, executes the stored blocks that the state does not include yet.
 * @throws DivergedError
 */
export async function replay(dependencies: ReplayDependencies): Promise<void> {
  const { blocks, tally, own, commit } = dependencies;
  checkFilesFit(dependencies);
  // The previous process may have stopped after committing a block, but before taking the snapshot
  // that was due.
  if (own.isDue) await own.take();
  for (;;) {
    const page = blocks.from(tally.head.height + 1);
    for (const json of page) {
      applyBlock(nextBlock(json, dependencies), dependencies);
      if (own.isDue) await own.take();
    }
    commit();
    if (page.length === 0) return;
  }
}

/**
 * Parses the next stored block. Its signatures were verified before it was stored, so comparing
 * hashes is enough to detect damage.
 */
function nextBlock(json: string, { tally, directory }: ReplayDependencies): Block {
  const { height, hash } = tally.head;
  try {
    const { block, statements }: Certified = JSON.parse(json);
    // The last block before a restart may have no COMMITs. The next block's parent hash covers it.
    const isWhole = statements.length === 0 || statements[0]?.hash === hashOf(block);
    if (isWhole && block.parent === hash) return block;
  } catch {
    // A block that can't be parsed is reported as damaged too.
  }
  throw new Error(`block ${height + 1} in log.db is damaged: ${remedyFor(directory)}`);
}

function remedyFor(directory: string): string {
  return `remove ${directory}, and the node rejoins`;
}

function checkFilesFit({ blocks, tally, own, directory }: ReplayDependencies): void {
  const { height } = tally.head;
  const remedy = remedyFor(directory);
  // The state's last block must be in `log.db`, unless the state came from a snapshot, which does
  // not include that block.
  const needsBlock = height > (own.last?.height ?? 0);
  if (needsBlock && blocks.from(height).length === 0)
    throw new Error(`log.db is older than state.db: ${remedy}`);
  const firstNeeded = blocks.oldest() ?? blocks.loadJournal()?.height ?? 0;
  if (firstNeeded > height + 1)
    throw new Error(`state.db is lost or older than the blocks that log.db still has: ${remedy}`);
}
