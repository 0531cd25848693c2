import {
  type Certificate,
  err,
  evidenceFile,
  type FormatName,
  formatMark,
  isRecord,
  markedVersion,
  newerCharterError,
  ok,
  precharterMessage,
  type Reader,
  type Result,
  readCertificate,
  readCharter,
  type SignedCharter,
  utf8,
  whyNewer,
} from "@quorate/core";
import { readJson } from "./json.ts";
import { respell } from "./respell.ts";

// A signed file is respelled, and then read by the same strict reader as data from the network.

/** Returns an error message unless the file is of this format's current version. */
export function whyOtherFormat(json: unknown, format: FormatName, at: string): string | null {
  const mark = isRecord(json) ? json["format"] : null;
  if (mark === formatMark(format)) return null;
  const isOurs = typeof mark === "string" && /^quorate-[a-z-]{1,30}\/\d{1,9}$/.test(mark);
  const found = isOurs ? `, but has ${mark}` : "";
  const remedy =
    markedVersion(json, format) === null ? "" : ": use the older release that wrote it";
  return (
    whyNewer(json, format, at) ??
    `${at} must have the format ${formatMark(format)}${found}${remedy}`
  );
}

/**
 * Returns an error message if a charter's format or rules come from a newer release, and otherwise
 * null.
 */
export function whyCharterIsNewer(json: unknown, subject: string): string | null {
  return newerCharterError(json, subject)?.message ?? null;
}

/** Returns an error message if an evidence file, or a charter in it, comes from a newer release. */
function whyEvidenceIsNewer(json: unknown): string | null {
  const charters = isRecord(json) ? [json["charters"]].flat() : [];
  return (
    whyNewer(json, "evidence", "the file") ??
    charters.map((one) => whyCharterIsNewer(one, "a charter in the file")).find(Boolean) ??
    null
  );
}

/**
 * Removes the quoted value from a strict reader's error. In a saved file it may be a private key,
 * pasted in place of an address.
 */
function unquoted<T>(read: Result<T, string>): Result<T, string> {
  return read.ok ? read : err(read.error.replace(/, but got .*$/s, ""));
}

function readSaved<T>(
  json: unknown,
  format: FormatName,
  reader: Reader<T>,
  at: string,
): Result<T, string> {
  const otherFormat = whyOtherFormat(json, format, at);
  if (otherFormat !== null) return err(otherFormat);
  const respelled = respell(json, reader, at);
  return respelled.ok ? unquoted(reader(respelled.value, at)) : respelled;
}

/** Reads a charter from the JSON of a saved file. Its signatures are not verified. */
export function readSavedCharter(json: unknown, at: string): Result<SignedCharter, string> {
  // Detect the cluster.json that preceded charters, to give a specific error.
  if (isRecord(json) && "protocol" in json && "trustees" in json) return err(precharterMessage(at));
  const newer = whyCharterIsNewer(json, at);
  return newer === null ? readSaved(json, "charter", readCharter, at) : err(newer);
}

/** Reads a charter or a proposal. Its signatures are not verified. */
export function loadCharter(path: string, what = "charter file"): Result<SignedCharter, string> {
  const json = readJson(path);
  return json.ok ? readSavedCharter(json.value, path) : err(`${what} ${path} ${json.error.why}`);
}

/** Reads a certificate. Its signatures are not verified. */
export function loadCertificate(path: string): Result<Certificate, string> {
  const json = readJson(path);
  if (!json.ok) return err(`certificate ${path} ${json.error.why}`);
  return readSaved(json.value, "certificate", readCertificate, path);
}

/**
 * Reads an evidence file, and restores the exact exported bytes for `verifyEvidenceFile`. Errors
 * omit the path, which the caller adds.
 * @param precharterFile the strict reader of the format's first version
 */
export function loadEvidence(
  path: string,
  precharterFile: Reader<unknown>,
): Result<Uint8Array, { readonly problem: string; readonly newer?: true }> {
  const read = readJson(path);
  if (!read.ok) {
    const { kind, why } = read.error;
    return err({ problem: kind === "missing" ? "there is no such file" : `the file ${why}` });
  }
  const newer = whyEvidenceIsNewer(read.value);
  if (newer !== null) return err({ problem: newer, newer: true });
  const isPrecharter = markedVersion(read.value, "evidence") === 1;
  const otherFormat = isPrecharter ? null : whyOtherFormat(read.value, "evidence", "the file");
  if (otherFormat !== null) return err({ problem: otherFormat });
  const json = respell(read.value, isPrecharter ? precharterFile : evidenceFile, "the file");
  if (!json.ok) return err({ problem: json.error });
  // Escape non-ASCII characters, so that the strict reader can name the field that holds one.
  const ascii = JSON.stringify(json.value, null, 2).replace(
    /[\u007f-\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  return ok(utf8(`${ascii}\n`));
}
