import type { TxId } from "@quorate/core";
import type { JournalEntry, VoteJournal } from "@quorate/ports";

/** A vote journal that outlives `close`, as a disk does. */
export function memoryVoteJournal(): VoteJournal {
  const known = new Map<TxId, JournalEntry>();
  let hasGaps = false;
  return {
    open: async () => {},
    get: (txId) => known.get(txId),
    append: async (entries) => {
      for (const { txId, value, epoch } of entries)
        if ((known.get(txId)?.value ?? value) === value) known.set(txId, { txId, value, epoch });
    },
    get hasGaps() {
      return hasGaps;
    },
    noteGaps: () => {
      hasGaps = true;
    },
    close: async () => {},
  };
}
