import { execFileSync } from "node:child_process";
import { mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { FIRST, type Release } from "./releases.ts";

export const FIXTURES = join(import.meta.dirname, "..", "fixtures", FIRST.version);
export const SURFACE_FILE = join(FIXTURES, "surface.txt");
/** What the old release stored: a folder for each order. */
export const DATA_FILE = join(FIXTURES, "data.tar.gz");
/** What the old release itself reads from that, by the reader's name. */
export const READINGS_FILE = join(FIXTURES, "readings.json.gz");

/** Opens one format with a release's code, and returns all that it holds. */
export type Reader = (release: Release, path: (name: string) => string) => Promise<unknown>;

export const releasedReadings = () => JSON.parse(String(gunzipSync(readFileSync(READINGS_FILE))));

/** Runs a reader on a fresh copy of the data, which it may migrate. @returns plain JSON */
export async function readFixture(release: Release, reader: Reader) {
  using copy = mkdtempDisposableSync(join(tmpdir(), "quorate-fixture-"));
  execFileSync("tar", ["-xzf", DATA_FILE, "-C", copy.path]);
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
