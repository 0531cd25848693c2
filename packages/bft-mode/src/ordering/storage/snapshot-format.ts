import { createHash } from "node:crypto";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";
import { LIMITS, type PeerId } from "@quorate/core";
import type { LedgerHead } from "@quorate/core/ports";

// A snapshot is a tree of chunks, each named by its hash:
//
//     manifest → the head, and the ledger's unfinished files
//        ↓
//     layer → layer → … → first layer       each → ids, their votes, and the ledger's finished tiles
//
// A layer holds only what has changed since the one before it, and later snapshots share it. So the
// cost of a snapshot does not depend on the consensus log's age.

/**
 * The first three values must be the same at all trustees, or they would produce different
 * snapshots.
 */
export const SNAPSHOT_LIMITS = {
  /**
   * A snapshot is taken after this many characters of blocks: about 7,000 votes, or 300 empty
   * blocks.
   */
  intervalChars: 512 * 1_024,
  /** Maximum size of a chunk. In base64 it fits one message, even if it does not compress. */
  chunkBytes: 384 * 1_024,
  /** A snapshot layer is closed once it has this many bytes, because it is built in memory. */
  layerBytes: 4 * 1_024 * 1_024,
  /**
   * How many snapshots are kept, along with the blocks since the oldest. A node that was offline
   * briefly can then catch up from blocks alone.
   */
  kept: 32,
} as const;

/** Maximum decompressed size of a chunk from a peer. */
const EXPANDED_BYTES_MAX = 512 * 1_024;
/** The maximum number of bytes that Brotli adds to incompressible data. */
const OVERHEAD_BYTES_MAX = 256;

/**
 * How long a chunk is needed.
 * - `top`: while its snapshot is kept.
 * - `live`: until each of its ids has been rewritten in a later layer, which takes about a day.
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
  /**
   * `archived` holds the lines of ids whose `day` timer has ended, and `live` those of all others.
   * An id's line in a later layer replaces an earlier one.
   */
  readonly archived: readonly ChunkName[];
  readonly live: readonly ChunkName[];
  /** The chunks with the votes and shared proofs that unarchived ids refer to. */
  readonly parts: readonly ChunkName[];
  readonly files: readonly LedgerFile[];
}

export interface Manifest {
  readonly format: "quorate-snapshot/1";
  readonly height: number;
  readonly logChars: number;
  readonly head: readonly ChunkName[];
  /** The snapshot's newest incremental layer, which links to the earlier ones. */
  readonly layer: ChunkName;
  /**
   * Chunks with the lifetime `live` are obsolete below this height: all their ids have been
   * rewritten since, and no id refers to votes in an earlier block.
   */
  readonly liveFrom: number;
  readonly ledger: LedgerHead;
  readonly files: readonly LedgerFile[];
}

/**
 * Maximum signatures kept per snapshot, enough for the trustees of three charters. The oldest is
 * dropped first.
 */
export const SIGNATURES_MAX = 3 * LIMITS.trusteesMax;

/** A snapshot's identity, with the trustees' signatures on it. */
export interface SignedSnapshot {
  /** The name of the chunk that holds the snapshot's manifest. */
  readonly root: ChunkName;
  /** The hash of the snapshot's last block. */
  readonly block: string;
  readonly signatures: readonly { readonly from: PeerId; readonly signature: string }[];
}

/** A snapshot whose chunks this node has. Its signatures are verified. */
export interface HeldSnapshot extends SignedSnapshot {
  readonly manifest: Manifest;
}

/**
 * The prefix of a chunk's name. The height is zero-padded, so that the names with one lifetime sort
 * by height.
 */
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

/**
 * Decompresses a chunk, and verifies it against the hash in its name. Returns null for invalid
 * data, and never throws.
 */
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

/** The chunks of a layer's votes that a snapshot still needs. */
export function partChunksOf(layer: Layer, { liveFrom }: Manifest): ChunkName[] {
  return layer.parts.filter((name) => heightOf(name) >= liveFrom);
}
