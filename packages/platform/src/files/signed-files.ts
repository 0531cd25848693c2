import {
  type Card,
  type Certificate,
  err,
  ok,
  parseCardFile,
  type Recover,
  type Result,
  readCertificate,
  readCharter,
  type SignedCharter,
  utf8,
  type Verify,
} from "@quorate/core";
import { readJson, readMailedJson } from "./json.ts";
import { CARD, CERTIFICATE, CHARTER, EVIDENCE } from "./layouts.ts";
import type { Normaliser } from "./normalise.ts";

// A signed file is normalised, and then read by the same strict reader as data from the network.

function load(
  what: string,
  path: string,
  normalise: Normaliser,
  read = readJson,
): Result<unknown, string> {
  const json = read(path);
  return json.ok ? normalise(json.value, path) : err(`${what} ${path} ${json.error.why}`);
}

/**
 * Removes the quoted value from a strict reader's error. In a saved file it may be a private key,
 * pasted in place of an address.
 */
function unquoted<T>(read: Result<T, string>): Result<T, string> {
  return read.ok ? read : err(read.error.replace(/, but got .*$/s, ""));
}

/** Reads a trustee's public identity file (card), and verifies both of its signatures. */
export function loadCard(
  path: string,
  crypto: { readonly verify: Verify; readonly recover: Recover },
): Result<Card, string> {
  const json = load("card", path, CARD, readMailedJson);
  return json.ok ? unquoted(parseCardFile(JSON.stringify(json.value), path, crypto)) : json;
}

/** Reads a charter or a proposal. Its signatures are not verified. */
export function loadCharter(path: string, what = "charter file"): Result<SignedCharter, string> {
  const json = load(what, path, CHARTER);
  return json.ok ? unquoted(readCharter(json.value, path)) : json;
}

/** Reads a certificate. Its signatures are not verified. */
export function loadCertificate(path: string): Result<Certificate, string> {
  const json = load("certificate", path, CERTIFICATE);
  return json.ok ? unquoted(readCertificate(json.value, path)) : json;
}

/**
 * Reads an evidence file, and restores the exact exported bytes for `verifyEvidenceFile`. Errors
 * omit the path, which the caller adds.
 */
export function loadEvidence(path: string): Result<Uint8Array, string> {
  const read = readJson(path);
  if (!read.ok)
    return err(
      read.error.kind === "missing" ? "there is no such file" : `the file ${read.error.why}`,
    );
  const json = EVIDENCE(read.value, "the file");
  if (!json.ok) return json;
  // Escape non-ASCII characters, so that the strict reader can name the field that holds one.
  const ascii = JSON.stringify(json.value, null, 2).replace(
    /[\u007f-\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  return ok(utf8(`${ascii}\n`));
}
