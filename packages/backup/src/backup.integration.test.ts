import { hash } from "node:crypto";
import { cp, mkdtemp, open, readdir, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join, relative } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { type ClusterId, parseClusterId, parseEvmAddress, unwrap } from "@quorate/core";
import {
  type EtcdCluster,
  locateEtcd,
  type PostgresServer,
  postgresClientEnvironment,
  startEtcd,
  startPostgres,
} from "@quorate/devkit";
import { createEtcdTallyStore, type EtcdTallyStore } from "@quorate/store-etcd";
import {
  createAuditLog,
  createPool,
  createSubmissionStore,
  lastBackupSeconds,
  migrate,
  schemaOf,
} from "@quorate/store-postgres";
import {
  castVotes,
  certifiedBatch,
  memoryLogger,
  nodeAt,
  testCluster,
  txIdOf,
  vote,
} from "@quorate/testkit";
import type { Pool } from "pg";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createFile } from "./files.ts";
import { makeBackup } from "./make-backup.ts";
import { MANIFEST_FILE, type Manifest, manifestText } from "./manifest.ts";
import { freshToken, restoreEtcdMember } from "./restore-etcd.ts";
import { restorePostgres } from "./restore-postgres.ts";
import { verifyBackup } from "./verify-backup.ts";

const clock = {
  nowMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  sleep: (ms: number) => sleep(ms),
  schedule: (ms: number, task: () => void) => clearTimeout.bind(null, setTimeout(task, ms)),
};
const env = await postgresClientEnvironment();
const logger = memoryLogger();
const cluster = testCluster({ trustees: 4, threshold: 3, clusterId: "backups" });
const { clusterId } = cluster.set;
const schema = schemaOf(clusterId);
const sender = { chainId: 31_337, address: unwrap(parseEvmAddress(`0x${"ab".repeat(20)}`)) };
let directory: string;
let etcd: EtcdCluster;
let postgres: PostgresServer;
let store: EtcdTallyStore;
let pool: Pool;
let good: string;
let manifest: Manifest;
let backups = 0;
let secondsBeforeFirst: number;
const storeFor = (hosts: readonly string[]): EtcdTallyStore =>
  createEtcdTallyStore(
    { hosts, clusterId, requestTimeoutMs: 10_000, dialTimeoutMs: 10_000 },
    { clock, logger },
  );
const backupParameters = (into: string) => ({
  directory: into,
  clusterId,
  etcdHosts: etcd.endpoints,
  postgresUrl: postgres.url,
  schema,
  env,
  tool: "test",
});

/** A backup to spoil. */
async function freshBackup(): Promise<string> {
  const into = join(directory, `backup-${++backups}`);
  await cp(good, into, { recursive: true });
  return into;
}

/** Backs a schema up and restores it in its own place. */
async function backUpAndReplace(into: string) {
  const from = join(directory, into);
  await makeBackup({ ...backupParameters(from), schema: into }, { clock, logger });
  const parameters = { directory: from, env, url: postgres.url, schema: into, replace: true };
  return restorePostgres(parameters, { clock });
}

/** Two submissions, one of them signed; a vote and what it awaits, in etcd and in history. */
async function makeHistory(): Promise<void> {
  const { epochVersion } = await store.readConfig();
  const votes = [0, 1, 2].map((i) => vote(cluster, i, "tx-1", 7));
  await castVotes(store, cluster.set, epochVersion, { txId: txIdOf("tx-1"), votes });
  const submissions = createSubmissionStore(pool);
  const lease = await submissions.becomeLeader(sender, 5n);
  const items = ["aa", "bb"].map((byte, i) => ({
    txId: txIdOf(`tx-${i + 1}`),
    key: `0x${byte.repeat(32)}` as const,
    value: vote(cluster, 0, "tx-1", 7).vote.value,
    epoch: cluster.set.epoch,
    decisionRevision: 3n,
  }));
  await submissions.enqueue(items, sender);
  const { id, certificate } = certifiedBatch(items.slice(0, 1));
  await submissions.certify(lease, certificate);
  await submissions.abort(lease, [txIdOf("tx-aborted")], "dissent");
  await submissions.assign(lease, {
    batch: id,
    windowMax: 8,
    gasLimit: 100_000n,
    sign: async () => ({
      hash: `0x${"cd".repeat(32)}`,
      // Every byte that a text form could stumble over.
      raw: Uint8Array.from({ length: 256 }, (_, i) => i),
      maxFeePerGasWei: 10n ** 30n,
      maxPriorityFeePerGasWei: 1n,
    }),
  });
  await createAuditLog(pool).append(null, {
    revision: await store.revision(),
    rows: [
      {
        kind: "ban",
        epoch: null,
        peerId: nodeAt(cluster, 3).peerId,
        nodeId: null,
        // Tabs, line ends, backslashes, quotes, and a text that COPY could take for its end or for NULL.
        reason: 'a\tb\nc\\d\r"e"\\N\n\\.\n\u{1F5F3}',
        grade: "PROOF",
        bannedAtMs: 1_700_000_000_123,
        evidenceJson: '{"text":"\\u00e9\\n\\\\"}',
        revision: 3n,
      },
    ],
  });
}

async function contentOf(of: Pool): Promise<Readonly<Record<string, unknown>>> {
  const tables = await of.query<{ name: string }>(
    `SELECT relname AS name FROM pg_class WHERE relkind = 'r'
     AND relnamespace = current_schema()::regnamespace ORDER BY 1`,
  );
  const content: Record<string, unknown> = {};
  for (const { name } of tables.rows)
    content[name] = (await of.query(`SELECT t::text AS row FROM ${name} t ORDER BY 1`)).rows;
  return content;
}

async function schemas(): Promise<readonly string[]> {
  const found = await pool.query<{ name: string }>(
    "SELECT nspname AS name FROM pg_namespace WHERE nspname LIKE 'quorate%' ORDER BY 1",
  );
  return found.rows.map(({ name }) => name);
}

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-backup-"));
  etcd = await startEtcd({ dataDir: join(directory, "etcd"), members: 1 });
  postgres = await startPostgres({ dataDir: join(directory, "postgres") });
  store = storeFor(etcd.endpoints);
  await store.start();
  await store.initCluster(cluster.set);
  await migrate({ url: postgres.url, schema, logger });
  pool = createPool({ url: postgres.url, schema, logger });
  await makeHistory();
  secondsBeforeFirst = await lastBackupSeconds(pool);
  good = join(directory, "good");
  manifest = await makeBackup(backupParameters(good), { clock, logger });
});

afterAll(async () => {
  await store?.stop();
  await pool?.end();
  await postgres?.stop();
  await etcd?.stop();
  await rm(directory, { recursive: true, force: true });
});

test("a backup is whole, tells what is in it, and reads back as good", async () => {
  expect(await verifyBackup(good)).toEqual({ manifest, problems: [] });
  expect(manifest).toMatchObject({ clusterId: "backups", tool: "test" });
  expect(manifest.postgres.senders).toEqual([
    {
      chainId: "31337",
      address: sender.address.toLowerCase(),
      nextNonce: "6",
      epoch: "1",
      frozen: false,
    },
  ]);
  const rows = new Map(manifest.postgres.tables.map(({ name, rows: count }) => [name, count]));
  expect([rows.get("submission"), rows.get("attempt"), rows.get("vote_history")]).toEqual([
    2, 1, 0,
  ]);
  expect(BigInt(manifest.etcd.revisionAtLeast)).toBeGreaterThanOrEqual(
    BigInt(manifest.postgres.projectorPosition ?? -1),
  );
});

test("a restore holds every row as it was, under a new leader epoch", async () => {
  const into = "quorate_restored";
  const report = await restorePostgres(
    { directory: good, env, url: postgres.url, schema: into, clusterId },
    { clock },
  );
  const reason = `restored from the backup of ${manifest.createdAt}`;
  expect(report).toMatchObject({ schema: into, keptAs: null });
  const restored = createPool({ url: postgres.url, schema: into, logger });
  try {
    const state = await createSubmissionStore(restored).senderState(sender);
    expect(state).toMatchObject({ nextNonce: 6n, leaderEpoch: 1_000_001n, frozen: null });
    const before = await contentOf(pool);
    const after = await contentOf(restored);
    // The leader epoch, that history is to be folded again, and the backup itself.
    const own = ["sender", "projector_position", "backup_made"];
    for (const content of [before, after])
      for (const table of own) delete (content as Record<string, unknown>)[table];
    expect(after).toEqual(before);
    const more = createSubmissionStore(restored);
    expect(await more.enqueue([], sender)).toEqual([]);
    // Guards are on again, and sequences go on where they were.
    await expect(restored.query("DELETE FROM sender")).rejects.toThrow("never deleted");
    const next = "SELECT nextval(pg_get_serial_sequence('submission', 'seq')) AS seq";
    expect((await restored.query<{ seq: bigint }>(next)).rows[0]?.seq).toBe(3n);
    const lineage = await createAuditLog(restored).lineage();
    expect(lineage).toEqual({ id: reason, restarts: 0 });
  } finally {
    await restored.end();
  }
});

test("a schema that holds something is refused, or kept under another name", async () => {
  const into = "quorate_taken";
  await migrate({ url: postgres.url, schema: into, logger });
  const parameters = { directory: good, env, url: postgres.url, schema: into };
  await expect(restorePostgres(parameters, { clock })).rejects.toMatchObject({
    code: "REFUSED",
  });
  const report = await restorePostgres({ ...parameters, replace: true }, { clock });
  expect(report.keptAs).toMatch(/^quorate_taken_old_\d{14}$/);
  expect(await schemas()).toEqual(expect.arrayContaining([into, report.keptAs]));
});

test("what a person froze is not unfrozen by a restore", async () => {
  const into = "quorate_by_hand";
  await migrate({ url: postgres.url, schema: into, logger });
  const old = createPool({ url: postgres.url, schema: into, logger });
  const submissions = createSubmissionStore(old);
  const other = { ...sender, chainId: 1 };
  const leases = await Promise.all(
    [sender, other].map((each) => submissions.becomeLeader(each, 0n)),
  );
  await submissions.freeze(sender, "ada looks into it");
  await backUpAndReplace(into);
  const byHand = await submissions.senderState(sender);
  expect(byHand?.frozen?.reason).toBe("ada looks into it");
  expect((await submissions.senderState(other))?.frozen).toBeNull();
  // Whoever led before the backup, or after it in the life that it does not know, leads no more.
  for (const { leaderEpoch, ...whose } of leases)
    for (const later of [0n, 1n, 1_000n])
      expect(await submissions.isLeader({ ...whose, leaderEpoch: leaderEpoch + later })).toBe(
        false,
      );
  await old.end();
});

const DUMP = "postgres.dump";
const SNAPSHOT = "etcd.snapshot";
/** Latin-1 keeps every byte as it is. */
const edit = (change: (text: string) => string) => async (file: string) =>
  writeFile(file, change(await readFile(file, "latin1")), "latin1");
const flipByte = edit(
  (text) => text.slice(0, 30) + (text[30] === "a" ? "b" : "a") + text.slice(31),
);

/** Damages the snapshot before the backup is signed off. */
const signedOff = (spoil: (file: string) => Promise<void>) => async (file: string) => {
  await spoil(file);
  const bytes = await readFile(file);
  const etcd = { ...manifest.etcd, bytes: bytes.length, sha256: hash("sha256", bytes) };
  await writeFile(join(dirname(file), MANIFEST_FILE), manifestText({ ...manifest, etcd }));
};

const SPOILED: readonly [file: string, spoil: (file: string) => Promise<void>, problem: string][] =
  [
    [DUMP, flipByte, "postgres.dump: its SHA-256"],
    [DUMP, rm, "postgres.dump: it is missing"],
    [DUMP, edit((text) => `${text}x`), "postgres.dump: it has"],
    ["extra", (file) => writeFile(file, ""), "not in the manifest"],
    [SNAPSHOT, (file) => truncate(file, 4_096), "etcd.snapshot: it has 4096 bytes"],
    [SNAPSHOT, signedOff((file) => truncate(file, 4_096)), "the snapshot was cut off"],
    [SNAPSHOT, signedOff(flipByte), "etcd's own checksum does not fit"],
    [MANIFEST_FILE, rm, "no backup, or not a whole one"],
    [MANIFEST_FILE, (file) => truncate(file, 100), "it is no JSON"],
    [
      MANIFEST_FILE,
      edit((text) => text.replace('"nextNonce": "6"', '"nextNonce": "0"')),
      "its digest does not fit",
    ],
    [
      MANIFEST_FILE,
      edit((text) => text.replace("/v1", "/v9")),
      'its format is "quorate/backup/v9"',
    ],
  ];

test("every kind of damage is named, all of it at once, and nothing of it is restored", async () => {
  const both = await freshBackup();
  for (const [file, spoil, problem] of SPOILED) {
    const at = await freshBackup();
    await spoil(join(at, file));
    const { problems } = await verifyBackup(at);
    expect(problems.join("\n")).toContain(problem);
    const restoring = restorePostgres(
      { directory: at, env, url: postgres.url, schema: "quorate_never" },
      { clock },
    );
    await expect(restoring, problem).rejects.toMatchObject({ code: "NOT_GOOD" });
  }
  await rm(join(both, "postgres.dump"));
  await truncate(join(both, "etcd.snapshot"), 10);
  expect((await verifyBackup(both)).problems).toHaveLength(2);
  expect(await schemas()).not.toContain("quorate_never");
});

test("a backup of another cluster is refused, and one of a cluster that etcd does not hold is not made", async () => {
  const other = unwrap(parseClusterId("another")) as ClusterId;
  await expect(
    restorePostgres({ directory: good, env, url: postgres.url, clusterId: other }, { clock }),
  ).rejects.toMatchObject({ code: "WRONG_CLUSTER" });
  const into = join(directory, "of-another");
  await expect(
    makeBackup({ ...backupParameters(into), clusterId: other }, { clock, logger }),
  ).rejects.toMatchObject({ code: "NO_CLUSTER" });
  await expect(readdir(into)).rejects.toThrow("ENOENT");
});

test("a disk that is full leaves nothing that looks like a backup", async () => {
  for (const full of ["postgres.dump", "etcd.snapshot", MANIFEST_FILE]) {
    const into = join(directory, "full");
    const making = makeBackup(backupParameters(into), {
      clock,
      logger,
      createFile: (path) => (path.endsWith(full) ? open("/dev/full", "w") : createFile(path)),
    });
    await expect(making, full).rejects.toMatchObject({ code: "WRITE", retryable: true });
    await expect(making, full).rejects.toThrow("ENOSPC");
    const left = await readdir(directory);
    expect(left.filter((name) => name.startsWith("full"))).toEqual([]);
  }
});

test("a backup is as good by every way to write its path", async () => {
  const below = relative(".", good);
  const around = `${dirname(good)}/./nothing/../${basename(good)}`;
  for (const path of [`${good}/`, `${good}//`, below, `./${below}`, around])
    expect((await verifyBackup(path)).problems, path).toEqual([]);
});

test("a backup is recorded once, with the server's own time; a second one overwrites nothing and is not", async () => {
  const into = join(directory, "recorded");
  const facts =
    "SELECT count(*)::int AS made, extract(epoch FROM now())::float8 AS at FROM backup_made";
  const now = async () => (await pool.query(facts)).rows[0];
  const before = await now();
  await makeBackup(backupParameters(into), { clock, logger });
  await expect(makeBackup(backupParameters(into), { clock, logger })).rejects.toMatchObject({
    code: "EXISTS",
  });
  expect((await verifyBackup(into)).problems).toEqual([]);
  const after = await now();
  expect([secondsBeforeFirst, after.made]).toEqual([0, before.made + 1]);
  // Taken when it began, by another clock of this machine: a few ms before the first read at most.
  expect(await lastBackupSeconds(pool)).toBeGreaterThan(before.at - 0.1);
  expect(await lastBackupSeconds(pool)).toBeLessThan(after.at);
});

test("a backup that PostgreSQL can't keep the record of is whole, and says so", async () => {
  await pool.query(`CREATE ROLE reader LOGIN PASSWORD 'reader' IN ROLE pg_read_all_data`);
  const postgresSecurity = { user: { name: "reader", password: "reader" } };
  const into = join(directory, "unrecorded");
  const heard: unknown[] = [];
  await makeBackup(
    { ...backupParameters(into), postgresSecurity, onUnrecorded: (error) => heard.push(error) },
    { clock, logger },
  );
  expect((await verifyBackup(into)).problems).toEqual([]);
  expect(heard).toMatchObject([{ code: "REFUSED" }]);
});

test("a failed restore leaves the database as it was", async () => {
  const at = await freshBackup();
  const tables = manifest.postgres.tables.map((table) =>
    table.name === "attempt" ? { ...table, rows: 2 } : table,
  );
  const text = manifestText({ ...manifest, postgres: { ...manifest.postgres, tables } });
  await writeFile(join(at, MANIFEST_FILE), text);
  expect((await verifyBackup(at)).problems).toEqual([]);
  const before = await contentOf(pool);
  const there = await schemas();
  const restoring = restorePostgres(
    { directory: at, env, url: postgres.url, replace: true },
    { clock },
  );
  await expect(restoring).rejects.toThrow("attempt does not have the 2 rows");
  expect(await contentOf(pool)).toEqual(before);
  expect(await schemas()).toEqual(there);
});

test("a snapshot is one that etcd starts from, as another cluster with all that was in it", async () => {
  const { etcdctl } = await locateEtcd();
  if (etcdctl === null) throw new Error("the machine has an etcdctl");
  const dataDir = join(directory, "restored-etcd");
  const restored = await restoreAndStart(etcdctl, dataDir);
  const again = storeFor(restored.endpoints);
  try {
    await again.start();
    const { snapshot } = await again.read(txIdOf("tx-1"));
    expect([snapshot.status, snapshot.votes.size]).toEqual(["THRESHOLD_REACHED", 3]);
    const [was, is] = [await store.lineage(), await again.lineage()];
    expect(was.id).toBe(manifest.etcd.lineage);
    expect(is.id).not.toBe(was.id);
    expect(is.revision).toBeGreaterThanOrEqual(BigInt(manifest.etcd.revisionAtLeast));
    await expect(again.watch(10_000n, () => {}, {})).rejects.toMatchObject({ code: "CORRUPT" });
    // Whoever watches while it is replaced is told, and does not wait for revisions that mean something else.
    const begun = Promise.withResolvers<void>();
    const watching = again.watch(0n, () => begun.resolve(), {});
    const told = expect(watching).rejects.toThrow("etcd is another cluster now");
    await begun.promise;
    const [member] = restored.members;
    if (member === undefined) throw new Error("it has a member");
    await member.stop();
    await restoreMember(etcdctl, dataDir, member);
    await member.restart();
    await told;
  } finally {
    await again.stop();
    await restored.stop();
  }
});

/** Puts the snapshot where the devkit's etcd looks for its data. */
async function restoreAndStart(tool: string, dataDir: string): Promise<EtcdCluster> {
  const started = await startEtcd({ dataDir, members: 1 });
  await started.stop();
  const [member] = started.members;
  if (member === undefined) throw new Error("it has a member");
  await restoreMember(tool, dataDir, member);
  return await startEtcd({ dataDir, members: 1 });
}

async function restoreMember(
  tool: string,
  dataDir: string,
  { name, peerUrl }: { readonly name: string; readonly peerUrl: string },
): Promise<void> {
  await rm(join(dataDir, name), { recursive: true });
  await restoreEtcdMember({
    directory: good,
    tool,
    plan: { token: freshToken(clusterId), members: [{ name, peerUrl }] },
    member: { name, peerUrl },
    dataDir: join(dataDir, name),
  });
}
