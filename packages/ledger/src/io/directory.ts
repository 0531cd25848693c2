import { open, readdir, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { isRecord } from "@quorate/core";
import type { LedgerHead, RewindableLedgerStore } from "@quorate/core/ports";
import { judgeAppend, tileIn } from "../memory-store.ts";
import { cutTile, TILE_WIDTH, tilePath } from "../tlog/tiles.ts";
import { formatHead, HEAD, parseHead, readLedgerFile } from "./state-files.ts";
import { makeDirectory, saveFile } from "@quorate/platform/files";

const LEVELS = ["entries", 0, 1, 2, 3] as const;
/**
 * Upper bound on the tiles that one append writes per level. A crash may leave any subset of them,
 * so cleanup looks this far past the head.
 */
const APPENDED_MAX = 128;

const orNull = (error: unknown): null => {
  if (isRecord(error) && (error["code"] === "ENOENT" || error["code"] === "ENOTDIR")) return null;
  throw error;
};

/**
 * Stores a ledger as plain files, which any web server can serve. Only one process may write to it.
 * Files are synced before the head that refers to them.
 */
export function createLedgerDirectory(directory: string): RewindableLedgerStore {
  /**
   * Caches the text files that this process has written, because every signing round reads them
   * again.
   */
  const texts = new Map<string, Buffer>();
  const file = async (path: string) =>
    texts.get(path) ?? (await readLedgerFile(join(directory, path)).catch(orNull));
  const head = async (): Promise<LedgerHead | null> => {
    const bytes = await file(HEAD);
    return bytes && parseHead(bytes, join(directory, HEAD));
  };

  const write = async (files: readonly (readonly [string, string | Uint8Array])[]) => {
    const folders = new Set<string>();
    const writeOne = async ([name, content]: (typeof files)[number]): Promise<void> => {
      const path = join(directory, name);
      const create = () => saveFile(`${path}.new`, content, { flush: true });
      texts.delete(name);
      folders.add(dirname(path));
      await create().catch(async () => {
        const made = makeDirectory(dirname(path));
        for (let up = path; up !== dirname(made ?? path);) folders.add((up = dirname(up)));
        await create();
      });
      await rename(`${path}.new`, path);
    };
    // Wait for all writes before reporting a failure, so that no late write races with the retry.
    for (const result of await Promise.allSettled(files.map(writeOne)))
      if (result.status === "rejected") throw result.reason;
    const sync = async (path: string): Promise<void> => {
      await using folder = await open(path, "r");
      await folder.sync();
    };
    await Promise.all([...folders].map(sync));
    for (const [name, content] of files)
      if (typeof content === "string") texts.set(name, Buffer.from(content));
  };

  const widthsOf = async (full: string): Promise<number[]> =>
    ((await readdir(join(directory, `${full}.p`)).catch(orNull)) ?? [])
      .map(Number)
      .filter(Number.isInteger);

  /**
   * The year of the shard whose leftover files have been cleaned up. A crash or a rollback may
   * leave files with stale entries beyond the tree's current size.
   */
  let cleanYear: number | null = null;

  const removeBeyond = async (year: number, size: number): Promise<void> => {
    const stale: string[] = [];
    for (const level of LEVELS) {
      const items = Math.floor(size / TILE_WIDTH ** (level === "entries" ? 0 : level));
      const edge = Math.floor(items / TILE_WIDTH);
      for (let index = edge; ; index++) {
        const full = `${year}/${tilePath({ level, index, width: TILE_WIDTH })}`;
        const kept = index === edge ? items % TILE_WIDTH : 0;
        const wider = (await widthsOf(full)).filter((width) => width > kept);
        if (
          wider.length === 0 &&
          (await file(full)) === null &&
          index >= edge + (level === "entries" || level === 0 ? APPENDED_MAX : 1)
        )
          break;
        // The last, partial tile may exist only as the beginning of a larger tile file, so save it
        // separately before that file is deleted.
        const bytes = kept > 0 ? await read(`${full}.p/${kept}`) : null;
        if (bytes !== null) await write([[`${full}.p/${kept}`, bytes]]);
        stale.push(full, ...wider.map((width) => `${full}.p/${width}`));
      }
    }
    // Delete the last tiles first, so that a crash leaves no hole that would end the next cleanup
    // early.
    for (const path of stale.reverse()) await rm(join(directory, path), { force: true });
  };

  // Reads a file. A trustee skips some checkpoints and never stores their partial tiles, so those
  // are cut from a larger tile.
  const read = async (path: string): Promise<Uint8Array | null> => {
    const [exact, named] = [await file(path), tileIn(path)];
    if (exact !== null || named === null || named.tile.width === TILE_WIDTH) return exact;
    const widest = Math.max(0, ...(await widthsOf(named.full)));
    const wider = (await file(named.full)) ?? (await file(`${named.full}.p/${widest}`));
    return wider && cutTile(named.tile, wider);
  };

  return {
    name: directory,
    head,
    read,
    rewind: (earlier) => {
      cleanYear = null;
      return write([[HEAD, formatHead(earlier)]]);
    },
    put: (path, text) => write([[path, text]]),
    append: async (append) => {
      const state = judgeAppend(await head(), append);
      if (state !== "new") return state === "stale" ? "stale" : "appended";
      const { year } = append.head;
      const size = append.expected?.year === year ? append.expected.size : 0;
      const tiles = [...append.tiles].map(([path, bytes]) => [`${year}/${path}`, bytes] as const);
      if (cleanYear !== year) await removeBeyond(year, size);
      cleanYear = null;
      await write([...tiles, ...append.documents]);
      await write([[HEAD, formatHead(append.head)]]);
      for (const [path] of tiles.filter(([name]) => !name.includes(".p/")))
        await rm(join(directory, `${path}.p`), { recursive: true, force: true });
      cleanYear = year;
      return "appended";
    },
  };
}
