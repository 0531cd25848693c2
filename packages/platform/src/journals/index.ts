// Journal code that a node and `doctor` share. It is a separate entry point, because it loads
// SQLite.
export { ACCUSATIONS_REMEDY, readAccusations } from "./journals/accusations.ts";
export {
  bansPathOf,
  hasRunBefore,
  type NodeFiles,
  verifyOutcomeJournal,
} from "./journals/outcome-check.ts";
export { formatLine, LOCK_OUT_MARK, newSeal, type OutcomeLine } from "./journals/outcome-format.ts";
export { type Coverage, isDamagedIndex, OutcomeIndex } from "./journals/outcome-index.ts";
export { holesBelow, unbrokenFrom, writeHoles } from "./journals/holes.ts";
export { refusePrecharterJournal } from "./journals/precharter.ts";
export { IS_LIVE, SENDER_FILE } from "./journals/sender-format.ts";
export { OutcomeReader } from "./journals/outcome-reader.ts";
export {
  SPENT_INDEX,
  spentIndexPathOf,
  verifyDatabase,
} from "./journals/databases.ts";
export { SpentTable } from "./journals/spent-table.ts";
export { VOTE_JOURNAL } from "./journals/vote-journal.ts";
