import { createReadStream, fstatSync, statSync } from "node:fs";
import { whyUnreadable } from "@quorate/core";

export type Bytes = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/**
 * An error after which a file can't be read any further. Its message is worded to follow the file's
 * name.
 */
export class InputError extends Error {
  override readonly name = "InputError";
}

/** Streams a file, or standard input for `-`. @throws InputError */
export async function* streamInput(path: string): AsyncIterable<Uint8Array> {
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

const CHUNK_BYTES = 65_536;

/** Regroups a stream so that each chunk but the last has 64 KiB, however the source delivers it. */
export async function* evenChunks(bytes: Bytes): AsyncGenerator<Buffer> {
  let chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  let size = 0;
  for await (const part of bytes)
    for (let at = 0; at < part.length;) {
      const piece = part.subarray(at, at + CHUNK_BYTES - size);
      chunk.set(piece, size);
      at += piece.length;
      size += piece.length;
      if (size < CHUNK_BYTES) continue;
      yield chunk;
      chunk = Buffer.allocUnsafe(CHUNK_BYTES);
      size = 0;
    }
  if (size > 0) yield chunk.subarray(0, size);
}
