import { createHash } from "node:crypto";
import { type FileHandle, open, writeFile } from "node:fs/promises";

/** Makes a new file that only its owner may read: a backup tells who voted what. */
export function createFile(path: string): Promise<FileHandle> {
  return open(path, "wx", 0o600);
}

/** Writes a file to its end and onto the disk; a failure leaves it incomplete, which nothing then names. */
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
