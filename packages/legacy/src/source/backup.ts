import { hash } from "node:crypto";
import { createReadStream } from "node:fs";
import { join } from "node:path";
import { createGunzip } from "node:zlib";
import { type ClusterId, isRecord } from "@quorate/core";
import { readJson } from "@quorate/platform/files";
import { atomically } from "@quorate/platform/sqlite";
import { z } from "zod";
import { MigrationError, requireFileIn } from "../errors.ts";
import { lineBatches } from "../lines.ts";
import { sha256OfFile } from "../sha256.ts";
import { writesInSnapshot } from "./etcd-snapshot.ts";
import type { Cells, History } from "./history.ts";
import { etcdRootOf, type Progress } from "./servers.ts";

const entry = z.object({
  file: z.string().regex(/^(?:postgres\/)?[a-z0-9_]+\.(?:gz|snapshot)$/),
  sha256: z.string(),
});
const table = entry.extend({ name: z.string(), columns: z.array(z.string()), rows: z.int() });
const manifestSchema = z.object({
  format: z.literal("quorate/backup/v1"),
  clusterId: z.string(),
  createdAt: z.string(),
  etcd: entry,
  postgres: z.object({ tables: z.array(table), migrations: z.array(z.string()) }),
});

/** Verifies a pre-charter backup, and copies both stores from it. It needs no server. */
export async function copyBackup(
  history: History,
  { directory, clusterId }: { readonly directory: string; readonly clusterId: ClusterId },
  say: Progress,
): Promise<void> {
  requireFileIn(directory, "manifest.json", "the directory that the old `quorate backup` made");
  const { etcd, postgres, ...manifest } = readManifest(join(directory, "manifest.json"));
  if (manifest.clusterId !== clusterId)
    throw new MigrationError(
      `${directory} is a backup of cluster ${manifest.clusterId}, not of ${clusterId}`,
    );
  say(`reading the backup of ${manifest.createdAt}`);
  for (const { file, sha256 } of [etcd, ...postgres.tables])
    if ((await sha256OfFile(join(directory, file))) !== `0x${sha256}`)
      throw damaged(join(directory, file), "its SHA-256 does not match the manifest");
  copySnapshot(history, join(directory, etcd.file), etcdRootOf(clusterId));
  for (const { name, columns, file, rows } of postgres.tables) {
    const path = join(directory, file);
    history.addTable(name, columns);
    const text = createReadStream(path).compose(createGunzip()).setEncoding("utf8");
    for await (const lines of lineBatches(path, text)) history.insert(name, lines.map(cellsOf));
    if (history.count(name) !== rows) throw damaged(path, `it does not have ${rows} rows`);
  }
}

const damaged = (path: string, why: string): MigrationError =>
  new MigrationError(`${path} is damaged: ${why}. Use another copy of the backup`);

function readManifest(path: string): z.output<typeof manifestSchema> {
  const json = readJson(path);
  if (!json.ok) throw new MigrationError(`${path} ${json.error.why}`);
  const manifest = manifestSchema.safeParse(json.value);
  if (!manifest.success || !isRecord(json.value))
    throw new MigrationError(
      `${path} is not the manifest of a pre-charter backup. For a later backup, use \`quorate restore\``,
    );
  const { digest, ...rest } = json.value;
  if (digest !== hash("sha256", JSON.stringify(rest)))
    throw damaged(path, "its digest does not match its content");
  return manifest.data;
}

/**
 * Copies only the keys under `root`, because a snapshot holds every cluster that shares this etcd.
 */
function copySnapshot({ database }: History, path: string, root: string): void {
  const put = database.prepare("INSERT OR REPLACE INTO etcd VALUES (?, ?)");
  const remove = database.prepare("DELETE FROM etcd WHERE key = ?");
  atomically(database, () => {
    for (const [key, value] of writesInSnapshot(path)) {
      if (!key.startsWith(root)) continue;
      if (value === null) remove.run(key.slice(root.length));
      else put.run(key.slice(root.length), value);
    }
  });
}

const ESCAPES: Readonly<Record<string, string>> = {
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
};

/** Parses one row in the text format of PostgreSQL's COPY. */
function cellsOf(line: string): Cells {
  const unescape = (cell: string): string =>
    cell.replace(/\\(.)/g, (_, letter: string) => ESCAPES[letter] ?? letter);
  return line.split("\t").map((cell) => (cell === "\\N" ? null : unescape(cell)));
}
