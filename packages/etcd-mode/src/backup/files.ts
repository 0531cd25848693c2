import { createHash } from "node:crypto";
import { type FileHandle, open, writeFile } from "node:fs/promises";
import { openForWriting } from "@quorate/platform/files";

/** Creates a file that only its owner can read, because a backup reveals how each trustee voted. */
export function createFile(path: string): Promise<FileHandle> {
  return openForWriting(path, "wx", 0o600);
}

/**
 * Writes and syncs a file, and returns its size and hash. A failure leaves an incomplete file,
 * which no manifest lists.
 */
export async function writeFileFrom(
  create: typeof createFile,
  path: string,
  content: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<{ readonly bytes: number; readonly sha256: string }> {
  const hash = createHash("sha256");
  let bytes = 0;
  async function* measured(): AsyncGenerator<Uint8Array> {
    for await (const chunk of content) {
      hash.update(chunk);
      bytes += chunk.length;
      yield chunk;
    }
  }
  await using file = await create(path);
  await writeFile(file, measured());
  await file.sync();
  return { bytes, sha256: hash.digest("hex") };
}

/** Makes a directory's entries durable. */
export async function syncDirectory(path: string): Promise<void> {
  await using directory = await open(path, "r");
  await directory.sync();
}
