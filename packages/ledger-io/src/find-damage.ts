import { join } from "node:path";
import { formatMark } from "@quorate/core";
import { readManifest } from "@quorate/ledger";
import { createLedgerDirectory } from "./directory.ts";
import { DamagedFileError, PLEDGE, parsePledgedHead } from "./state-files.ts";

export interface LedgerDamage {
  /** Names the file. */
  readonly problem: string;
  /** Null if no safe repair exists. */
  readonly repair: (() => Promise<void>) | null;
}

/**
 * Checks the version, the head and the pledge in a trustee's ledger folder, and changes nothing.
 * These two can replace each other, because the head always extends the pledge: entries after the pledge
 * are fetched again, and a pledge of the whole head binds the trustee to more, never to less.
 * @throws NewerFormatError
 */
export async function findLedgerDamage(directory: string): Promise<LedgerDamage | null> {
  const files = createLedgerDirectory(directory);
  const manifest = await readManifest(files).catch(asDamage);
  if (manifest instanceof DamagedFileError) return { problem: manifest.message, repair: null };
  const head = await files.head().catch(asDamage);
  const pledged = await files
    .read(PLEDGE)
    .then((bytes) => bytes && parsePledgedHead(bytes, join(directory, PLEDGE)))
    .catch(asDamage);
  if (pledged instanceof DamagedFileError) {
    if (head === null || head instanceof DamagedFileError)
      return { problem: pledged.message, repair: null };
    const pledge = { format: formatMark("ledgerPledge"), head, checkpoint: null };
    return { problem: pledged.message, repair: () => files.put(PLEDGE, JSON.stringify(pledge)) };
  }
  if (head instanceof DamagedFileError)
    return { problem: head.message, repair: () => files.rewind(pledged) };
  return null;
}

function asDamage(error: unknown): DamagedFileError {
  if (error instanceof DamagedFileError) return error;
  throw error;
}
