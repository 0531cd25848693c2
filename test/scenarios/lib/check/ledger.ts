import { assert } from "@quorate/core";
import type { LedgerFiles } from "@quorate/core/ports";
import { verifyOnce } from "@quorate/engine";
import { createLedgerDatabase, createPool } from "@quorate/etcd-mode/postgres-store";
import { contractEventsAt, recoverSigner } from "@quorate/evm";
import { type AuditOptions, audit } from "@quorate/ledger";
import { ledgerAt } from "@quorate/ledger/io";
import { verifyEd25519 } from "@quorate/platform/crypto";
import { memoryLogger, realClock } from "@quorate/testkit";
import { Client } from "pg";
import type { Cluster } from "../cluster/cluster.ts";
import { within } from "../within.ts";
import { type Places, readTally } from "./find.ts";

/** An entry, with the fields that are compared. */
export interface Entry {
  readonly type: string;
  readonly nodeId: string;
  readonly peerId: string;
  readonly decisions?: readonly { readonly txId: string; readonly value: string | null }[];
  readonly txIds: readonly string[];
  readonly values: readonly string[];
  readonly results: readonly { readonly txId: string; readonly value: string }[];
  /** Of a shard's first entry. */
  readonly previous?: { readonly year: number; readonly size: number } | null;
}

interface Server {
  readonly url: string;
  readonly token: string;
}

/** A node or a submitter, or a store. */
type Source = Server | LedgerFiles;

/** Calls a node or a submitter with its token. */
export function fetchAt({ url, token }: Server, path: string): Promise<Response> {
  return fetch(`${url}${path}`, { headers: { authorization: `Bearer ${token}` } });
}

async function fileAt(source: Source, path: string): Promise<Buffer> {
  if ("read" in source) return Buffer.from((await source.read(path)) ?? []);
  return Buffer.from(await (await fetchAt(source, `/ledger/${path}`)).arrayBuffer());
}

async function headAt(source: Source) {
  const checkpoint = String(await fileAt(source, "checkpoint"));
  return /\/(\d{4})\n(\d+)\n/.exec(checkpoint) ?? [];
}

export const certifiedSize = async (server: Server) => Number((await headAt(server))[2] ?? 0);

/** All certified entries, or those of the newest shard from `from` on. */
export async function certifiedEntries(source: Source, from = 0): Promise<Entry[]> {
  const [, year, size = 0] = await headAt(source);
  let entries = await entriesOfShard(source, Number(year), Number(size), from);
  // A run may cross New Year.
  while (entries[0]?.previous) {
    const { previous } = entries[0];
    entries = (await entriesOfShard(source, previous.year, previous.size, 0)).concat(entries);
  }
  return entries;
}

/** It reads the bundles by c2sp.org/tlog-tiles, not by the product's code. */
async function entriesOfShard(source: Source, year: number, size: number, from: number) {
  const entries: Entry[] = [];
  for (let at = from - (from % 256); at < size && from < size; at += 256) {
    const digits = String(at / 256);
    const padded = digits.padStart(3 * Math.ceil(digits.length / 3), "0");
    const partial = size - at < 256 ? `.p/${size - at}` : "";
    const path = `${year}/tile/entries/${padded.replaceAll(/\d{3}(?=\d)/g, "x$&/")}${partial}`;
    const bytes = await fileAt(source, path);
    for (let i = 0; i < bytes.length; i += 2 + bytes.readUInt16BE(i))
      entries.push(JSON.parse(bytes.toString("utf8", i + 2, i + 2 + bytes.readUInt16BE(i))));
  }
  return entries.slice(from % 256);
}

export async function rowsOf<Column extends string>(
  { postgresUrl, schema }: Places,
  query: string,
) {
  const client = new Client({ connectionString: postgresUrl, options: `-c search_path=${schema}` });
  await client.connect();
  return (await client.query<Record<Column, string>>(query).finally(() => client.end())).rows;
}

/** The writer's stored entries. NaN while a result is not final in them. */
export async function settledSize(places: Places): Promise<number> {
  const query = "SELECT head->>'size' AS size FROM ledger_head WHERE NOT EXISTS (TABLE ledger_due)";
  return Number((await rowsOf<"size">(places, query))[0]?.size);
}

/** Where a fold of the certified ledger differs from etcd and from history: votes, outcomes and bans. */
async function differencesAt(source: Source, places: Places): Promise<string[]> {
  const etcd = await readTally(places, {
    statuses: "transaction_status/",
    votes: "votes/",
    bans: "banned/",
  });
  const [votes, bans, statuses] = [new Set<string>(), new Set<string>(), new Map<string, string>()];
  for (const entry of await certifiedEntries(source)) {
    const { type } = entry;
    if (type === "votes")
      for (const [i, id] of entry.txIds.entries())
        votes.add(`${id}/${entry.nodeId} ${entry.values[i]}`);
    if (type === "ban") bans.add(entry.peerId);
    if (type === "final") for (const one of entry.results) statuses.set(one.txId, "CONFIRMED");
    for (const { txId, value } of entry.decisions ?? [])
      if (statuses.get(txId) !== "CONFIRMED")
        statuses.set(txId, value === null ? "ABORTED_BYZANTINE" : "SUBMITTED");
  }
  const query = "SELECT tx_id, status FROM transaction_history";
  const rows = places.logs ? null : await rowsOf<"tx_id" | "status">(places, query);
  const history = rows && { history: new Map(rows.map(({ tx_id, status }) => [tx_id, status])) };
  const differences: string[] = [];
  for (const [name, theirs] of Object.entries({ etcd: etcd.statuses, ...history }))
    for (const txId of new Set([...theirs.keys(), ...statuses.keys()])) {
      const status = theirs.get(txId)?.replace(/COLLECTING|THRESHOLD_REACHED/, "open");
      const own = statuses.get(txId) ?? "open";
      if (status !== own) differences.push(`${txId} is ${status} in ${name}, ${own} in the ledger`);
    }
  for (const [key, text] of etcd.votes)
    if (!votes.has(`${key} ${JSON.parse(text).value}`))
      differences.push(`it lacks the vote ${key}`);
  for (const peerId of new Set([...bans, ...etcd.bans.keys()]))
    if (bans.has(peerId) !== etcd.bans.has(peerId)) differences.push(`one side bans ${peerId}`);
  return differences;
}

/** The product's own audit, with its CPU time in ms. */
export async function auditAt(source: Source, options: AuditOptions = {}) {
  const crypto = { verify: verifyOnce(verifyEd25519), recover: recoverSigner };
  const before = process.cpuUsage();
  const { report } = await audit(
    "read" in source ? source : ledgerAt(source.url, { token: source.token }),
    options,
    crypto,
  );
  const { user, system } = process.cpuUsage(before);
  return { report, cpuMs: (user + system) / 1_000 };
}

const CATCH_UP_MS = 45_000;

export interface Forged {
  /** Only these ids are compared. They must be final. */
  readonly paid?: readonly string[];
  /** Trustees were shown different commits. The ledger may stop, if the writer says so and the certified part passes. */
  readonly mayStop?: boolean | undefined;
}

/** If the cluster keeps a ledger: a fold of it must come to equal the stores, and it must pass the audit. @returns what is wrong */
export async function checkLedger(cluster: Cluster, { paid, mayStop }: Forged = {}) {
  if (!cluster.hasLedger) return [];
  const { submitters, places } = cluster;
  const server = (places.logs ? cluster.nodes : submitters).find(({ running }) => running);
  // A storm's submitters have no known port.
  const pool = server?.url
    ? null
    : createPool({ url: places.postgresUrl, schema: places.schema, logger: memoryLogger() });
  const source = pool ? createLedgerDatabase(pool) : server;
  assert(source !== undefined, "without a server, the database is read");
  const missing = async (txIds: readonly string[]): Promise<string[]> => {
    if (
      mayStop &&
      server &&
      (await (await fetchAt(server, "/ready")).text()).match(/DEGRADED: \d of \d needed trustees/)
    )
      return [];
    const finals = (await certifiedEntries(source)).flatMap((entry) => entry.results ?? []);
    const final = new Set(finals.map(({ txId }) => txId));
    return txIds.filter((txId) => !final.has(txId)).map((txId) => `${txId} is not final`);
  };
  let problems: string[] = [];
  // Under load the newest record is seldom in the checkpoint. So a retry asks only for the records
  // that the first audit saw, as `quorate audit` does.
  let recordsThrough: bigint | undefined;
  // A scenario that destroys etcd's data has caused the gaps itself.
  const acceptedGaps: string[] = [];
  const isRight = async (): Promise<boolean> => {
    problems = await (paid ? missing(paid) : differencesAt(source, places));
    if (problems.length > 0) return false;
    const chain = contractEventsAt({ rpcUrl: places.rpcUrl, fromBlock: 0n }, { clock: realClock });
    const charter = cluster.set.fingerprint;
    const { report } = await auditAt(source, { chain, charter, recordsThrough, acceptedGaps });
    acceptedGaps.push(...(report.unacceptedGaps ?? []));
    if (report.retryThrough !== undefined) recordsThrough = BigInt(report.retryThrough);
    if (report.verdict !== "PASS") problems = [`${report.verdict}: ${report.problem}`];
    return report.verdict !== "UNFINISHED";
  };
  const failed = (error: unknown): boolean => {
    problems = [String(error)];
    return false;
  };
  await within(CATCH_UP_MS, () => isRight().catch(failed), { pollMs: 500 }).finally(() =>
    pool?.end(),
  );
  return problems.slice(0, 5).map((problem) => `the ledger: ${problem}`);
}
