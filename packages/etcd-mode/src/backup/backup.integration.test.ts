import { spawn } from "node:child_process";
import { hash } from "node:crypto";
import { cp, mkdtemp, open, readdir, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join, relative } from "node:path";
import { parseClusterId, parseEvmAddress, unwrap } from "@quorate/core";
import {
  type EtcdMember,
  freePort,
  locateEtcd,
  postgresClientEnvironment,
  startEtcd,
  startPostgres,
  stopAll,
} from "@quorate/dev/servers";
import {
  castVotes,
  certifiedBatch,
  realClock as clock,
  memoryLogger,
  nodeAt,
  testCluster,
  txIdOf,
  vote,
} from "@quorate/testkit";
import type { Pool } from "pg";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { createEtcdTallyStore } from "../etcd-store/etcd-tally-store.ts";
import { createAuditLog } from "../postgres-store/audit-log.ts";
import { lastBackupSeconds } from "../postgres-store/backup/backup-log.ts";
import { migrate } from "../postgres-store/migrate.ts";
import { createPool } from "../postgres-store/pool.ts";
import { schemaOf } from "../postgres-store/schema-name.ts";
import { createSubmissionStore } from "../postgres-store/submission-store.ts";
import { createFile } from "./files.ts";
import { type MakeBackupParameters, makeBackup } from "./make-backup.ts";
import { MANIFEST_FILE, manifestText } from "./manifest.ts";
import { freshToken, restoreEtcdMember } from "./restore-etcd.ts";
import { type RestorePostgresParameters, restorePostgres } from "./restore-postgres.ts";
import { findRestoreTool } from "./restore-tool.ts";
import { verifyBackup } from "./verify-backup.ts";

const env = await postgresClientEnvironment();
const logger = memoryLogger();
const cluster = testCluster({ trustees: 4, threshold: 3, clusterId: "backups" });
const { clusterId } = cluster.set;
const schema = schemaOf(clusterId);
const sender = { chainId: 31_337, address: unwrap(parseEvmAddress(`0x${"ab".repeat(20)}`)) };
const storeFor = (hosts: readonly string[]) =>
  createEtcdTallyStore(
    { hosts, clusterId, requestTimeoutMs: 10_000, dialTimeoutMs: 10_000 },
    { clock, logger },
  );

const directory = await mkdtemp(join(tmpdir(), "quorate-backup-"));
const { endpoints: hosts } = await startEtcd({ dataDir: join(directory, "etcd"), members: 1 });
const { url } = await startPostgres({ dataDir: join(directory, "postgres") });
const database = { url, schema, env };
const store = storeFor(hosts);
const pool = createPool({ url, schema, logger });
afterAll(async () => {
  await Promise.all([store.stop(), pool.end()]);
  await stopAll();
  await rm(directory, { recursive: true, force: true });
});

function backUp(into: string, own: Partial<MakeBackupParameters> = {}, create = createFile) {
  const usual = { directory: into, clusterId, etcd: { hosts }, postgres: database, tool: "test" };
  return makeBackup({ ...usual, ...own }, { clock, logger, createFile: create });
}

const restore = (from: string, own: Partial<RestorePostgresParameters>) =>
  restorePostgres({ directory: from, env, url, ...own }, { clock });

await store.start();
await store.initCluster(cluster.set);
await migrate({ url, schema, logger });
await makeHistory();
const secondsBeforeFirst = await lastBackupSeconds(pool);
const good = join(directory, "good");
const manifest = await backUp(good);

/** A backup to spoil. */
async function freshBackup(): Promise<string> {
  const into = await mkdtemp(join(directory, "copy-"));
  await cp(good, into, { recursive: true });
  return into;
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

test("a backup is whole, tells what is in it, and reads back as good", async () => {
  expect(await verifyBackup(good)).toEqual({ manifest, problems: [] });
  expect(manifest).toMatchObject({ clusterId: "backups", tool: "test" });
  expect(manifest.postgres.senders).toEqual([
    { chainId: "31337", address: sender.address, nextNonce: "6", epoch: "1", frozen: false },
  ]);
  const rows = Object.fromEntries(manifest.postgres.tables.map((one) => [one.name, one.rows]));
  expect(rows).toMatchObject({ submission: 2, attempt: 1, vote_history: 0 });
  expect(BigInt(manifest.etcd.revisionAtLeast)).toBeGreaterThanOrEqual(
    BigInt(manifest.postgres.projectorPosition ?? -1),
  );
});

test("a restore holds every row as it was, under a new leader epoch", async () => {
  const into = "quorate_restored";
  const report = await restore(good, { schema: into, clusterId });
  expect(report).toMatchObject({ schema: into, keptAs: null });
  const restored = createPool({ url, schema: into, logger });
  onTestFinished(() => restored.end());
  const submissions = createSubmissionStore(restored);
  const state = await submissions.senderState(sender);
  expect(state).toMatchObject({ nextNonce: 6n, leaderEpoch: 1_000_001n, frozen: null });
  // The leader epoch, that history is to be folded again, and the backup itself.
  const own = { sender: null, projector_position: null, backup_made: null };
  expect({ ...(await contentOf(restored)), ...own }).toEqual({
    ...(await contentOf(pool)),
    ...own,
  });
  expect(await submissions.enqueue([], sender)).toEqual([]);
  // Guards are on again, and sequences go on where they were.
  await expect(restored.query("DELETE FROM sender")).rejects.toThrow("never deleted");
  const next = "SELECT nextval(pg_get_serial_sequence('submission', 'seq')) AS seq";
  expect((await restored.query<{ seq: bigint }>(next)).rows[0]?.seq).toBe(3n);
  const id = `restored from the backup of ${manifest.createdAt}`;
  expect(await createAuditLog(restored).lineage()).toEqual({ id, restarts: 0 });
});

test("a schema that holds something is refused, or kept under another name", async () => {
  const into = "quorate_taken";
  await migrate({ url, schema: into, logger });
  await expect(restore(good, { schema: into })).rejects.toMatchObject({ code: "REFUSED" });
  const { keptAs } = await restore(good, { schema: into, replace: true });
  expect(keptAs).toMatch(/^quorate_taken_old_\d{14}$/);
  expect(await schemas()).toEqual(expect.arrayContaining([into, keptAs]));
});

test("what a person froze is not unfrozen by a restore", async () => {
  const into = "quorate_by_hand";
  await migrate({ url, schema: into, logger });
  const old = createPool({ url, schema: into, logger });
  const submissions = createSubmissionStore(old);
  const other = { ...sender, chainId: 1 };
  const leases = await Promise.all(
    [sender, other].map((each) => submissions.becomeLeader(each, 0n)),
  );
  await submissions.freeze(sender, "ada looks into it");
  await backUp(join(directory, into), { postgres: { ...database, schema: into } });
  await restore(join(directory, into), { schema: into, replace: true });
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

const replacing = (from: string, to: string) => edit((text) => text.replace(from, to));

test.each<[file: string, spoil: (file: string) => Promise<void>, problem: string]>([
  [DUMP, flipByte, "postgres.dump: its SHA-256"],
  [DUMP, rm, "postgres.dump: it is missing"],
  [DUMP, edit((text) => `${text}x`), "postgres.dump: it has"],
  ["extra", (file) => writeFile(file, ""), "not in the manifest"],
  [SNAPSHOT, (file) => truncate(file, 4_096), "etcd.snapshot: it has 4096 bytes"],
  [SNAPSHOT, signedOff((file) => truncate(file, 4_096)), "the snapshot was cut off"],
  [SNAPSHOT, signedOff(flipByte), "etcd's own checksum does not match"],
  [MANIFEST_FILE, rm, "not a backup, or is incomplete"],
  [MANIFEST_FILE, (file) => truncate(file, 100), "it is not JSON"],
  [MANIFEST_FILE, replacing('"nextNonce": "6"', '"nextNonce": "0"'), "its digest does not match"],
  [MANIFEST_FILE, replacing("/v1", "/v9"), "version 9, and this release reads up to version 1"],
])("damage to %s is named, and nothing is restored: %#", async (file, spoil, problem) => {
  const at = await freshBackup();
  await spoil(join(at, file));
  expect((await verifyBackup(at)).problems.join("\n")).toContain(problem);
  await expect(restore(at, { schema: "quorate_never" })).rejects.toMatchObject({
    code: "NOT_GOOD",
  });
  expect(await schemas()).not.toContain("quorate_never");
});

test("all damage is named at once", async () => {
  const at = await freshBackup();
  await rm(join(at, DUMP));
  await truncate(join(at, SNAPSHOT), 10);
  expect((await verifyBackup(at)).problems).toHaveLength(2);
});

test("a backup of another cluster is refused, and one of a cluster that etcd does not hold is not made", async () => {
  const other = { clusterId: unwrap(parseClusterId("another")) };
  await expect(restore(good, other)).rejects.toMatchObject({ code: "WRONG_CLUSTER" });
  const into = join(directory, "of-another");
  await expect(backUp(into, other)).rejects.toMatchObject({ code: "NO_CLUSTER" });
  await expect(readdir(into)).rejects.toThrow("ENOENT");
});

test("the snapshot is not taken from a stray etcd, though that is the first host", async () => {
  const stray = await startEtcd({ dataDir: join(directory, "stray"), members: 1 });
  const { etcd } = await backUp(join(directory, "beside-stray"), {
    etcd: { hosts: [...stray.endpoints, ...hosts] },
  });
  await stray.stop();
  expect(etcd.lineage).toBe((await store.lineage()).id);
});

test("the snapshot is not taken from a stray with the same cluster id and a higher revision", async () => {
  const dataDir = join(directory, "three");
  const real = await startEtcd({ dataDir, members: 3 });
  const [lost] = real.members;
  const [writer, strayWriter] = [storeFor(real.endpoints), storeFor([lost.clientUrl])];
  await writer.initCluster(cluster.set);
  await expect.poll(() => strayWriter.readConfig()).toBeDefined();
  await lost.stop();
  const flags = ["--name", lost.name, "--data-dir", join(dataDir, lost.name)]
    .concat("--listen-client-urls", lost.clientUrl, "--advertise-client-urls", lost.clientUrl)
    .concat("--listen-peer-urls", `http://127.0.0.1:${await freePort()}`, "--force-new-cluster");
  const stray = spawn((await locateEtcd()).etcd, flags, { stdio: "ignore" });
  onTestFinished(async () => {
    stray.kill("SIGKILL");
    await Promise.all([writer.stop(), strayWriter.stop(), real.stop()]);
  });
  const { epochVersion } = await vi.waitFor(() => strayWriter.readConfig(), 30_000);
  const votes = [vote(cluster, 0, "tx-stray", 7)];
  await castVotes(strayWriter, cluster.set, epochVersion, { txId: txIdOf("tx-stray"), votes });
  const { revision } = await vi.waitFor(() => writer.lineage(), 30_000);
  expect(await strayWriter.revision()).toBeGreaterThan(revision);
  const { etcd } = await backUp(join(directory, "beside-forced"), {
    etcd: { hosts: real.endpoints },
  });
  expect(etcd.revisionAtLeast).toBe(String(revision));
});

test.each([DUMP, SNAPSHOT, MANIFEST_FILE])(
  "a disk that is full at %s leaves nothing",
  async (full) => {
    const create = (path: string) =>
      path.endsWith(full) ? open("/dev/full", "w") : createFile(path);
    const making = backUp(join(directory, "full"), {}, create);
    await expect(making).rejects.toMatchObject({ code: "WRITE" });
    await expect(making).rejects.toThrow("ENOSPC");
    const left = await readdir(directory);
    expect(left.filter((name) => name.startsWith("full"))).toEqual([]);
  },
);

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
  await backUp(into);
  await expect(backUp(into)).rejects.toMatchObject({ code: "EXISTS" });
  expect((await verifyBackup(into)).problems).toEqual([]);
  const after = await now();
  expect([secondsBeforeFirst, after.made]).toEqual([0, before.made + 1]);
  // Taken when it began, by another clock of this machine: a few ms before the first read at most.
  expect(await lastBackupSeconds(pool)).toBeGreaterThan(before.at - 0.1);
  expect(await lastBackupSeconds(pool)).toBeLessThan(after.at);
});

test("a backup that PostgreSQL can't keep the record of is whole, and says so", async () => {
  await pool.query(`CREATE ROLE reader LOGIN PASSWORD 'reader' IN ROLE pg_read_all_data`);
  const postgres = { ...database, security: { user: { name: "reader", password: "reader" } } };
  const into = join(directory, "unrecorded");
  const heard: unknown[] = [];
  await backUp(into, { postgres, onUnrecorded: (error) => heard.push(error) });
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
  await expect(restore(at, { replace: true })).rejects.toThrow("attempt does not have the 2 rows");
  expect(await contentOf(pool)).toEqual(before);
  expect(await schemas()).toEqual(there);
});

test("a snapshot is one that etcd starts from, as another cluster with all that was in it", async () => {
  const found = await findRestoreTool(process.env, (await locateEtcd()).etcd);
  const tool = found ?? expect.fail("the machine has neither etcdutl nor etcdctl");
  const home = join(directory, "restored-etcd");
  const replace = async (member: EtcdMember): Promise<void> => {
    await member.stop();
    const dataDir = join(home, member.name);
    await rm(dataDir, { recursive: true });
    const token = freshToken(clusterId);
    await restoreEtcdMember({ directory: good, tool, token, members: [member], member, dataDir });
    await member.restart();
  };
  const { members, endpoints } = await startEtcd({ dataDir: home, members: 1 });
  await replace(members[0]!);
  const again = storeFor(endpoints);
  onTestFinished(() => again.stop());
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
  const told = expect(watching).rejects.toThrow("etcd's cluster id has changed");
  await begun.promise;
  await replace(members[0]!);
  await told;
});
