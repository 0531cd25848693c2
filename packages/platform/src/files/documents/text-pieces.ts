// A document as pieces to compare. Strings here hold UTF-8, one byte in each character, so that
// bytes in another encoding stay distinct.

import { createReadStream } from "node:fs";
import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
import { evenChunks } from "../rows/stream.ts";

/** What a comparison of lines leaves out. */
export interface TextForm {
  /** The encoding that the byte order mark names. Null without one. */
  readonly mark: string | null;
  /** The kinds of line end in the text, and whether the last line has one. */
  readonly lineEnds: string;
  readonly hasZeroByte: boolean;
}

/** A longer line is compared in pieces, so that a document of one line shows where it differs. */
const PIECE_BYTES = 200;
/**
 * A piece of a long line ends after a closing bracket, so the pieces of JSON match again after an
 * insertion. It never ends inside a character.
 */
const PIECE = /[^\]}]{0,199}[^][\]},\x80-\xbf]{0,8}/y;
/** With this much text ahead, a piece does not depend on where a chunk ends. */
const LOOKAHEAD_BYTES = 2 * PIECE_BYTES;

const LINE_ENDS = { crlf: /\r\n/, cr: /\r(?!\n)/, lf: /(?<!\r)\n/ } as const;

interface Chunk {
  readonly mark: string | null;
  /** Without the byte order mark. It never ends between a carriage return and a line feed. */
  readonly text: string;
}

async function* chunksOf(path: string, signal: AbortSignal | undefined): AsyncGenerator<Chunk> {
  let mark: string | null | undefined;
  let utf16: InstanceType<typeof TextDecoder> | null = null;
  let held = "";
  for await (let bytes of evenChunks(createReadStream(path, { signal }))) {
    if (mark === undefined) {
      mark = getBOMEncoding(bytes);
      if (mark === "utf-8") bytes = bytes.subarray(3);
      else if (mark !== null) utf16 = new TextDecoder(mark);
    }
    if (utf16 !== null) bytes = Buffer.from(utf16.decode(bytes, { stream: true }));
    const text = held + bytes.toString("latin1");
    held = text.endsWith("\r") ? "\r" : "";
    yield { mark, text: text.slice(0, text.length - held.length) };
  }
  yield { mark: mark ?? null, text: held + Buffer.from(utf16?.decode() ?? "").toString("latin1") };
}

export async function formOf(path: string, signal: AbortSignal | undefined): Promise<TextForm> {
  const kinds = new Set<string>();
  let mark: string | null = null;
  let last = "";
  for await (const chunk of chunksOf(path, signal)) {
    mark = chunk.mark;
    if (chunk.text.includes("\0")) return { mark, lineEnds: "", hasZeroByte: true };
    for (const [kind, pattern] of Object.entries(LINE_ENDS))
      if (!kinds.has(kind) && pattern.test(chunk.text)) kinds.add(kind);
    last = chunk.text.at(-1) ?? last;
  }
  if (last === "\n" || last === "\r") kinds.add("last");
  return { mark, lineEnds: [...kinds].sort().join(), hasZeroByte: false };
}

/** Yields a document's pieces in batches. A piece that ends its line ends with `\n`. */
export async function* piecesOf(
  path: string,
  signal: AbortSignal | undefined,
): AsyncGenerator<string[]> {
  let rest = "";
  for await (const chunk of chunksOf(path, signal)) {
    const text = rest + chunk.text.replaceAll(/\r\n?/g, "\n");
    const { pieces, end } = split(text, text.length - LOOKAHEAD_BYTES);
    rest = text.slice(end);
    yield pieces;
  }
  const last = rest === "" || rest.endsWith("\n") ? rest : `${rest}\n`;
  yield split(last, last.length).pieces;
}

/** Splits off the pieces that begin before an offset. */
function split(text: string, before: number): { readonly pieces: string[]; readonly end: number } {
  const pieces: string[] = [];
  let at = 0;
  let lineEnd = -1;
  while (at < before) {
    if (lineEnd < at) lineEnd = text.indexOf("\n", at);
    if (lineEnd === -1) lineEnd = Infinity;
    let end = lineEnd + 1;
    if (lineEnd - at > PIECE_BYTES) {
      PIECE.lastIndex = at;
      PIECE.test(text);
      end = PIECE.lastIndex;
    }
    pieces.push(text.slice(at, end));
    at = end;
  }
  return { pieces, end: at };
}
