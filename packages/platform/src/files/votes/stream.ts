import { createReadStream, fstatSync, statSync } from "node:fs";
import { whyUnreadable } from "@quorate/core";
import { FILE_BYTES_MAX } from "../limits.ts";
import { decodeText } from "../read-file.ts";

export type Bytes = AsyncIterable<Uint8Array>;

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

/** Reads all input as text, and turns each line end into `\n`. @throws InputError */
export async function textOf(bytes: Bytes): Promise<string> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of bytes) {
    chunks.push(chunk);
    size += chunk.length;
    if (size > FILE_BYTES_MAX.votes)
      throw new InputError(
        `it is larger than ${FILE_BYTES_MAX.votes} bytes: split it, or remove its other columns`,
      );
  }
  const text = decodeText(Buffer.concat(chunks));
  if (!text.ok)
    throw new InputError(`it ${text.error.why}. Unpack an archive, or save a workbook as CSV`);
  return text.value.replaceAll(/\r\n?/g, "\n");
}
