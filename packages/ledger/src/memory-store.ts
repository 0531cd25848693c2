import { utf8 } from "@quorate/core";
import type { LedgerAppend, LedgerHead, RewindableLedgerStore } from "@quorate/core/ports";
import { cutTile, parseTilePath, TILE_WIDTH, tilePath } from "./tlog/tiles.ts";

const treeOf = (head: LedgerHead | null): string => `${head?.year} ${head?.size} ${head?.root}`;

/**
 * Classifies an append against the store's current head: "new" if it continues that head,
 * "repeated" if the store already has its entries, and otherwise "stale".
 */
export function judgeAppend(stored: LedgerHead | null, { expected, head }: LedgerAppend) {
  if (treeOf(stored) === treeOf(expected)) return "new";
  return treeOf(stored) === treeOf(head) ? "repeated" : "stale";
}

/**
 * Parses a tile's path into the tile and the path of the corresponding full tile. Null if the path
 * is not a tile's.
 */
export function tileIn(path: string) {
  const tile = /^\d{4}\//.test(path) ? parseTilePath(path.slice(5)) : null;
  return tile && { tile, full: `${path.slice(0, 5)}${tilePath({ ...tile, width: TILE_WIDTH })}` };
}

/** An in-memory store, which holds the self-test's sample ledger. */
export function createMemoryLedgerStore(): RewindableLedgerStore {
  const files = new Map<string, Uint8Array>();
  let head: LedgerHead | null = null;
  return {
    name: "the sample",
    head: async () => head,
    rewind: async (earlier) => {
      head = earlier;
    },
    put: async (path, text) => void files.set(path, utf8(text)),
    read: async (path) => {
      const named = tileIn(path);
      const bytes = files.get(named?.full ?? path) ?? null;
      return named && bytes ? cutTile(named.tile, bytes) : bytes;
    },
    append: async (append) => {
      if (judgeAppend(head, append) === "stale") return "stale";
      for (const [path, bytes] of append.tiles)
        files.set(tileIn(`${append.head.year}/${path}`)?.full ?? path, bytes);
      for (const [path, text] of append.documents) files.set(path, utf8(text));
      head = append.head;
      return "appended";
    },
  };
}
