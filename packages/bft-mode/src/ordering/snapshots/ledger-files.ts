import { assert } from "@quorate/core";
import type { LedgerHead } from "@quorate/core/ports";
import { MANIFEST } from "@quorate/ledger";
import { TILE_WIDTH, type Tile, tilePath } from "@quorate/ledger/tlog";
import type { StateStore } from "../storage/state-store.ts";

export interface ChangedFile {
  readonly path: string;
  readonly bytes: Uint8Array;
  /** True if the file will never change again. */
  readonly isFinished: boolean;
}

/**
 * The levels of the ledger's Merkle tiles. Seven levels of hashes are enough for 2^56 entries a
 * year.
 */
const LEVELS: readonly Tile["level"][] = ["entries", 0, 1, 2, 3, 4, 5, 6];

function fullTiles(level: Tile["level"], size: number): number {
  return Math.floor(size / TILE_WIDTH ** (level === "entries" ? 1 : level + 1));
}

/**
 * The ledger's files, except those that were already complete at the head `before`. The checkpoint
 * is left out, because each trustee has its own.
 */
export function* ledgerFilesSince(
  before: LedgerHead | null,
  now: LedgerHead,
  state: StateStore,
): Generator<ChangedFile> {
  for (let year = before?.year ?? state.firstLedgerYear(); year <= now.year; year++)
    for (const level of LEVELS)
      for (let index = year === before?.year ? fullTiles(level, before.size) : 0; ; index++) {
        const path = `${year}/${tilePath({ level, index, width: TILE_WIDTH })}`;
        const bytes = state.ledgerFile(path);
        if (bytes === null) break;
        yield { path, bytes, isFinished: year < now.year || index < fullTiles(level, now.size) };
      }
  for (const path of ["policy", MANIFEST]) {
    const bytes = state.ledgerFile(path);
    assert(bytes !== null, "the first block writes the ledger's documents");
    yield { path, bytes, isFinished: false };
  }
}
