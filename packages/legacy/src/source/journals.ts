import {
  isRecord,
  type NodeId,
  ok,
  parseJson,
  parseTxId,
  parseValue,
  type TxId,
  type Value,
} from "@quorate/core";
import { readText } from "@quorate/platform/files";
import { MigrationError } from "../errors.ts";
import type { History } from "./history.ts";

/**
 * Maximum size of an old journal file. It is generous, because the old node truncated its vote
 * journal only at start-up.
 */
const JOURNAL_BYTES_MAX = 500 * 1_048_576;
const DROPPED_MARK = "# older entries were dropped";

export interface JournalFiles {
  readonly journalFile: string;
  readonly accusationsFile: string;
}

export interface Journals {
  readonly votes: readonly { readonly txId: TxId; readonly value: Value }[];
  /** The lines of the accusation journal, as unverified JSON text. */
  readonly accusations: readonly string[];
  /** One sentence for each sign that votes or proofs were lost. */
  readonly warnings: readonly string[];
}

/** Reads the text journals of a pre-charter node. @throws MigrationError */
export function readJournals({ journalFile, accusationsFile }: JournalFiles): Journals {
  const votes = linesIn(journalFile).flatMap((line, index, lines) => {
    if (line === DROPPED_MARK || line === "") return [];
    const [id, number, ...rest] = line.split(" ");
    const txId = parseTxId(id);
    const value = parseValue(number);
    if (txId.ok && value.ok && rest.length === 0) return [{ txId: txId.value, value: value.value }];
    // A last line without its line feed was torn by a crash, and never published.
    if (index === lines.length - 1) return [];
    throw new MigrationError(
      `the vote journal ${journalFile} is damaged at line ${index + 1}: each line must be "ID VALUE"`,
    );
  });
  const warnings: string[] = [];
  if (votes.length === 0)
    warnings.push(
      `the vote journal ${journalFile} is missing or empty, so no vote of it is compared or imported: check its path and its copy if this node ever voted`,
    );
  const lines = linesIn(accusationsFile);
  const damagedAt = lines.findIndex((line) => line !== "" && !isJsonObject(line));
  if (damagedAt >= 0)
    warnings.push(
      `the journal ${accusationsFile} is damaged at line ${damagedAt + 1}, so the proof for a ban may be lost: each line must be one JSON object`,
    );
  return { votes, accusations: lines.filter((line) => line !== ""), warnings };
}

function isJsonObject(line: string): boolean {
  const json = parseJson(line, "it", ok);
  return json.ok && isRecord(json.value);
}

/** A missing file reads as empty, because a node that never ran has no journals. */
function linesIn(path: string): readonly string[] {
  const text = readText(path, { bytesMax: JOURNAL_BYTES_MAX });
  if (text.ok) return text.value.split(/\r\n|\r|\n/).map((line) => line.trim());
  if (text.error.kind === "missing") return [];
  throw new MigrationError(`the journal ${path} ${text.error.why}`);
}

export function copyJournals(history: History, nodeId: NodeId, journals: Journals): void {
  history.insert(
    "journal_vote",
    journals.votes.map(({ txId, value }) => [nodeId, txId, String(value)]),
  );
  history.insert(
    "journal_accusation",
    journals.accusations.map((line) => [nodeId, line]),
  );
}
