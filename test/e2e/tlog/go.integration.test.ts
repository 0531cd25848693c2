import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { toBase64, unwrap } from "@quorate/core";
import {
  appendEntries,
  cosignNote,
  EMPTY_TAIL,
  formatCheckpoint,
  formatKey,
  formatNote,
  headOf,
  LogReader,
  signNote,
} from "@quorate/ledger/tlog";
import { afterAll, beforeAll, expect, it } from "vitest";
import { entriesOf, flipped, keyOf } from "../../../packages/ledger/src/tlog/testing/fixtures.ts";

const ORIGIN = "quorate.example/ledger/2027";
const LOG = keyOf("log", ORIGIN);
const COSIGNERS = ["trustee-1", "trustee-2", "trustee-3"].map((name) => keyOf("cosigner", name));

const work = mkdtempSync(join(tmpdir(), "quorate-tlog-"));
const program = join(work, "verify");
afterAll(() => rmSync(work, { recursive: true }));
beforeAll(async () => {
  const { findGo } = await import(join(import.meta.dirname, "../../../scripts/lib/go.mjs"));
  const { command, env } = await findGo();
  execFileSync(command, ["build", "-o", program, join(import.meta.dirname, "verify.go")], { env });
});

const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

/** Grows one log through the sizes. At each, it proves these entries, and the trees that end with them. */
function grow(sizes: readonly number[], indexesOf: (size: number) => readonly number[]) {
  const entries = entriesOf(Math.max(...sizes));
  const files = new Map<string, Uint8Array>();
  let tail = EMPTY_TAIL;
  const trees = sizes.map((size) => {
    const next = appendEntries(tail, entries.slice(tail.frontier.size, size));
    for (const [path, bytes] of next.files) files.set(path, bytes);
    tail = next.tail;
    const reader = new LogReader(headOf(tail.frontier), files);
    const text = formatCheckpoint({ origin: ORIGIN, ...reader.head });
    const cosignatures = COSIGNERS.map((pair) => cosignNote(text, ...pair, 1_800_000_000 + size));
    const inclusions: Record<number, string[]> = {};
    const consistencies: Record<number, string[]> = {};
    for (const i of indexesOf(size)) {
      inclusions[i] = unwrap(reader.inclusionProof(i)).map((hash) => toBase64(hash));
      consistencies[i + 1] = unwrap(reader.consistencyProof(i + 1)).map((hash) => toBase64(hash));
    }
    const checkpoint = formatNote({ text, signatures: [signNote(text, ...LOG), ...cosignatures] });
    return { checkpoint, inclusions, consistencies };
  });
  return { files, trees };
}

type Log = ReturnType<typeof grow>;

/** Go's counts of what it verified, or its complaint. */
function askGo({ files, trees }: Log): unknown {
  const folder = mkdtempSync(join(work, "log-"));
  for (const [path, bytes] of files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), bytes);
  }
  const cosigners = COSIGNERS.map(([key]) => formatKey(key));
  const claims = { origin: ORIGIN, log: formatKey(LOG[0]), cosigners, trees };
  writeFileSync(join(folder, "claims.json"), JSON.stringify(claims));
  const { status, stdout, stderr } = spawnSync(program, [folder], { encoding: "utf8" });
  return status === 0 ? JSON.parse(stdout) : stderr;
}

it("Go verifies checkpoint, tiles and every proof of each size from 1 to 300", () => {
  const pairs = (300 * 301) / 2;
  expect(askGo(grow(upTo(301).slice(1), upTo))).toEqual({
    checkpoints: 300,
    entries: pairs,
    inclusions: pairs,
    consistencies: pairs,
  });
});

it("Go verifies checkpoint, tiles and proofs of 70,000 entries", () => {
  const borders = [255, 256, 65_535, 65_536, 69_887, 69_888, 69_999];
  const indexes = [...upTo(400).map((i) => i * 175), ...borders];
  expect(askGo(grow([70_000], () => indexes))).toEqual({
    checkpoints: 1,
    entries: 70_000,
    inclusions: indexes.length,
    consistencies: indexes.length,
  });
});

const changeFile = (path: string) => (log: Log) =>
  log.files.set(path, flipped(log.files.get(path)!, 5));
const changeNote = (from: RegExp, to: string) => (log: Log) =>
  (log.trees[0]!.checkpoint = log.trees[0]!.checkpoint.replace(from, to));

it.each<[string, (log: Log) => unknown]>([
  ["another root", changeFile("tile/entries/000.p/7")],
  ["tile/8/0/000.p/7 differs", changeFile("tile/0/000.p/7")],
  [`invalid signature for key ${ORIGIN}`, changeNote(/\n7\n/, "\n6\n")],
  // The characters after the key's id are the time's leading zeros.
  ["invalid signature for key trustee-2", changeNote(/(?<=trustee-2 .{6})A/, "B")],
  ["a key has not signed", changeNote(/— trustee-3 .*\n/, "")],
  ["inclusion of 2 in 7", ({ trees }) => trees[0]!.inclusions[2]!.reverse()],
  ["consistency of 3 with 7", ({ trees }) => trees[0]!.consistencies[3]!.reverse()],
])("Go notices a damaged log: %s", (complaint, damage) => {
  const log = grow([7], upTo);
  damage(log);
  expect(askGo(log)).toContain(complaint);
});
