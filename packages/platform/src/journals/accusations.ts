import { isRecord, ok, parseJson, whyNewer } from "@quorate/core";
import type { Accusation } from "@quorate/core/ports";
import { FILE_BYTES_MAX } from "../files/limits.ts";
import { readBytes } from "../files/read-file.ts";

/**
 * The advice for a damaged accusation or ban journal. Deleting lines is safe, because neither
 * journal protects this trustee from signing twice.
 */
export const ACCUSATIONS_REMEDY =
  "stop the node, keep a copy of the file as evidence, and delete only the unreadable lines: recorded bans are restored from the cluster";

export interface SavedAccusations {
  readonly accusations: Accusation[];
  /** The numbers of the damaged lines, starting at 1. */
  readonly damagedLines: readonly number[];
  /** True if the file ends within a line, as after a crash in the middle of an append. */
  readonly isTorn: boolean;
  /** The byte offset of a torn last line that was dropped. Absent if no line was dropped. */
  readonly droppedFrom?: number;
}

/**
 * Reads a journal with one JSON line per accusation. A newer format is recognized by a line with
 * its format marker.
 * @throws if the file is unreadable, too large, or from a newer release
 */
export function readAccusations(path: string): SavedAccusations {
  const name = `the journal ${path}`;
  const bytes = readBytes(path, { bytesMax: FILE_BYTES_MAX.kept });
  if (!bytes.ok && bytes.error.kind !== "missing") {
    const remedy = bytes.error.kind === "too-large" ? `: ${ACCUSATIONS_REMEDY}` : "";
    throw new Error(`${name} ${bytes.error.why}${remedy}`);
  }
  const content = bytes.ok ? bytes.value : Buffer.alloc(0);
  const lines = content.toString().split("\n");
  const accusations: Accusation[] = [];
  const damagedLines: number[] = [];
  for (const [index, line] of lines.entries()) {
    if (line === "") continue;
    const parsed = parseJson(line, "the line", ok);
    const json = parsed.ok ? parsed.value : null;
    const newer = whyNewer(json, "accusationJournal", name) ?? whyNewer(json, "bans", name);
    if (newer !== null) throw new Error(newer);
    // A torn last line is harmless, because the node had not acted on it yet. Zero bytes count as
    // damage, since they may have replaced whole lines.
    const isTornLine = index === lines.length - 1 && !line.includes("\0");
    if (isAccusation(json)) accusations.push(json);
    else if (!isTornLine) damagedLines.push(index + 1);
    else
      return {
        accusations,
        damagedLines,
        isTorn: true,
        droppedFrom: content.lastIndexOf("\n") + 1,
      };
  }
  return { accusations, damagedLines, isTorn: lines.at(-1) !== "" };
}

/** Checks only the shape. The engine verifies an accusation's signatures again. */
function isAccusation(json: unknown): json is Accusation {
  if (!isRecord(json)) return false;
  const { kind, entry, first, second } = json;
  if (kind === "violation") return isRecord(entry) && isRecord(entry["ban"]);
  return kind === "conflict" && isRecord(first) && isRecord(second);
}
