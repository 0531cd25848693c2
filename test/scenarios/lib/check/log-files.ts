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

export const executedIn = (directory: string): number =>
  readFile(directory, "state", (rows) => unpack(rows(HEAD)[0])?.height ?? 0);

export const storedIn = (directory: string): number =>
  readFile(directory, "log", (rows) => rows("SELECT max(height) AS n FROM block")[0]?.["n"] ?? 0);

/** The lowest block that is not pruned; 0 without any. */
export const oldestIn = (directory: string): number =>
  readFile(directory, "log", (rows) => rows("SELECT min(height) AS n FROM block")[0]?.["n"] ?? 0);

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

/** Every vote with its proof. Those that a snapshot has brought lie in one row for each id, as JSON. */
export function* votesIn(rows: (sql: string) => readonly Row[]) {
  for (const row of rows("SELECT tx, node, value FROM vote")) {
    const txId: string = row["tx"]!;
    if (row["node"] === "")
      for (const [leaf, index, size, path, signature] of JSON.parse(row["value"]!))
        yield { txId, ...readLeaf(leaf), leaf, index, size, path, signature };
    else {
      const { vote, proof } = unpack(row);
      const signature = Buffer.from(proof.signature).toString("base64");
      yield { txId, nodeId: row["node"]!, ...proof, value: vote.value, signature };
    }
  }
}

/** A leaf's fields each follow two bytes of length: domain, charter, epoch, id, value, node and time. */
function readLeaf(base64: string): { nodeId: string; value: bigint } {
  const bytes = Buffer.from(base64, "base64");
  const fields: Buffer[] = [];
  for (let at = 0; at < bytes.length; at += 2 + bytes.readUInt16BE(at))
    fields.push(bytes.subarray(at + 2, at + 2 + bytes.readUInt16BE(at)));
  return { nodeId: String(fields[5]), value: BigInt(`0x${fields[4].toString("hex")}`) };
}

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
    for (const { txId, nodeId, ...vote } of votesIn(rows)) {
      keys.set(`votes/${txId}/${nodeId}`, json(vote));
      const counter = `vote_counts/${txId}/${vote.value}`;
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
