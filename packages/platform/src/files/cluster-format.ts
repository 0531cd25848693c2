import {
  type Charter,
  err,
  isRecord,
  newerFormatMessage,
  ok,
  precharterMessage,
  type Result,
} from "@quorate/core";
import { readSavedCharter } from "./signed-files.ts";

/**
 * Version 2 adds the dates and the submitter's CA. A file of version 1 is copied as version 1, so
 * that it keeps the fingerprint that the trustees were told.
 */
export const FORMAT = { undated: "quorate-cluster/1", dated: "quorate-cluster/2" } as const;
const VERSION = 2;

/**
 * Checks the format of a `cluster.json`, and reads only its charter. That needs no schema, so
 * `evidence verify` loads none.
 * @param at names the file in the error
 */
export function readClusterCharter(json: unknown, at: string): Result<Charter, string> {
  const fields = isRecord(json) ? json : {};
  const otherFormat = whyOtherFormat(fields, at);
  if (otherFormat !== null) return err(otherFormat);
  if (!("charter" in fields)) return err(`${at} lacks the key "charter"`);
  const read = readSavedCharter(fields["charter"], `${at}.charter`);
  if (!read.ok) return read;
  const { charter, signatures } = read.value;
  const isFirst = charter.epoch === 1 && signatures.length === 0;
  return isFirst ? ok(charter) : err(`${at}.charter is not a first charter`);
}

function whyOtherFormat(fields: Readonly<Record<string, unknown>>, at: string): string | null {
  const mark = typeof fields["format"] === "string" ? fields["format"] : "";
  if (mark === FORMAT.undated || mark === FORMAT.dated) return null;
  const version = Number(/^quorate-cluster\/(\d{1,9})$/.exec(mark)?.[1]);
  if (version > VERSION) return newerFormatMessage(at, version, VERSION);
  if ("protocol" in fields && "trustees" in fields) return precharterMessage(at);
  const found = /^quorate-[a-z-]{1,30}\/\d{1,9}$/.test(mark) ? `, but has ${mark}` : "";
  return `${at} must have the format ${FORMAT.undated} or ${FORMAT.dated}${found}: ask the cluster's operator for cluster.json`;
}
