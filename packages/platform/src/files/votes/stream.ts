import { createReadStream, fstatSync, statSync } from "node:fs";
import { whyUnreadable } from "@quorate/core";
import { encodingOf, placeOf } from "../read-file.ts";

export type Bytes = AsyncIterable<Uint8Array>;

/**
 * Maximum row length. A vote takes about 200 characters, and the rest is room for other columns.
 */
export const ROW_CHARS_MAX = 262_144;

/**
 * An error after which a file can't be read any further. Its message is worded to follow the file's
 * name.
 */
export class InputError extends Error {
  override readonly name = "InputError";
}

/** Streams a file, or standard input for `-`. @throws InputError */
export async function* streamInput(path: string): Bytes {
  try {
    yield* path === "-" ? process.stdin : createReadStream(path);
  } catch (cause) {
    throw new InputError(`it ${whyUnreadable(cause, process.getuid?.())}`, { cause });
  }
}

/**
 * Whether the input comes from another program, which may die in the middle of a line. A path can
 * name a pipe too, as in `<(command)`, and standard input can be a file.
 */
export function isPipe(path: string): boolean {
  try {
    return !(path === "-" ? fstatSync(0) : statSync(path)).isFile();
  } catch {
    // Reading the input reports the cause.
    return true;
  }
}

/**
 * Streams the lines of UTF-8 or UTF-16 text with any line ends.
 * @param onOpenEnd called if the last line has text, but no line end
 * @throws InputError
 */
export async function* linesOf(bytes: Bytes, onOpenEnd: () => void): AsyncGenerator<string> {
  let rest = "";
  let count = 0;
  for await (const text of textOf(bytes)) {
    if (text.includes("\0")) throw zeroByteError(rest + text, count + 1);
    // Keep a trailing CR for the next chunk, which may begin with its LF.
    const lines = (rest + text).split(/\r\n|\n|\r(?!$)/);
    rest = lines.pop() ?? "";
    count += lines.length;
    yield* lines;
    if (rest.length > ROW_CHARS_MAX)
      throw new InputError(
        `line ${count + 1}: it is longer than ${ROW_CHARS_MAX} characters; write one vote on each line`,
      );
  }
  if (rest.trim() !== "" && !rest.endsWith("\r")) onOpenEnd();
  if (rest !== "") yield rest.replace(/\r$/, "");
}

/** @param firstLine the number of the line with which `text` begins */
function zeroByteError(text: string, firstLine: number): InputError {
  const place = placeOf(text, text.indexOf("\0"), firstLine);
  return new InputError(
    `it is not text in UTF-8 or UTF-16: it has a zero byte at ${place}. Remove that byte, unpack an archive, or save a workbook as CSV`,
  );
}

async function* textOf(bytes: Bytes): AsyncGenerator<string> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let undecoded = Buffer.alloc(0);
  for await (const chunk of bytes) {
    undecoded = Buffer.concat([undecoded, chunk]);
    // Detecting the encoding needs two bytes, and a pipe may deliver them separately.
    if (undecoded.length < 2) continue;
    decoder ??= new TextDecoder(encodingOf(undecoded));
    yield decoder.decode(undecoded, { stream: true });
    undecoded = Buffer.alloc(0);
  }
  yield (decoder ?? new TextDecoder()).decode(undecoded);
}
