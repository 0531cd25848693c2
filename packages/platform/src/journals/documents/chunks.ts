// A stored file has a checksum for each chunk, so that a node can verify any part that it serves.

import { open } from "node:fs/promises";
import { crc32 } from "node:zlib";

/** Part of the stored format, and of the protocol between peers. */
export const CHUNK_BYTES = 256 * 1_024;

export interface Checksums {
  readonly bytes: number;
  /** The CRC-32 of each chunk. */
  readonly chunks: readonly number[];
}

/** Syncs a finished file to the disk, and computes its checksums. */
export async function sealFile(path: string): Promise<Checksums> {
  await using file = await open(path, "r+");
  await file.chmod(0o600);
  await file.sync();
  const { size: bytes } = await file.stat();
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
  const chunks: number[] = [];
  for (let at = 0; at < bytes; at += CHUNK_BYTES) {
    const { bytesRead } = await file.read(buffer, 0, CHUNK_BYTES, at);
    chunks.push(crc32(buffer.subarray(0, bytesRead)));
  }
  return { bytes, chunks };
}

/** The errors that concern the file itself, and so do not pass as a lack of descriptors does. */
const LOST: ReadonlySet<unknown> = new Set(["ENOENT", "EIO", "EISDIR"]);

/** @returns null if the file is gone, or its size or this chunk has changed */
export async function readChunk(
  path: string,
  checksums: Checksums,
  index: number,
): Promise<Buffer | null> {
  try {
    await using file = await open(path, "r");
    if ((await file.stat()).size !== checksums.bytes) return null;
    const at = index * CHUNK_BYTES;
    const chunk = Buffer.alloc(Math.min(CHUNK_BYTES, checksums.bytes - at));
    await file.read(chunk, 0, chunk.length, at);
    return crc32(chunk) === checksums.chunks[index] ? chunk : null;
  } catch (error) {
    if (LOST.has(Object(error).code)) return null;
    throw error;
  }
}

export async function isIntact(path: string, checksums: Checksums): Promise<boolean> {
  for (const index of checksums.chunks.keys())
    if ((await readChunk(path, checksums, index)) === null) return false;
  return true;
}
