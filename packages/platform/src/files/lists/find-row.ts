import {
  err,
  hashesCompiled,
  isRowOf,
  keccak256,
  ok,
  type ProvenRow,
  parseCell,
  type Result,
  type WantedRow,
} from "@quorate/core";
import { DamagedListError, type ListFiles, StoredList } from "./stored-list.ts";

export interface RowProblem {
  readonly kind: "bad-key" | "damaged";
  readonly why: string;
}

/**
 * Finds a key's row with its proof, and verifies it against the root. It reads a few kilobytes, so
 * it may run on the main thread.
 * @returns null if the list has no such key
 * @throws NewerFormatError
 */
export async function findRow(
  files: ListFiles,
  { root, types, key: input }: WantedRow,
): Promise<Result<ProvenRow | null, RowProblem>> {
  await hashesCompiled();
  const key = parseCell(types[0] ?? "address", input, keccak256);
  if (!key.ok) return err({ kind: "bad-key", why: key.error });
  try {
    using list = new StoredList(files);
    const verifiedAt = (position: number): ProvenRow => {
      const proven = list.provenRowAt(position);
      if (isRowOf(root, types, proven, keccak256)) return proven;
      throw new DamagedListError(
        `${files.listPath} or its index is damaged: row ${position + 1} does not lead to the root ${root}`,
      );
    };
    const position = list.positionOf(key.value);
    const next = position < list.count ? verifiedAt(position) : null;
    if (next?.row[0] === key.value) return ok(next);
    // A damaged key misleads the search, which then ends beside that row. So the key is missing
    // only if both of its neighbours are intact.
    if (position > 0) verifiedAt(position - 1);
    return ok(null);
  } catch (error) {
    if (error instanceof DamagedListError) return err({ kind: "damaged", why: error.message });
    throw error;
  }
}
