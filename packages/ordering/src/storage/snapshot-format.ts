import { createHash } from "node:crypto";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";
import { LIMITS, type PeerId } from "@quorate/core";
import type { LedgerHead } from "@quorate/ports";

// A snapshot is a tree of chunks, each named by its hash:
//
//     manifest → the head, and the ledger's unfinished files
//        ↓
//     layer → layer → … → first layer       each → ids, their votes, and the ledger's finished tiles
//
// A layer holds only what has changed since the one before it, and later snapshots share it. So the
// cost of a snapshot does not depend on the log's age.

/** All trustees need the same first three, or they would cut different snapshots. */
export const SNAPSHOT_LIMITS = {
  /** A snapshot follows so many characters of blocks: some 7,000 votes, or 300 empty blocks. */
  intervalChars: 512 * 1_024,
  /** In base64 a chunk fits one message, even if it does not compress. */
  chunkBytes: 384 * 1_024,
  /** A layer ends once it has this size, because it is held in memory. */
  layerBytes: 4 * 1_024 * 1_024,
  /** Snapshots that are kept, with the blocks since the oldest. A short absence then needs no snapshot. */
  kept: 32,
} as const;

/** Bounds what a peer's chunk may expand to. */
const EXPANDED_BYTES_MAX = 512 * 1_024;
/** What Brotli may add to bytes that it can't compress. */
const OVERHEAD_BYTES_MAX = 256;

/**
 * How long a chunk is needed.
 * - `top`: while its snapshot is kept.
 * - `live`: until each id in it has been written again, which takes about a day.
 * - `archive`: for ever.
 */
export type Lifetime = "top" | "live" | "archive";

/** `LIFETIME/HEIGHT/SHA256`. The hash is of the uncompressed bytes, so no compressor is part of the format. */
export type ChunkName = string;
export const CHUNK_NAME = /^(?:top|live|archive)\/\d{16}\/[0-9a-f]{64}$/;

export interface LedgerFile {
  readonly path: string;
  readonly chunks: readonly ChunkName[];
}

export interface Layer {
  readonly previous: ChunkName | null;
  /** Lines of ids whose day is over, and of the others. An id in a later layer replaces it. */
  readonly archived: readonly ChunkName[];
  readonly live: readonly ChunkName[];
  /** Lines of the frame parts that live ids point to. */
  readonly parts: readonly ChunkName[];
  readonly files: readonly LedgerFile[];
}

export interface Manifest {
  readonly format: "quorate-snapshot/1";
  readonly height: number;
  readonly logChars: number;
  readonly head: readonly ChunkName[];
  /** The newest one. */
  readonly layer: ChunkName;
  /** The live ids of layers below this height are all replaced, and no id points to a block below it. */
  readonly liveFrom: number;
  readonly ledger: LedgerHead;
  readonly files: readonly LedgerFile[];
}

/** The trustees of a few charters. The oldest signature gives way. */
export const SIGNATURES_MAX = 3 * LIMITS.trusteesMax;

/** What trustees sign. */
export interface SignedSnapshot {
  /** The manifest's chunk. */
  readonly root: ChunkName;
  /** The hash of its last block. */
  readonly block: string;
  readonly signatures: readonly { readonly from: PeerId; readonly signature: string }[];
}

/** A snapshot whose chunks this node has. Its signatures are verified. */
export interface HeldSnapshot extends SignedSnapshot {
  readonly manifest: Manifest;
}

/** Names of one lifetime sort by height. */
export function namePrefix(lifetime: Lifetime, height: number): string {
  return `${lifetime}/${String(height).padStart(16, "0")}/`;
}

export function heightOf(name: ChunkName): number {
  return Number(name.split("/")[1]);
}

export function sha256Hex(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}

export function compress(bytes: Uint8Array): Uint8Array {
  return brotliCompressSync(bytes, { params: { [constants.BROTLI_PARAM_QUALITY]: 2 } });
}

/** Null unless these are the named chunk's compressed bytes. Total. */
export function openChunk(name: ChunkName, compressed: Uint8Array): Buffer | null {
  try {
    const bytes = brotliDecompressSync(compressed, { maxOutputLength: EXPANDED_BYTES_MAX });
    const isPadded = compressed.length > bytes.length + OVERHEAD_BYTES_MAX;
    return !isPadded && name.endsWith(sha256Hex(bytes)) ? bytes : null;
  } catch {
    return null;
  }
}

/** The chunks of a layer's ids that a snapshot still needs. */
export function idChunksOf(layer: Layer, { liveFrom }: Manifest): ChunkName[] {
  return [...layer.archived, ...layer.live.filter((name) => heightOf(name) >= liveFrom)];
}

/** The same of its parts. */
export function partChunksOf(layer: Layer, { liveFrom }: Manifest): ChunkName[] {
  return layer.parts.filter((name) => heightOf(name) >= liveFrom);
}
