// A list on a static web host: a manifest, the whole list, and shards of rows with their proofs.

import { markedVersion, whyNewer } from "../format-mark.ts";
import { err, ok, type Result } from "../result.ts";
import { isRecord } from "../strict-json.ts";
import { type CellInput, compareKeys, parseCell, parseListRow } from "./cells.ts";
import type { ListType } from "./list-types.ts";
import { isProof, isRowOf, type ListSummary, type ProvenRow } from "./row-proof.ts";

export const PUBLISHED_PATHS = {
  manifest: "manifest.json",
  list: "list.csv",
  shard: (index: number): string => `rows/${index}.json`,
} as const;

export interface ListManifest extends ListSummary {
  readonly format: string;
  /** The question's name, for people. Nothing verifies it. */
  readonly name: string | null;
  /** The first key of each shard, in the order of keys. */
  readonly shards: readonly string[];
}

export interface WantedRow {
  /** From the chain, never from the host. */
  readonly root: string;
  readonly types: readonly ListType[];
  readonly key: CellInput;
}

/**
 * Finds a key's row on a host that need not be trusted, and verifies it. It loads the manifest and
 * one shard.
 * @param load returns the parsed JSON at a path below the list's directory
 * @returns null if the host lists no such key. Only the whole list can prove that there is none
 */
export async function findPublishedRow(
  load: (path: string) => Promise<unknown>,
  wanted: WantedRow,
): Promise<Result<ProvenRow | null, string>> {
  const key = parseCell(wanted.types[0] ?? "address", wanted.key);
  if (!key.ok) return key;
  const firstKeys = readFirstKeys(await load(PUBLISHED_PATHS.manifest), wanted);
  if (!firstKeys.ok) return firstKeys;
  const index = firstKeys.value.findLastIndex((first) => compareKeys(first, key.value) <= 0);
  if (index === -1) return ok(null);

  const path = PUBLISHED_PATHS.shard(index);
  const shard = await load(path);
  const entries: readonly unknown[] = Array.isArray(shard) ? shard : [];
  // The first row is verified too, so that a stale or misplaced shard can't pass for a missing key.
  const first = verifiedRow(entries[0], wanted);
  const entry = entries.find((one) => cellsOf(one)[0] === key.value);
  const found = entry === undefined ? null : verifiedRow(entry, wanted);
  const isRightShard = first !== null && first.row[0] === firstKeys.value[index];
  if (isRightShard && (entry === undefined || found !== null)) return ok(found);
  return err(
    `${path} does not belong to the list with the root ${wanted.root}: it is outdated, damaged or forged. Use another host`,
  );
}

function readFirstKeys(manifest: unknown, wanted: WantedRow): Result<readonly string[], string> {
  const path = PUBLISHED_PATHS.manifest;
  const newer = whyNewer(manifest, "listManifest", path);
  if (newer !== null) return err(newer);
  const { root, types, shards } = isRecord(manifest) ? manifest : {};
  if (markedVersion(manifest, "listManifest") === null || !isTexts(shards) || !isTexts(types))
    return err(`${path} is not the manifest of a list: check the address of the list's directory`);
  if (root !== wanted.root.toLowerCase())
    return err(
      `${path} describes another list than that with the root ${wanted.root}: check the name, and the address of the list's directory`,
    );
  if (types.join() !== wanted.types.join())
    return err(`${path} has other types than ${wanted.types.join()}: give the list's types`);
  return ok(shards);
}

function isTexts(input: unknown): input is readonly string[] {
  return Array.isArray(input) && input.length > 0 && input.every((one) => typeof one === "string");
}

function cellsOf(entry: unknown): readonly unknown[] {
  return isRecord(entry) && Array.isArray(entry["row"]) ? entry["row"] : [];
}

function verifiedRow(entry: unknown, { root, types }: WantedRow): ProvenRow | null {
  const row = parseListRow(types, cellsOf(entry));
  const proof = isRecord(entry) ? entry["proof"] : null;
  if (!row.ok || !isProof(proof)) return null;
  const proven = { row: row.value, proof };
  return isRowOf(root, types, proven) ? proven : null;
}
