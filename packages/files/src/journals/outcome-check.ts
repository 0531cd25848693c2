import { existsSync } from "node:fs";
import type { Bytes32 } from "@quorate/core";
import { SqliteFileError } from "@quorate/sqlite";
import { type Coverage, indexPathOf, OutcomeIndex } from "./outcome-index.ts";
import { OutcomeReader } from "./outcome-reader.ts";

/** Where a node keeps its state, as its settings name it. */
export interface NodeFiles {
  readonly outcomesFile: string;
  readonly journalFile: string;
  readonly accusationsFile: string;
  readonly chartersFile: string;
}

export const bansPathOf = (accusationsFile: string): string => `${accusationsFile}.bans`;

/**
 * Whether this trustee may have signed before. A first start writes the outcome journal before all
 * of these files, so any of them, even an empty one, forbids a new journal.
 */
export function hasRunBefore(files: NodeFiles): boolean {
  return [
    files.outcomesFile,
    indexPathOf(files.outcomesFile),
    files.journalFile,
    files.accusationsFile,
    bansPathOf(files.accusationsFile),
    files.chartersFile,
  ].some((path) => existsSync(path));
}

/** Makes the checks of a node's start, and also reads every line. Safe beside a running node. */
export async function verifyOutcomeJournal(path: string, cluster: Bytes32): Promise<void> {
  // The index first: a running node's journal is never behind it.
  const { coverage, aborts } = summariseIndex(path);
  await using reader = await OutcomeReader.open(path, cluster);
  if (coverage !== null) await reader.continues(coverage);
  await reader.verify({ aborts, recordedAt: coverage?.recordedAt ?? 0n });
}

/** A missing or damaged index is no fault: the node builds a new one. */
function summariseIndex(path: string): { coverage: Coverage | null; aborts: number } {
  const none = { coverage: null, aborts: 0 };
  if (!existsSync(indexPathOf(path))) return none;
  let index: OutcomeIndex | undefined;
  try {
    index = new OutcomeIndex(path, "guest");
    return { coverage: index.coverage(), aborts: index.countAborts() };
  } catch (error) {
    if (error instanceof SqliteFileError) return none;
    throw error;
  } finally {
    index?.close();
  }
}
