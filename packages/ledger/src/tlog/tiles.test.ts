import { err, unwrap, utf8 } from "@quorate/core";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { LogReader, tilesFor } from "./reader.ts";
import { entriesOf, flipped, logOf } from "./testing/fixtures.ts";
import { ENTRY_BYTES_MAX, parseTilePath, type Tile, tilePath } from "./tiles.ts";
import { headOf, leafHash, verifyConsistency, verifyInclusion } from "./tree.ts";
import { appendEntries, EMPTY_TAIL, resumeTail } from "./writer.ts";

const ENTRIES = entriesOf(70_000);
const LARGE = logOf(ENTRIES);
const SMALL = logOf(ENTRIES.slice(0, 600));

const only = (files: ReadonlyMap<string, Uint8Array>, tiles: readonly Tile[]) =>
  new Map(tiles.map(tilePath).map((path) => [path, files.get(path)!]));

describe("a tile's path", () => {
  it.each<[string, Tile]>([
    ["tile/0/000", { level: 0, index: 0, width: 256 }],
    ["tile/63/x001/000.p/1", { level: 63, index: 1_000, width: 1 }],
    ["tile/entries/x001/x234/067.p/255", { level: "entries", index: 1_234_067, width: 255 }],
  ])("is %s", (path, tile) => {
    expect(tilePath(tile)).toBe(path);
    expect(parseTilePath(path)).toEqual(tile);
  });

  it.each([
    "tile/00/000",
    "tile/64/000",
    "tile/0/0",
    "tile/0/x000/001",
    "tile/0/001/001",
    "tile/0/000.p/0",
    "tile/0/000.p/01",
    "tile/0/000.p/256",
    "tile/0/000.p/257",
    "tile/0/x999/x999/x999/x999/x999/999",
    "tile/0/../../000",
    "tile/0/000\n",
  ])("is never %j", (path) => expect(parseTilePath(path)).toBeNull());
});

describe("a writer", () => {
  it("makes the tiles of the specification's example of 70,000 entries", () => {
    const paths = [...LARGE.files.keys()];
    expect(paths.filter((path) => /^tile\/0\/\d+$/.test(path))).toHaveLength(273);
    expect(paths.filter((path) => !/^tile\/(0|entries)\/\d+$/.test(path))).toEqual([
      "tile/entries/273.p/112",
      "tile/0/273.p/112",
      "tile/1/000",
      "tile/1/001.p/17",
      "tile/2/000.p/1",
    ]);
  });

  it("writes each file once and the same, in any steps and with a restart after each", async () => {
    const step = fc.oneof(fc.nat(300), fc.constantFrom(0, 1, 255, 256, 512));
    const property = fc.property(fc.array(step, { maxLength: 6 }), (steps) => {
      const files = new Map<string, Uint8Array>();
      let head = headOf(EMPTY_TAIL.frontier);
      for (const count of steps) {
        const { size } = head;
        const tail = unwrap(resumeTail(new LogReader(head, only(files, tilesFor(size, size)))));
        const next = appendEntries(tail, ENTRIES.slice(size, size + count));
        expect([...next.files.keys()].filter((path) => files.has(path))).toEqual([]);
        for (const [path, bytes] of next.files) files.set(path, bytes);
        head = headOf(next.tail.frontier);
      }
      const atOnce = logOf(ENTRIES.slice(0, head.size));
      expect(head).toEqual(atOnce.head);
      for (const [path, bytes] of atOnce.files)
        expect(Buffer.compare(files.get(path)!, bytes), path).toBe(0);
    });
    await fc.assert(property, { numRuns: 40 });
  });

  it("goes on over the end of a tile of level 1", () => {
    const { head, files } = logOf(ENTRIES.slice(0, 65_535));
    const next = appendEntries(
      unwrap(resumeTail(new LogReader(head, files))),
      ENTRIES.slice(65_535),
    );
    const reader = new LogReader(LARGE.head, new Map([...files, ...next.files]));
    expect(headOf(next.tail.frontier)).toEqual(LARGE.head);
    expect(unwrap(reader.bundleAt(65_535)).at(-1)).toEqual(ENTRIES[65_535]);
  });

  it("leaves the old tail as it was, so that a failed write can be repeated", () => {
    const first = appendEntries(SMALL.tail, [utf8("a")]);
    appendEntries(SMALL.tail, ENTRIES.slice(0, 300));
    expect(appendEntries(SMALL.tail, [utf8("a")])).toEqual(first);
  });

  it("takes entries of 0 to 65,535 bytes", () => {
    const entries = [0, ENTRY_BYTES_MAX, 0].map((length) => new Uint8Array(length).fill(7));
    const { head, files } = logOf(entries);
    expect(unwrap(new LogReader(head, files).bundleAt(0))).toEqual(entries);
    expect(() => logOf([new Uint8Array(ENTRY_BYTES_MAX + 1)])).toThrow("fits into a bundle");
  });

  it.each(["tile/entries/002.p/88", "tile/0/002.p/88", "tile/1/000.p/2"])(
    "does not go on from a changed %s",
    (path) => {
      const files = new Map(SMALL.files).set(path, flipped(SMALL.files.get(path)!, 5));
      expect(resumeTail(new LogReader(SMALL.head, files))).toMatchObject(err({ kind: "WRONG" }));
    },
  );
});

describe("a reader", () => {
  const { head } = LARGE;

  it.each([0, 255, 256, 30_000, 65_535, 65_536, 69_887, 69_888, 69_999])(
    "needs only the files of tilesFor for entry %d",
    (index) => {
      const reader = new LogReader(head, only(LARGE.files, tilesFor(index, head.size)));
      const entry = unwrap(reader.bundleAt(index))[index % 256]!;
      const old = headOf(unwrap(reader.frontierAt(index + 1)));
      expect(entry).toEqual(ENTRIES[index]);
      const proof = unwrap(reader.inclusionProof(index));
      expect(verifyInclusion(head, index, leafHash(entry), proof)).toBe(true);
      expect(verifyConsistency(old, head, unwrap(reader.consistencyProof(index + 1)))).toBe(true);
    },
  );

  it("loads each file once when it reads all entries in order", () => {
    const asked: string[] = [];
    const get = (path: string) => LARGE.files.get(asked[asked.push(path) - 1]!);
    const reader = new LogReader(head, { get });
    for (let index = 0; index < head.size; index += 256) unwrap(reader.bundleAt(index));
    expect(asked.toSorted()).toEqual([...LARGE.files.keys()].toSorted());
  });

  it("may be given each file in the same buffer", () => {
    const buffer = new Uint8Array(8_192);
    const get = (path: string) => {
      const bytes = SMALL.files.get(path)!;
      buffer.set(bytes);
      return buffer.subarray(0, bytes.length);
    };
    const reader = new LogReader(SMALL.head, { get });
    const bundles = [0, 256, 512].flatMap((index) => unwrap(reader.bundleAt(index)));
    expect(bundles).toEqual(ENTRIES.slice(0, 600));
  });

  it("takes a full tile for a partial one that was deleted", () => {
    const files = new Map([...LARGE.files].filter(([path]) => !path.includes(".p/")));
    expect(unwrap(new LogReader(SMALL.head, files).bundleAt(599))).toEqual(ENTRIES.slice(512, 600));
  });

  const read = (files: ReadonlyMap<string, Uint8Array>, index: number) =>
    new LogReader(SMALL.head, files).bundleAt(index);

  it.each(tilesFor(300, 600).map(tilePath))("tells a missing %s from a wrong one", (path) => {
    const files = new Map(SMALL.files);
    const bytes = files.get(path)!;
    files.delete(path);
    expect(read(files, 300)).toMatchObject(err({ kind: "MISSING", path }));
    const changes = [0, 1, 40, bytes.length - 1].map((at) => flipped(bytes, at));
    for (const wrong of [...changes, bytes.slice(0, -1), Uint8Array.of(...bytes, 0, 0)])
      expect(read(files.set(path, wrong), 300)).toMatchObject(err({ kind: "WRONG" }));
  });

  const entries = ENTRIES.slice(0, 600);
  it.each([
    ["changed", entries.with(300, utf8("other"))],
    ["left out", ENTRIES.slice(0, 601).toSpliced(300, 1)],
    ["put in", entries.toSpliced(300, 0, utf8("other"))],
    ["swapped", entries.with(300, entries[400]!).with(400, entries[300]!)],
  ])("names an entry that was %s", (_, forged) => {
    const path = "tile/entries/001";
    const files = new Map(SMALL.files).set(path, logOf(forged).files.get(path)!);
    expect(read(files, 256)).toEqual(
      err({ kind: "WRONG", path, entries: { start: 300, end: 301 } }),
    );
  });

  it("names an entry whose length was changed, and the first that is cut off", () => {
    const path = "tile/entries/001";
    const bytes = SMALL.files.get(path)!;
    const at = (300 - 256) * (2 + entries[300]!.length);
    for (const wrong of [flipped(bytes, at), flipped(bytes, at + 1), bytes.slice(0, at)])
      expect(read(new Map(SMALL.files).set(path, wrong), 256)).toEqual(
        err({ kind: "WRONG", path, entries: { start: 300, end: 301 } }),
      );
  });

  it("refuses another history whose files agree with each other, also when asked again", () => {
    const reader = new LogReader(SMALL.head, logOf(entries.with(300, utf8("other"))).files);
    for (const answer of [reader.bundleAt(0), reader.inclusionProof(0), reader.consistencyProof(9)])
      expect(answer).toMatchObject(err({ kind: "WRONG", entries: { start: 0, end: 600 } }));
  });
});
