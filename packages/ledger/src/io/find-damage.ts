import { join } from "node:path";
import { formatMark } from "@quorate/core";
import { readManifest } from "../read-manifest.ts";
import { createLedgerDirectory } from "./directory.ts";
import { DamagedFileError, PLEDGE, parsePledgedHead } from "./state-files.ts";

export interface LedgerDamage {
  /** Describes the damage, and names the file. */
  readonly problem: string;
  /** Repairs the damage. Null if no safe repair exists. */
  readonly repair: (() => Promise<void>) | null;
}

/**
 * Checks a trustee's ledger folder without changing anything: its format version, its stored tree
 * head, and its pledge (the last tree head that the trustee accepted for cosigning).
 *
 * Either file can be repaired from the other, because the stored tree always extends the pledged
 * tree. Entries after the pledge are fetched again, and pledging the whole stored tree only further
 * restricts what the trustee may cosign.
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
