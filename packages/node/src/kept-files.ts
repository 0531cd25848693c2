import { NewerFormatError } from "@quorate/core";
import {
  bansPathOf,
  hasRunBefore,
  OutcomeReader,
  readAccusations,
  refusePrecharterJournal,
} from "@quorate/files/journals";
import { findLedgerDamage } from "@quorate/ledger-io";
import type { Logger } from "@quorate/ports";
import { createCharterFile, type NodeSettings } from "@quorate/settings";
import { beginJournal } from "./journals/outcome-journal.ts";

/**
 * Begins a new trustee's outcome journal, and repairs what can safely be repaired.
 * It runs before any server is asked, so a damaged or newer file ends the start at once.
 */
export async function prepareKeptFiles(settings: NodeSettings, logger: Logger): Promise<void> {
  const { outcomesFile, accusationsFile, charter: cluster } = settings;
  refusePrecharterJournal(settings.journalFile);
  if (!hasRunBefore(settings)) await beginJournal(outcomesFile, { cluster });
  // The journal first: if it is lost, the remedies of the other files are of no use.
  await using _journal = await OutcomeReader.open(outcomesFile, cluster);
  await createCharterFile(settings.chartersFile).load();
  readAccusations(accusationsFile);
  readAccusations(bansPathOf(accusationsFile));
  if (settings.order === "etcd" && settings.ledger.sources.length > 0)
    await repairLedger(settings.ledger.directory, logger);
}

/** Votes never wait for the ledger, so only a newer release's files end the start. */
async function repairLedger(directory: string, logger: Logger): Promise<void> {
  try {
    const damage = await findLedgerDamage(directory);
    if (damage === null) return;
    if (damage.repair === null) throw new Error(damage.problem);
    await damage.repair();
    logger.warn("a file of the ledger was rebuilt", { reason: damage.problem });
  } catch (error) {
    if (error instanceof NewerFormatError) throw error;
    logger.error("the ledger's files can't be used, votes go on", { error });
  }
}
