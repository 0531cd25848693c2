import { FORMATS, newerFormatMessage } from "./formats.ts";
import { isRecord } from "./strict-json.ts";

// A mark names a format and its version, as in "quorate-card/1". A JSON file has it under the key
// "format", and the outcome journal at the start of its first line.

export type FormatName = keyof typeof FORMATS;

function prefixOf(format: FormatName): string {
  return `quorate-${format.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}/`;
}

/**
 * Returns the format's name with the newest version that this release knows, such as
 * "quorate-card/2".
 */
export function formatMark(format: FormatName): string {
  return `${prefixOf(format)}${FORMATS[format]}`;
}

/**
 * The format version that a parsed JSON file declares under "format". Null if that key does not
 * name this format.
 */
export function markedVersion(json: unknown, format: FormatName): number | null {
  const mark = isRecord(json) ? json["format"] : null;
  if (typeof mark !== "string" || !mark.startsWith(prefixOf(format))) return null;
  const digits = mark.slice(prefixOf(format).length);
  return /^\d{1,9}$/.test(digits) ? Number(digits) : null;
}

/**
 * Returns an error message if a newer release wrote this parsed file, or else null. Call it before
 * validating the structure: a newer file may have any structure, and must not be mistaken for a
 * damaged one.
 */
export function whyNewer(json: unknown, format: FormatName, subject: string): string | null {
  const version = markedVersion(json, format) ?? 1;
  return version > FORMATS[format] ? newerFormatMessage(subject, version, FORMATS[format]) : null;
}
