import { existsSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { deserialize } from "node:v8";
import { base64Of, readPart } from "./frame-parts.ts";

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

/** The snapshots that a node holds, oldest first, each with the number of its verified signatures. */
export const snapshotsIn = (directory: string) =>
  readFile(directory, "state", (rows) =>
    rows("SELECT value FROM snapshot ORDER BY height").map((row) => {
      const { manifest, root, signatures } = unpack(row);
      return { height: manifest.height, root, signers: signatures.length };
    }),
  );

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

/**
 * Every vote. Under rules version 1 each has a row. Under version 2 an id's row lists its votes,
 * as proofs or as places in the table of parts.
 * @returns with `proof`, which does the hashing only if it is called
 */
export function* votesIn(rows: (sql: string) => readonly Row[]) {
  for (const row of rows("SELECT value FROM vote")) {
    const { vote, proof } = unpack(row);
    yield { ...vote, proof: () => ({ ...proof, signature: base64Of(proof.signature) }) };
  }
  // Release 0.1.0 has no such table.
  const hasParts = rows("SELECT 1 FROM sqlite_schema WHERE name = 'part'").length > 0;
  const parts = new Map(
    (hasParts ? rows("SELECT * FROM part") : []).map((row) => [
      `${row["height"]} ${row["place"]}`,
      readPart(JSON.parse(row["value"]!)),
    ]),
  );
  const sql = "SELECT id, value -> 1 AS votes FROM tx WHERE typeof(value) = 'text'";
  for (const { id: txId, votes } of rows(sql))
    for (const stored of JSON.parse(votes!)) {
      const [leaf, index, size, path, signature] = stored;
      yield stored.length === 3
        ? { ...parts.get(`${stored[0]} ${stored[1]}`)!(stored[2]), txId }
        : { ...readLeaf(leaf), txId, proof: () => ({ leaf, index, size, path, signature }) };
    }
}

const RECORD_FIELDS =
  "epoch excluded openedAtMs deadlineAtMs value unanimous thresholdAtMs reason offenders absent chain";

/** An id's row is packed under rules version 1. Under version 2 it is JSON, with its fields by place. */
function snapshotIn(row: Row) {
  if (typeof row["value"] !== "string") return unpack(row).snapshot;
  const [fields] = JSON.parse(row["value"], (_, field) => field?.$n ?? field);
  const [txId, status, values, claim, decision] = fields;
  const record = Object.fromEntries(RECORD_FIELDS.split(" ").map((name, i) => [name, values[i]]));
  return { txId, status, record, claim, decision };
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
    for (const row of rows("SELECT value FROM tx WHERE status NOT NULL")) {
      const { txId, status, record, claim, decision } = snapshotIn(row);
      keys.set(`transaction_status/${txId}`, status).set(`transactions/${txId}`, json(record));
      if (claim !== null) keys.set(`claims/${txId}`, String(claim));
      if (decision)
        keys.set(`decisions/${txId}`, `${decision.kind}:${decision.value ?? decision.reason}`);
    }
    for (const { txId, nodeId, value, proof } of votesIn(rows)) {
      keys.set(`votes/${txId}/${nodeId}`, json({ ...proof(), value }));
      const counter = `vote_counts/${txId}/${value}`;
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
