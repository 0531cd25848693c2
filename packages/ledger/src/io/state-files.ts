import { open } from "node:fs/promises";
import {
  FORMATS,
  fieldsOf,
  formatMark,
  listOf,
  markedVersion,
  NewerFormatError,
  nullable,
  ok,
  parseJson,
  type Reader,
  textLike,
  wholeNumber,
} from "@quorate/core";
import type { LedgerHead } from "@quorate/core/ports";
import { ENTRY_BYTES_MAX, TILE_WIDTH } from "../tlog/tiles.ts";

/** The file with the tree head of the stored entries. */
export const HEAD = "head.json";
/**
 * The file with the last tree head that this trustee has accepted. The trustee cosigns only trees
 * that extend that head.
 */
export const PLEDGE = "pledge.json";

/** The size of a full bundle of maximum-length entries. No ledger file is larger. */
const FILE_BYTES_MAX = TILE_WIDTH * (2 + ENTRY_BYTES_MAX);

export class DamagedFileError extends Error {
  override readonly name = "DamagedFileError";
  readonly code = "LEDGER_FILE";

  constructor(path: string, why: string) {
    super(`the ledger's file ${path} is damaged (${why}): see docs/operate/recovery.md#the-ledger`);
  }
}

/** Refuses an oversized file before reading it. */
export async function readLedgerFile(path: string): Promise<Buffer> {
  await using file = await open(path, "r");
  if ((await file.stat()).size > FILE_BYTES_MAX)
    throw new DamagedFileError(path, `it is larger than ${FILE_BYTES_MAX} bytes`);
  return await file.readFile();
}

const headJson: Reader<LedgerHead | null> = nullable(
  fieldsOf<LedgerHead>({
    year: wholeNumber,
    size: wholeNumber,
    root: textLike(/^[A-Za-z\d+/]+=*$/, "base64"),
    kept: listOf(wholeNumber, Number.POSITIVE_INFINITY),
    oldest: wholeNumber,
    next: fieldsOf({ revision: wholeNumber, step: wholeNumber }),
  }),
);

const pledgeJson = fieldsOf({ head: headJson, checkpoint: nullable(textLike(/^/, "text")) });

export function formatHead(head: LedgerHead | null): string {
  return JSON.stringify(head && { format: formatMark("ledgerHead"), ...head });
}

/**
 * Parses the file with the tree head of the stored entries.
 * @throws DamagedFileError, NewerFormatError
 */
export function parseHead(bytes: Uint8Array, path: string): LedgerHead | null {
  return parse(bytes, path, "ledgerHead", headJson);
}

/**
 * Parses the file with the last tree head that this trustee accepted.
 * @throws DamagedFileError, NewerFormatError
 */
export function parsePledgedHead(bytes: Uint8Array, path: string): LedgerHead | null {
  return parse(bytes, path, "ledgerPledge", pledgeJson).head;
}

function parse<T>(
  bytes: Uint8Array,
  path: string,
  format: "ledgerHead" | "ledgerPledge",
  reader: Reader<T>,
): T {
  const json = parseJson(new TextDecoder().decode(bytes), "it", ok);
  if (!json.ok) throw new DamagedFileError(path, json.error);
  const version = markedVersion(json.value, format) ?? 1;
  if (version > FORMATS[format]) throw new NewerFormatError(path, version, FORMATS[format]);
  const read = reader(json.value, "its content");
  if (!read.ok) throw new DamagedFileError(path, read.error);
  return read.value;
}
