// @module-tag sweeps

import { hash } from "node:crypto";
import { existsSync, globSync, readFileSync, rmSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { FORMATS } from "@quorate/core";
import { describe, expect, test } from "vitest";
import { SENT, STORED, storedBy, versionIn } from "./formats.ts";
import { textOf } from "./lib/file-readers.ts";
import { fixturesOf, readFixture, readGzipped } from "./lib/fixtures.ts";
import { withFormatTables } from "./lib/format-tables.ts";
import { SQLITE } from "./lib/marks.ts";
import { fileReadersOf } from "./lib/readers.ts";
import { CURRENT, isSince, LATEST, RELEASED } from "./lib/releases.ts";
import { sourcesOf, tagsOf } from "./lib/shipped-files.ts";
import { schemaOf } from "./lib/sqlite-files.ts";
import { writeFormats } from "./lib/write-made-files.ts";

const NEWER = 99;
const readers = fileReadersOf(CURRENT);
const unreleased = STORED.filter((format) => versionIn(LATEST, format) === undefined);
const digestOf = (file: string): string => hash("sha256", readFileSync(file));

/** The last release's data, and today's files of the formats that came later. */
const withAllFormats = (work) =>
  readFixture(LATEST, CURRENT, async (_release, path) => {
    await writeFormats(CURRENT, unreleased, path(""));
    return await work(path);
  });

test("the registry has each format that the source declares, and no other", () => {
  const databases = sourcesOf(CURRENT.root).flatMap((text) =>
    [...text.matchAll(/: SqliteFormat = \{[^]*?name: "(.+)"/g)].map(([, name]) => name),
  );
  const tags = [...tagsOf(CURRENT.root)].map((line) => line.replace("tag ", ""));
  const registered = [
    ...STORED.flatMap(({ declaredAs = [] }) => declaredAs),
    ...SENT.flatMap((format) => Object.keys(format.tags)),
  ];
  const declared = [...Object.keys(FORMATS), ...databases, ...tags];
  expect(new Set(registered), "see formats.ts").toEqual(new Set(declared));
});

test("the formats page lists the registry; -u writes its tables", async () => {
  const page = join(CURRENT.root, "docs/internals/formats.md");
  await expect(withFormatTables(textOf(page))).toMatchFileSnapshot(page);
});

describe.each(RELEASED)("the fixtures of $version", (tag) => {
  test("have each format of that release, in the registry's version", async () => {
    const found = await readFixture(tag, CURRENT, async (_release, path) =>
      storedBy(tag).map(({ name, file, mark }) => [
        name,
        existsSync(path(file)) ? mark.read(path(file)) : "no fixture",
      ]),
    );
    expect(found).toEqual(storedBy(tag).map((format) => [format.name, versionIn(tag, format)]));
  });
});

test("the last release has each tag that the registry dates to it or earlier", () => {
  const tags = SENT.flatMap((format) => Object.entries(format.tags));
  const lines = tags.filter(([, since]) => isSince(LATEST, since)).map(([name]) => `tag ${name}`);
  const surface = new Set(textOf(fixturesOf(LATEST).surface).split("\n"));
  expect(lines.filter((line) => !surface.has(line))).toEqual([]);
});

test("each format has a fixture, and a reader that has opened it", async () => {
  const readings = readGzipped(fixturesOf(LATEST).readings);
  expect(storedBy(LATEST).filter(({ reader }) => !(reader in readings))).toEqual([]);
  await withAllFormats(async (path) => {
    for (const { name, file, reader } of unreleased) {
      expect(existsSync(path(file)), `${name} needs a writer in formats.ts`).toBe(true);
      await readers[reader](CURRENT, path);
    }
    return null;
  });
});

test("the fixtures have no SQLite file that the registry lacks", async () => {
  const files = await withAllFormats((path) =>
    globSync(path("**")).filter(
      (file) => statSync(file).isFile() && textOf(file).startsWith("SQLite format 3"),
    ),
  );
  const names = STORED.filter(({ mark }) => mark === SQLITE).map(({ file }) => basename(file));
  // A route's files are named after it.
  const found = files.map((file) =>
    basename(file).replace(/^observer-vault(?=(\.deposits)?\.db$)/, "observer"),
  );
  expect(new Set(found)).toEqual(new Set(names));
});

// Its tables are those of the pre-charter cluster, and a reader can't create it.
const DATABASES = STORED.filter(
  ({ mark, file }) => mark === SQLITE && !file.includes("old-history"),
);

test.each(DATABASES)(
  "a new $name has the registry's version, and the same tables as an upgraded one",
  async (format) => {
    const { file, reader } = format;
    const upgraded = await withAllFormats(async (path) => {
      await readers[reader](CURRENT, path);
      return schemaOf(path(file));
    });
    const created = await withAllFormats(async (path) => {
      for (const part of globSync(path(`${file}{,-wal,.synced}`))) rmSync(part);
      // It creates the file, and may then miss its rows.
      await readers[reader](CURRENT, path).catch(() => {});
      return { version: SQLITE.read(path(file)), schema: schemaOf(path(file)) };
    });
    const advice = "A released script must not change. Append a migration or an addition";
    expect(created, advice).toEqual({ version: versionIn(CURRENT, format), schema: upgraded });
  },
);

test.each(STORED.filter(({ mark }) => mark.write))(
  "$name of a newer release is refused untouched, with its file and both versions",
  async ({ file, mark, reader }) => {
    const { refusal, isUnchanged } = await withAllFormats(async (path) => {
      mark.write(path(file), NEWER);
      const before = digestOf(path(file));
      const message = await readers[reader](CURRENT, path).then(
        () => "it was read",
        (error) => error.message,
      );
      return { refusal: message, isUnchanged: digestOf(path(file)) === before };
    });
    expect(refusal).toContain(basename(file));
    expect(refusal).toMatch(/format version 99, and this release reads up to version \d\b/);
    expect(isUnchanged).toBe(true);
  },
);
