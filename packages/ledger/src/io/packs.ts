// A pack is one compressed answer with several tiles. In etcd mode every node downloads every entry
// from the submitter's main thread, which pays for each request and for each byte.

import { promisify } from "node:util";
import { constants, zstdCompress, zstdDecompress } from "node:zlib";
import type { AbortOptions, LedgerFiles } from "@quorate/core/ports";
import { tileIn } from "../memory-store.ts";

export const PACK_TYPE = "application/vnd.quorate.tiles+zstd";
/** Maximum tiles in a pack. A node fetches four entry bundles at a time. */
export const PACK_TILES_MAX = 4;

const LENGTH_BYTES = 4;
/** Each chunk costs the main thread a callback. */
const CHUNK_BYTES = 262_144;
/** A window of 8 MiB. `pack` needs less, and a server could otherwise make a reader allocate 128. */
const WINDOW_LOG_MAX = 23;

/** Compresses the tiles in a worker of libuv, each after its length. */
export function pack(tiles: readonly Uint8Array[]): Promise<Uint8Array> {
  const parts = tiles.flatMap((tile) => {
    const length = Buffer.alloc(LENGTH_BYTES);
    length.writeUInt32BE(tile.length);
    return [length, tile];
  });
  const params = { [constants.ZSTD_c_compressionLevel]: 1 };
  return promisify(zstdCompress)(Buffer.concat(parts), { params, chunkSize: CHUNK_BYTES });
}

/**
 * @param bytesMax the limit on all tiles together
 * @throws if the pack is damaged or too long
 */
export async function unpack(packed: Uint8Array, bytesMax: number): Promise<Uint8Array[]> {
  const maxOutputLength = bytesMax + PACK_TILES_MAX * LENGTH_BYTES;
  const params = { [constants.ZSTD_d_windowLogMax]: WINDOW_LOG_MAX };
  const limits = { maxOutputLength, params, chunkSize: CHUNK_BYTES };
  const bytes = await promisify(zstdDecompress)(packed, limits);
  const tiles: Uint8Array[] = [];
  for (let at = 0; at < bytes.length;) {
    const start = at + LENGTH_BYTES;
    at = start + (start <= bytes.length ? bytes.readUInt32BE(at) : 0);
    const isDamaged = at === start || at > bytes.length || tiles.length === PACK_TILES_MAX;
    if (isDamaged) throw new Error("the answer is a damaged pack of tiles");
    tiles.push(bytes.subarray(start, at));
  }
  return tiles;
}

/** Asks for these files. It resolves to the first few of them, or to none if the first is missing. */
export type ReadSome = (paths: readonly string[], options: AbortOptions) => Promise<Uint8Array[]>;

/** Reads in one request the tiles that are asked for together. Those that it lacks are read again. */
export function gathering(readSome: ReadSome, readOne: LedgerFiles["read"]): LedgerFiles["read"] {
  type Gathered = { paths: string[]; options: AbortOptions; files: Promise<Uint8Array[]> };
  let open: Gathered | null = null;
  const gather = (options: AbortOptions): Gathered => {
    const paths: string[] = [];
    const files = Promise.resolve().then(() => {
      open = null;
      return readSome(paths, options);
    });
    return { paths, options, files };
  };
  return async (path, options = {}) => {
    if (tileIn(path) === null) return await readOne(path, options);
    const mayJoin =
      open?.options.signal === options.signal && open?.paths.length !== PACK_TILES_MAX;
    open = (mayJoin && open) || gather(options);
    const at = open.paths.push(path) - 1;
    const files = await open.files;
    return files[at] ?? (at === 0 ? null : await readOne(path, options));
  };
}
