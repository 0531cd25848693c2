import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
import { FILE_BYTES_MAX } from "../limits.ts";
import { placeOf, zeroByteAt } from "../read-file.ts";
import { ROW_CHARS_MAX, ROW_TOO_LONG } from "./layout.ts";
import { type Bytes, evenChunks, InputError } from "./stream.ts";

/** Text in pieces. Each piece but the last ends with `\n`, which is the only line end. */
export type TextBlocks = AsyncIterable<string> | Iterable<string>;

/**
 * Decodes a stream as `decodeText` decodes a file, and bounds its size and the length of its lines.
 * @throws InputError
 */
export async function* textBlocksOf(bytes: Bytes, linesMax = Infinity): AsyncGenerator<string> {
  let line = 1;
  let rest = "";
  for await (const piece of decode(bytes)) {
    const text = rest + piece;
    if (piece.includes("\0")) throw notText(text, line);
    // A carriage return at the very end may be the first half of a line end.
    const open = text.endsWith("\r") ? text.slice(0, -1) : text;
    const end = Math.max(open.lastIndexOf("\n"), open.lastIndexOf("\r")) + 1;
    const block = text.slice(0, end).replaceAll(/\r\n?/g, "\n");
    rest = text.slice(end);
    // Only a block's first line can be longer than a chunk.
    const firstLength = end === 0 ? open.length : block.indexOf("\n");
    if (firstLength > ROW_CHARS_MAX) throw new InputError(`line ${line}: ${ROW_TOO_LONG}`);
    for (let at = block.indexOf("\n"); at !== -1; at = block.indexOf("\n", at + 1)) line++;
    if (line - 1 > linesMax) throw new InputError(`it has more than ${linesMax} lines: split it`);
    if (block !== "") yield block;
  }
  if (rest !== "") yield rest.replace(/\r$/, "\n");
}

/** Passes a stream on until it exceeds the limit for a file of rows. @throws InputError */
export async function* withinLimit(bytes: Bytes): AsyncGenerator<Uint8Array> {
  let size = 0;
  for await (const chunk of bytes) {
    size += chunk.length;
    if (size > FILE_BYTES_MAX.rows)
      throw new InputError(
        `it is larger than ${FILE_BYTES_MAX.rows} bytes: split it, or remove its other columns`,
      );
    yield chunk;
  }
}

async function* decode(bytes: Bytes): AsyncGenerator<string> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  for await (const chunk of evenChunks(withinLimit(bytes))) {
    decoder ??= new TextDecoder(getBOMEncoding(chunk) ?? "utf-8");
    yield decoder.decode(chunk, { stream: true });
  }
  yield decoder?.decode() ?? "";
}

function notText(text: string, line: number): InputError {
  const why =
    line === 1 && text.replaceAll("\0", "") === ""
      ? `begins with ${text.length} zero bytes, as after a crash or a failed copy`
      : zeroByteAt(placeOf(text, text.indexOf("\0"), line));
  return new InputError(`it ${why}. Unpack an archive, or save a workbook as CSV`);
}
