import { createReadStream } from "node:fs";
import { mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import {
  formatMark,
  hashesCompiled,
  type ListManifest,
  type ListSummary,
  type ProvenRow,
  PUBLISHED_PATHS,
} from "@quorate/core";
import { type ListFiles, StoredList } from "./stored-list.ts";
import { WholeTree } from "./whole-tree.ts";
import { advance, type Work } from "./work.ts";

export interface PublishOptions extends Work {
  /** What `hashList` has returned for these files. */
  readonly summary: ListSummary;
  /** The question's name, for people who read the manifest. */
  readonly name?: string | undefined;
}

/** With a million rows, a recipient then loads a manifest of 180 kB and a shard of 370 kB. */
const ROWS_PER_SHARD = 256;

/**
 * Writes a list's files for a static web host into a new or empty directory. Each row is
 * verified against the root. The manifest comes last, and a failure removes the other files.
 * @throws DamagedListError, or an error if the directory is not empty
 */
export async function writePublishedList(
  files: ListFiles,
  directory: string,
  options: PublishOptions,
): Promise<void> {
  using list = new StoredList(files);
  const { root, types, count, totals } = options.summary;
  await hashesCompiled();
  const tree = new WholeTree(list, options.summary);
  await mkdir(directory, { recursive: true });
  if ((await readdir(directory)).length > 0)
    throw new Error(
      `${directory} is not empty, and the list could overwrite its files: choose a new directory`,
    );
  const pathOf = (name: string): string => join(directory, name);
  const shardDirectory = dirname(pathOf(PUBLISHED_PATHS.shard(0)));
  await mkdir(shardDirectory);
  try {
    await writeFile(pathOf(PUBLISHED_PATHS.list), createReadStream(files.listPath));
    const shards: string[] = [];
    for await (const rows of shardsOf(list, tree, options)) {
      // One row on each line, so that a person can copy a proof.
      const lines = rows.map((row) => JSON.stringify(row)).join(",\n");
      await writeFile(pathOf(PUBLISHED_PATHS.shard(shards.length)), `[\n${lines}\n]\n`);
      // A slice would keep its whole chunk of the list in memory, so the key is copied.
      shards.push(Buffer.from(rows[0]?.row[0] ?? "").toString());
    }
    const format = formatMark("listManifest");
    const name = options.name ?? null;
    const manifest: ListManifest = { format, name, root, types, count, totals, shards };
    await writeFile(pathOf(PUBLISHED_PATHS.manifest), `${JSON.stringify(manifest)}\n`);
  } catch (error) {
    const written = [PUBLISHED_PATHS.manifest, PUBLISHED_PATHS.list].map(pathOf);
    for (const path of [...written, shardDirectory])
      await rm(path, { recursive: true, force: true });
    throw error;
  }
}

async function* shardsOf(
  list: StoredList,
  tree: WholeTree,
  work: Work,
): AsyncGenerator<readonly ProvenRow[]> {
  let rows: ProvenRow[] = [];
  let position = 0;
  for await (const lines of list.linesFrom(0))
    for (const line of lines) {
      rows.push(tree.prove(line.split(","), position++));
      advance(work, "writing", position);
      if (rows.length < ROWS_PER_SHARD) continue;
      yield rows;
      rows = [];
    }
  if (position !== list.count) throw tree.damage();
  if (rows.length > 0) yield rows;
}
