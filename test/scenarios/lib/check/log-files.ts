import { existsSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { deserialize } from "node:v8";

// The nodes' own files, where the trustees order the votes: by SQL of its own, past the product's code.
// They are shown as etcd's keys, so that the same scenarios and the same judge apply.

/** A node commits its state a second after a block. */
const COMMIT_MS_MAX = 10_000;

type Row = Readonly<Record<string, never>>;

/** All queries see one state. A node that has never run has no rows. */
export function readFile<T>(
  directory: string,
  file: "log" | "state",
  read: (rows: (sql: string) => readonly Row[]) => T,
): T {
  const path = join(directory, `${file}.db`);
  if (!existsSync(path)) return read(() => []);
  using db = new DatabaseSync(path, { readOnly: true, timeout: 5_000 });
  db.exec("BEGIN");
  return read((sql) => db.prepare(sql).all() as Row[]);
}

const unpack = (row: Row | undefined) => row && deserialize(row["value"]!);
const HEAD = "SELECT value FROM file WHERE path = 'head'";
export const bansIn = (rows: (sql: string) => readonly Row[]): ReadonlyMap<string, object> =>
  unpack(rows(HEAD)[0])?.bans ?? new Map();

export const epochIn = (directory: string): number =>
  readFile(directory, "state", (rows) => unpack(rows(HEAD)[0])?.charters.length ?? 0);

const executedIn = (directory: string): number =>
  readFile(directory, "state", (rows) => unpack(rows(HEAD)[0])?.height ?? 0);

export const storedIn = (directory: string): number =>
  readFile(directory, "log", (rows) => rows("SELECT max(height) AS n FROM block")[0]?.["n"] ?? 0);

/** A node whose state has every block that was final anywhere at the call. */
async function furthest(directories: readonly string[]): Promise<string> {
  const height = Math.max(...directories.map(storedIn));
  for (
    const untilMs = performance.now() + COMMIT_MS_MAX;
    performance.now() < untilMs;
    await sleep(50)
  ) {
    const found = directories.find((one) => executedIn(one) >= height);
    if (found !== undefined) return found;
  }
  throw new Error(`no node has executed block ${height}`);
}

const json = (value: unknown): string =>
  JSON.stringify(value, (_, field) => (typeof field === "bigint" ? String(field) : field));

/** Every key that etcd would hold, without the cluster's prefix. The log has no counters, so they are counted here. */
export async function readKeys(
  directories: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  return readFile(await furthest(directories), "state", (rows) => {
    const keys = new Map<string, string>();
    for (const { snapshot } of rows("SELECT value FROM tx WHERE status NOT NULL").map(unpack)) {
      const { txId, status, record, claim, decision } = snapshot;
      keys.set(`transaction_status/${txId}`, status).set(`transactions/${txId}`, json(record));
      if (claim !== null) keys.set(`claims/${txId}`, String(claim));
      if (decision)
        keys.set(`decisions/${txId}`, `${decision.kind}:${decision.value ?? decision.reason}`);
    }
    for (const row of rows("SELECT tx, node, value FROM vote")) {
      const { vote, proof } = unpack(row);
      const signature = Buffer.from(proof.signature).toString("base64");
      keys.set(
        `votes/${row["tx"]}/${row["node"]}`,
        json({ ...proof, value: vote.value, signature }),
      );
      const counter = `vote_counts/${row["tx"]}/${vote.value}`;
      keys.set(counter, String(Number(keys.get(counter) ?? 0) + 1));
    }
    for (const row of rows("SELECT id, value FROM violation"))
      keys.set(`violations/${row["id"]}`, json(unpack(row)));
    for (const [peerId, ban] of bansIn(rows)) keys.set(`banned/${peerId}`, json(ban));
    return keys;
  });
}

/** The heights at which two nodes have different blocks. */
export function forksIn(directories: readonly string[]): readonly number[] {
  const [blocks, forks] = [new Map<number, string>(), new Set<number>()];
  const sql = "SELECT height, json -> 'block' AS block FROM block";
  for (const directory of directories)
    for (const { height = 0, block = "" } of readFile(directory, "log", (rows) => rows(sql))) {
      if ((blocks.get(height) ?? block) !== block) forks.add(height);
      blocks.set(height, block);
    }
  return [...forks];
}
