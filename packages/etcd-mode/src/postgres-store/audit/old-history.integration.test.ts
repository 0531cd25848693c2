import { auditRows, submissionRows } from "@quorate/testkit";
import { expect, test } from "vitest";
import { createAuditLog } from "../audit-log.ts";
import { createLedgerDatabase } from "../ledger-store.ts";
import { migrationFrom, schemaAt } from "../migrations.ts";
import { createHistoryPruning } from "../pruning.ts";
import { createSubmissionStore } from "../submission-store.ts";
import { usePostgres } from "../testing/database.ts";
import { createViolationHistory } from "./violation-history.ts";

const { receipt, violation, vote } = auditRows;
const { SENDER, GAS_LIMIT, certifiedBatch, sign, submissionSteps } = submissionRows;
const server = await usePostgres();
const silence = (revision, txId, letter) => violation(revision, txId, letter, "SILENT_FAILURE");

/** All pages, as "id", or "id×missed" with "…" while the stretch lasts. */
async function listed(pool, query) {
  const all = [];
  let after = null;
  do {
    const page = await createViolationHistory(pool).list({ ...query, after, limit: 2 });
    all.push(...page.violations);
    after = page.next;
  } while (after !== null);
  return all.map(({ txId, absence }) =>
    absence ? `${txId}×${absence.missed}${absence.returnedAtMs === null ? "…" : ""}` : txId,
  );
}

test("violations are listed one for each id, or with each stretch of absence as one", async () => {
  const { pool } = await server.world();
  const rows = [
    silence(1n, "a", "A"),
    violation(2n, "b", "B", "MINORITY_VOTE"),
    { ...violation(3n, "forged", "B", "DOUBLE_VOTING"), verified: false },
    silence(4n, "c", "A"),
    vote(5n, "d", "A"),
    silence(6n, "e", "A"),
  ];
  await createAuditLog(pool).append(null, { revision: 6n, rows });
  expect(await listed(pool, {})).toEqual(["a", "b", "c", "e"]);
  expect(await listed(pool, { txId: "c" })).toEqual(["c"]);
  expect(await listed(pool, { trustee: "node-a" })).toEqual(["a", "c", "e"]);
  expect(await listed(pool, { trustee: rows[1].peerId })).toEqual(["b"]);
  expect(await listed(pool, { groupAbsences: true })).toEqual(["a×2", "b", "e×1…"]);
});

test("the migration groups the silences of version 4, and the last stretch goes on", async () => {
  const pool = server.pool("quorate_four");
  await pool.query(`CREATE SCHEMA quorate_four; ${schemaAt(4).text}`);
  await pool.query(
    `INSERT INTO byzantine_violations
       (peer_id, tx_id, violation_type, grade, evidence_json, revision, detected_at)
     SELECT $1, 'minute-' || m, 'SILENT_FAILURE', 'OPINION', '{}', 1, to_timestamp(60 * m)
     FROM unnest('{0,1,50,200,201}'::integer[]) AS m`,
    [vote(1n, "tx", "A").peerId],
  );
  await pool.query(migrationFrom(4));
  await createAuditLog(pool).append(null, { revision: 2n, rows: [silence(2n, "new", "A")] });
  expect(await listed(pool, { groupAbsences: true })).toEqual(["minute-0×3", "minute-200×3…"]);
});

test("a delivery is pruned only when nothing can need it, and its id and nonce stay used", async () => {
  const { pool } = await server.world();
  const store = createSubmissionStore(pool);
  const prune = (olderThanMs = 0) =>
    createHistoryPruning(pool).pruneDeliveries({ olderThanMs, limit: 9 });
  const lease = await store.becomeLeader(SENDER, 0n);
  const batch = certifiedBatch(await submissionSteps(store).certify(lease, "a")).id;
  const assign = () => store.assign(lease, { batch, windowMax: 8, gasLimit: GAS_LIMIT, sign });
  const items = [{ txId: "a", outcome: "again", txHash: null }];
  const foreign = { state: "FINALIZED_FOREIGN", blockNumber: 1n, items, requeuesMax: 3 };

  await assign();
  await store.markFinalized(lease, 0n, foreign);
  expect(await prune(), "its result must be sent again").toBe(0);
  await assign();
  await store.markAlreadyRecorded(lease, "a", 2n);
  await store.markConfirmed(["a"]);
  expect(await prune(), "a live nonce carries it").toBe(0);
  await store.markFinalized(lease, 1n, foreign);
  expect(await prune(3_600_000), "it is young").toBe(0);
  const submission = await store.get("a");

  expect([await prune(), await prune()]).toEqual([2, 0]);
  expect(await store.detail("a")).toEqual({ submission, slots: [], history: [] });
  expect(await store.certificateOf("a")).toBeNull();
  expect((await pool.query("SELECT 1 FROM attempt")).rows).toEqual([]);
  expect(await store.gaps(SENDER, 0n, 9)).toEqual([]);
  expect(await store.enqueue([submission], SENDER)).toEqual([
    { kind: "exists", state: "FINALIZED" },
  ]);
});

test("old receipts are pruned in steps, and the guard holds again afterwards", async () => {
  const pool = server.pool((await server.world()).schema, { connectionsMax: 1 });
  const rows = [1, 2, 3].map((sequence) => receipt(1n, "A", sequence));
  await createAuditLog(pool).append(null, { revision: 1n, rows });
  const prune = (olderThanMs) =>
    createHistoryPruning(pool).pruneReceipts({ olderThanMs, limit: 2 });
  expect([await prune(3_600_000), await prune(0), await prune(0)]).toEqual([0, 2, 1]);
  await expect(pool.query("DELETE FROM discard_receipts")).rejects.toMatchObject({ code: "QU002" });
});

test("the ledger stops asking the chain for an old result only if that was aborted", async () => {
  const { pool } = await server.world();
  const store = createSubmissionStore(pool);
  await store.enqueue(
    ["aborted", "waiting"].map((id) => submissionRows.submission(id)),
    SENDER,
  );
  await store.abort(await store.becomeLeader(SENDER, 0n), ["aborted"], "its charter has expired");
  await pool.query(
    "INSERT INTO ledger_due SELECT tx_id, 7, now() - interval '8 days' FROM tombstone",
  );
  expect(await createLedgerDatabase(pool).due(9)).toMatchObject([{ txId: "waiting" }]);
});
