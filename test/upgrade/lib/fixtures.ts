import { execFileSync } from "node:child_process";
import { mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import type { Release, Tag } from "./releases.ts";

const FOLDER = join(import.meta.dirname, "..", "fixtures");

/** Evidence files that the pre-charter release made, each with its own verdict. */
export const PRECHARTER_EVIDENCE_FILE = join(FOLDER, "precharter", "evidence.json.gz");

/** The files that a release has written. */
export function fixturesOf({ version }: Tag) {
  const folder = join(FOLDER, version);
  return {
    folder,
    /** The digests of its product files. Only the last release keeps this and `surface`. */
    product: join(folder, "product.json.gz"),
    surface: join(folder, "surface.txt"),
    /** What it stored: a folder for each order. */
    data: join(folder, "data.tar.gz"),
    /** What it reads from that itself, by the reader's name. */
    readings: join(folder, "readings.json.gz"),
    blocks: join(folder, "blocks.json.gz"),
  };
}

export const readGzipped = (file: string) => JSON.parse(String(gunzipSync(readFileSync(file))));
export const writeGzipped = (file: string, value: unknown): void =>
  writeFileSync(file, gzipSync(JSON.stringify(value, null, 2)));

/** Opens one format with a release's code, and returns all that it holds. */
export type Reader = (release: Release, path: (name: string) => string) => Promise<unknown>;

/** Runs a reader on a fresh copy of the data, which it may migrate. @returns plain JSON */
export async function readFixture(tag: Tag, release: Release, reader: Reader) {
  using copy = mkdtempDisposableSync(join(tmpdir(), "quorate-fixture-"));
  execFileSync("tar", ["-xzf", fixturesOf(tag).data, "-C", copy.path]);
  const reading = await reader(release, (name) => join(copy.path, name));
  return JSON.parse(JSON.stringify(reading, toJson).replaceAll(copy.path, ""));
}

function toJson(this: Record<string, unknown>, key: string, value: unknown): unknown {
  // A Buffer has turned itself into JSON already.
  const original = this[key];
  if (original instanceof Uint8Array) return Buffer.from(original).toString("base64");
  if (value instanceof Map) return Object.fromEntries(value);
  if (value instanceof Set) return [...value];
  return typeof value === "bigint" ? `${value}n` : value;
}
