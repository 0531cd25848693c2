import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js";
import { err, isExposed, isRecord, ok, type Result, whyUnreadable } from "@quorate/core";

export interface FileProblem {
  readonly kind: "missing" | "unreadable" | "exposed" | "too-large" | "malformed";
  /**
   * The reason, worded to follow the file's name in a sentence. It quotes no value from the file.
   */
  readonly why: string;
}

export interface ReadOptions {
  readonly bytesMax: number;
  /** If true, the file is refused when its permissions expose it to others (see `isExposed`). */
  readonly isSecret?: boolean;
}

const CHUNK_BYTES = 65_536;

/** Reads a file or a pipe. A file that is too large is refused before any of it is read. */
export function readBytes(path: string, options: ReadOptions): Result<Buffer, FileProblem> {
  try {
    const file = openSync(path, "r");
    try {
      return readOpenFile(file, path, options);
    } finally {
      closeSync(file);
    }
  } catch (error) {
    const kind = isRecord(error) && error["code"] === "ENOENT" ? "missing" : "unreadable";
    return err({ kind, why: whyUnreadable(error, process.getuid?.()) });
  }
}

function readOpenFile(
  file: number,
  path: string,
  { bytesMax, isSecret = false }: ReadOptions,
): Result<Buffer, FileProblem> {
  // Stat the open descriptor, so that the file can't be swapped between the check and the read.
  const status = fstatSync(file);
  if (status.isDirectory()) return err({ kind: "unreadable", why: "can't be read (EISDIR)" });
  if (isSecret && isExposed(status, process.getuid?.())) {
    const mode = (status.mode & 0o777).toString(8).padStart(4, "0");
    const why = `has mode ${mode} and can be read by others: run chmod 600 ${path}`;
    return err({ kind: "exposed", why });
  }
  // A pipe reports no size, so the bytes are counted too.
  const chunks: Buffer[] = [];
  const buffer = Buffer.alloc(CHUNK_BYTES);
  let total = 0;
  while (Math.max(total, status.size) <= bytesMax) {
    const count = readSync(file, buffer);
    if (count === 0) return ok(Buffer.concat(chunks));
    chunks.push(Buffer.from(buffer.subarray(0, count)));
    total += count;
  }
  const why = `is larger than ${bytesMax} bytes, the limit for such a file`;
  return err({ kind: "too-large", why });
}

/** Reads a text file with `decodeText`. Line endings are not changed. */
export function readText(path: string, options: ReadOptions): Result<string, FileProblem> {
  const bytes = readBytes(path, options);
  return bytes.ok ? decodeText(bytes.value) : bytes;
}

/**
 * Decodes UTF-8, or UTF-16 with a byte order mark. Invalid bytes become U+FFFD, so that another
 * encoding in an ignored column does no harm.
 */
export function decodeText(bytes: Uint8Array): Result<string, FileProblem> {
  // The `decode` algorithm of the WHATWG Encoding Standard.
  const text = legacyHookDecode(bytes, "utf-8");
  if (!text.includes("\0")) return ok(text);
  const why = bytes.every((byte) => byte === 0)
    ? "holds only zero bytes, as after a crash or a failed copy"
    : zeroByteAt(placeOf(text, text.indexOf("\0")));
  return err({ kind: "malformed", why });
}

export function zeroByteAt(place: string): string {
  return `has a zero byte at ${place}, so it is UTF-16 without a byte order mark, damaged, or not text: save it as UTF-8 text`;
}

/** Formats an offset as the line and column that an editor shows. */
export function placeOf(text: string, offset: number, firstLine = 1): string {
  const lines = text.slice(0, offset).split(/\r\n|\r|\n/);
  return `line ${firstLine - 1 + lines.length}, column ${(lines.at(-1) ?? "").length + 1}`;
}
