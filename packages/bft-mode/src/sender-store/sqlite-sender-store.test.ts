import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { StoreError } from "@quorate/core/ports";
import { senderStoreContract, submissionRows } from "@quorate/testkit";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { SenderFile } from "./sender-file.ts";
import { openSenderStore } from "./sqlite-sender-store.ts";

const { SENDER, GAS_LIMIT, certifiedBatch, sign, submissionSteps } = submissionRows;
const root = mkdtempSync(join(tmpdir(), "quorate-sender-"));
afterAll(() => rmSync(root, { recursive: true }));
const newPath = () => join(mkdtempSync(join(root, "node-")), "sender.db");
const open = (path: string) => openSenderStore(path, { nowMs: () => Date.now() });

senderStoreContract("SQLite", async () => {
  const store = open(newPath());
  let losesReply = false;
  const lossy = new Proxy(store, {
    get:
      (_, method) =>
      async (...values: unknown[]) => {
        const result = await Reflect.get(store, method)(...values);
        if (!losesReply) return result;
        losesReply = false;
        throw new StoreError("UNAVAILABLE", "the reply is lost", { retryable: true });
      },
  });
  // The file's lock allows no second connection.
  return {
    store,
    other: store,
    lossy,
    loseNextReply: () => (losesReply = true),
    close: () => store.close(),
  };
});

test("the files of a process that never closed them hold its signed bytes and its next nonce", async () => {
  const [path, copy] = [newPath(), newPath()];
  const store = open(path);
  const lease = await store.becomeLeader(SENDER, 4n);
  const batch = certifiedBatch(await submissionSteps(store).certify(lease, "a")).id;
  await store.assign(lease, { batch, windowMax: 1, gasLimit: GAS_LIMIT, sign });
  cpSync(dirname(path), dirname(copy), { recursive: true });
  const restarted = open(copy);
  expect(await restarted.liveSlots(SENDER)).toMatchObject([{ attempts: [await sign(4n)] }]);
  expect(await restarted.senderState(SENDER)).toMatchObject({ nextNonce: 5n });
  await Promise.all([store.close(), restarted.close()]);
});

test("a file that is in use, newer or damaged is refused by name, and left as it is", async () => {
  const path = newPath();
  const store = open(path);
  expect(() => open(path)).toThrow(/sender\.db .* another process uses it/);
  await store.close();
  const database = new DatabaseSync(path);
  database.exec("UPDATE schema_version SET version = 99");
  database.close();
  const newer = readFileSync(path);
  expect(() => open(path)).toThrow(/sender\.db.* 99/);
  expect(readFileSync(path).equals(newer)).toBe(true);
  writeFileSync(path, Buffer.alloc(8_192));
  expect(() => open(path)).toThrow(/sender\.db .* move it and its -wal file aside/);
});

test("pruning leaves the newest, open and quarantined rows, and makes no gap in the nonces", async () => {
  const path = newPath();
  const store = openSenderStore(path, { nowMs: () => 1 }, { results: 2, nonces: 2 });
  const lease = await store.becomeLeader(SENDER, 0n);
  const { certify } = submissionSteps(store);
  await certify(lease, "open", "beside-open");
  await store.markAlreadyRecorded(lease, "beside-open", 1n);
  await certify(lease, "bad");
  await store.quarantine(lease, "bad", "why");
  for (let nonce = 0n; nonce < 8n; nonce++) {
    const txId = `tx-${nonce}`;
    const batch = certifiedBatch(await certify(lease, txId)).id;
    await store.assign(lease, { batch, windowMax: 1, gasLimit: GAS_LIMIT, sign });
    await store.prune();
    const txHash = (await sign(nonce)).hash;
    await store.markIncluded(lease, nonce, submissionRows.inclusion(txHash, 1n));
    const items = [{ txId, outcome: "finalized", txHash }];
    await store.markFinalized(lease, nonce, { state: "FINALIZED_OK", blockNumber: 1n, items });
  }
  await store.prune();
  const { submissions } = await store.list({ after: null, limit: 99 });
  expect(submissions.map(({ txId }) => txId).join()).toBe("open,bad,tx-6,tx-7");
  expect(await store.gaps(SENDER, 0n, 9)).toEqual([]);
  expect((await store.peekCertified(SENDER, 9))[0].certificate).not.toBe(null);
  await store.close();
  using database = new DatabaseSync(path);
  const count = (table: string) => database.prepare(`SELECT count(*) n FROM ${table}`).get().n;
  expect([count("slot"), count("certificate")]).toEqual([2, 3]);
});

/** A store whose nonce 0 carries these results. */
async function withNonce(path: string, names: readonly string[]) {
  const store = open(path);
  const lease = await store.becomeLeader(SENDER, 0n);
  const batch = certifiedBatch(await submissionSteps(store).certify(lease, ...names)).id;
  await store.assign(lease, { batch, windowMax: 1, gasLimit: GAS_LIMIT, sign });
  return { store, lease, txHash: (await sign(0n)).hash };
}

test("once it is queued, a batch takes as many statements as one result", async () => {
  const spies = [vi.spyOn(SenderFile.prototype, "run"), vi.spyOn(SenderFile.prototype, "all")];
  onTestFinished(() => vi.restoreAllMocks());
  const statementsOf = async (size: number) => {
    vi.clearAllMocks();
    const names = Array.from({ length: size }, (_, i) => `tx-${i}`);
    const { store, lease, txHash } = await withNonce(newPath(), names);
    await store.markIncluded(lease, 0n, submissionRows.inclusion(txHash, 1n));
    const items = names.map((txId) => ({ txId, outcome: "finalized", txHash }));
    await store.markFinalized(lease, 0n, { state: "FINALIZED_OK", blockNumber: 1n, items });
    const { submissions } = await store.list({ states: ["FINALIZED"], after: null, limit: 200 });
    expect(submissions.map(({ txId }) => txId)).toEqual(names);
    await store.close();
    const statements = spies.flatMap((spy) => spy.mock.calls.map(([sql]) => sql));
    return statements.filter((sql) => !sql.startsWith("INSERT INTO submission")).length;
  };
  expect(await statementsOf(200)).toEqual(await statementsOf(1));
});

test("results of one nonce that end differently each get their own end", async () => {
  const path = newPath();
  await (await withNonce(path, ["paid", "foreign", "bad", "fresh", "worn"])).store.close();
  const database = new DatabaseSync(path);
  database.exec("UPDATE submission SET tries = 3 WHERE tx_id = 'worn'");
  database.close();
  const store = open(path);
  const lease = await store.becomeLeader(SENDER, 0n);
  const items = [
    { txId: "paid", outcome: "finalized", txHash: "0x01" },
    { txId: "foreign", outcome: "finalized", txHash: null },
    { txId: "bad", outcome: "quarantine", txHash: null },
    { txId: "fresh", outcome: "again", txHash: null },
    { txId: "worn", outcome: "again", txHash: null },
  ];
  const final = { state: "FINALIZED_REVERTED", blockNumber: 1n, items, requeuesMax: 3 };
  await store.markFinalized(lease, 0n, final);
  const { submissions } = await store.list({ after: null, limit: 9 });
  expect(submissions.map(({ state, txHash, tries }) => [state, txHash, tries])).toEqual([
    ["FINALIZED", "0x01", 0],
    ["FINALIZED", null, 0],
    ["QUARANTINED", null, 0],
    ["CERTIFIED", null, 1],
    ["QUARANTINED", null, 3],
  ]);
  await store.close();
});

test("results follow their nonce though its certificate is unreadable", async () => {
  const path = newPath();
  const { store: first, txHash } = await withNonce(path, ["a"]);
  await first.close();
  const database = new DatabaseSync(path);
  database.exec("UPDATE certificate SET json = '{'");
  database.close();
  const store = open(path);
  const lease = await store.becomeLeader(SENDER, 0n);
  await store.markIncluded(lease, 0n, submissionRows.inclusion(txHash, 1n));
  expect(await store.get("a")).toMatchObject({ state: "INCLUDED", txHash });
  await store.close();
});
