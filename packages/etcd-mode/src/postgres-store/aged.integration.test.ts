import { auditRows, submissionRows, txIdOf } from "@quorate/testkit";
import { expect, test } from "vitest";
import { createAuditLog } from "./audit-log.ts";
import { createViolationHistory } from "./audit/violation-history.ts";
import { createLedgerDatabase } from "./ledger-store.ts";
import { createHistoryPruning } from "./pruning.ts";
import { createRetentionStore } from "./retention-store.ts";
import { createSubmissionStore } from "./submission-store.ts";
import { addAgedRows } from "./testing/aged-rows.ts";
import { usePostgres } from "./testing/database.ts";

const { SENDER, GAS_LIMIT, attempt, certifiedAborts, certifiedBatch, inclusion, sign } =
  submissionRows;
const server = await usePostgres();

/** Of each kind, so that the smallest table that grows has 3,000 rows. */
const AGED = 15_000;
const ROWS_READ_MAX = 2_500;
/** These count up to a limit in each table, and estimate beyond it. */
const ROWS_COUNTED_MAX = { counts: 10_100, submissionCounts: 20_100, unpurgedCount: 10_500 };

const ROWS_READ = `
  SELECT sum(pg_stat_get_tuples_returned(oid)) AS rows FROM pg_class WHERE relnamespace = $1::regnamespace`;

async function agedPool() {
  const { schema } = await server.world();
  const pool = server.pool(schema, { connectionsMax: 1 });
  const sender = { chainId: SENDER.chainId, senderHex: SENDER.address.slice(2) };
  const rows = { ...sender, count: AGED, value: 7n, batch: 10, ageMs: 60_000 };
  await addAgedRows(pool, { ...rows, prefix: "older-", inEtcd: "decisions", archived: true });
  await addAgedRows(pool, { ...rows, prefix: "old-", inEtcd: "votes", votes: 1 });
  const { peerId } = auditRows.vote(1n, "tx", "Z");
  await pool.query(`
    INSERT INTO byzantine_violations (peer_id, tx_id, violation_type, grade, evidence_json, revision)
      SELECT '${peerId}', tx_id, 'SILENT_FAILURE', 'OPINION', '{}', 1 FROM submission;
    INSERT INTO absence SELECT peer_id, id, id, 1, now(), now() FROM byzantine_violations LIMIT 5000;
    INSERT INTO discard_receipts (receipt, revision) SELECT '{}', 1 FROM generate_series(1, 5000);
    INSERT INTO ledger_tile SELECT tx_id, 0, key FROM submission;
    INSERT INTO ledger_due SELECT tx_id, value FROM submission LIMIT 10;
    ANALYZE byzantine_violations, absence, discard_receipts, ledger_tile`);
  const rowsRead = async () => {
    await pool.query("SELECT pg_stat_force_next_flush()");
    return Number((await pool.query(ROWS_READ, [schema])).rows[0].rows);
  };
  return { pool, rowsRead };
}

test("no call of any store scans the rows of finished ids, nor does a trigger", async () => {
  const { pool, rowsRead } = await agedPool();
  const scans = [];
  const uncalled = new Set();
  const measured = (port) => {
    const methods = Object.entries(port).filter(([, call]) => typeof call === "function");
    for (const [, call] of methods) uncalled.add(call);
    const wrap =
      (name, call) =>
      async (...args) => {
        uncalled.delete(call);
        const before = await rowsRead();
        const result = await call(...args);
        const rows = (await rowsRead()) - before;
        if (rows > (ROWS_COUNTED_MAX[name] ?? ROWS_READ_MAX)) scans.push(`${name}: ${rows}`);
        return result;
      };
    return Object.fromEntries(methods.map(([name, call]) => [name, wrap(name, call)]));
  };

  await measured({ planted: () => pool.query("SELECT sum(gas_limit) FROM slot") }).planted();
  expect(scans.splice(0)).toEqual(["planted: 3000"]);

  const ids = Array.from({ length: 20 }, (_, i) => txIdOf(`new-${i}`));
  await submit(measured(createSubmissionStore(pool)), ids);
  await project(measured(createAuditLog(pool)), ids);
  await writeLedger(measured(createLedgerDatabase(pool)), ids);
  await collect(measured(createRetentionStore(pool)), ids);
  const violations = measured(createViolationHistory(pool));
  for (const filter of [{}, { txId: ids[0] }, { trustee: "node-b" }, { groupAbsences: true }])
    await violations.list({ after: "4900", limit: 100, ...filter });
  await violations.read(auditRows.violation(2n, ids[0], "Z", "SILENT_FAILURE"));
  for (const prune of Object.values(measured(createHistoryPruning(pool))))
    expect(await prune({ olderThanMs: 0, limit: 5 })).toBe(5);

  expect(scans).toEqual([]);
  expect([...uncalled].map(({ name }) => name)).toEqual([]);
});

async function submit(store, ids) {
  const lease = await store.becomeLeader(SENDER, 0n);
  const { certify } = submissionRows.submissionSteps(store);
  const requestFor = async (...names) => {
    const batch = certifiedBatch(await certify(lease, ...names)).id;
    return { batch, windowMax: 8, gasLimit: GAS_LIMIT, sign };
  };
  const { nonce, attempts } = (await store.assign(lease, await requestFor(...ids))).slot;
  const [{ hash }] = attempts;
  await store.addAttempt(lease, nonce, attempt("BUMP"));
  await store.noteSent(hash, "accepted");
  await store.markIncluded(lease, nonce, inclusion(hash, 5n));
  await store.markReorged(lease, nonce, "reorg");
  await store.liveSlots(SENDER);
  const outcomes = ["finalized", "again", "quarantine"];
  const items = ids.map((txId, i) => ({ txId, outcome: outcomes[i % 3], txHash: hash }));
  const final = { state: "FINALIZED_OK", blockNumber: 6n, items, requeuesMax: 3 };
  await store.markFinalized(lease, nonce, final);
  await store.unconfirmed(100);
  await store.markConfirmed(ids);
  await store.reserve(lease, await requestFor("reserved"));
  await store.uncertify(lease, (await store.peekCertified(SENDER, 8))[0].id);
  await store.peekQueued(SENDER, 200);
  await store.markAlreadyRecorded(lease, ids[1], 6n);
  await store.quarantine(lease, ids[4], "why");
  await store.release(ids[4], "operator", "why");
  await store.abort(lease, ids, "why");
  await store.certify(lease, certifiedAborts(...(await store.peekAborted(200))).certificate);
  await store.abortedAmong(ids);
  await store.knownAmong(ids);
  for (const read of [store.get, store.detail]) await read("older-7");
  await store.certificateOf(ids[0]);
  for (const order of ["oldest", "newest"]) await store.list({ order, after: null, limit: 50 });
  await store.counts();
  await store.lastFinalNonce(SENDER);
  await store.reopen(lease, { reason: "why", fromNonce: nonce, txIds: ids });
  expect(await store.reopened(SENDER, 5)).toMatchObject({ nonces: 1, results: 8 });
  await store.gaps(SENDER, nonce, 20);
  await store.isLeader(lease);
  await store.senderState(SENDER);
  await store.raiseFloor(lease, nonce + 9n);
  await store.freeze(SENDER, "why");
  await store.lowerNonce(SENDER, 0n, "operator");
  await store.unfreeze(SENDER, "operator");
}

async function project(log, ids) {
  // After a restart of history, each batch is compared with the earlier rows too.
  await log.append(null, { revision: 1n, rows: [] });
  const at = { position: await log.position(), restarts: (await log.lineage()).restarts };
  await log.beginLineage(at, { id: "restored", reason: "why" });
  const rows = ids.flatMap((txId, i) => [
    auditRows.vote(2n, txId, "Z"),
    auditRows.violation(2n, txId, "Z", "SILENT_FAILURE"),
    auditRows.transaction(2n, txId, "CONFIRMED", 7n),
    auditRows.receipt(2n, "A", i),
  ]);
  expect(await log.append(null, { revision: 2n, rows })).toBe("appended");
  await log.reputations();
  await log.continuity();
  expect(await log.newestIds(1_000)).toEqual(expect.arrayContaining(ids));
}

async function writeLedger(ledger, ids) {
  const decided = ids.map((txId) => ({ txId, value: 7n }));
  const files = { tiles: new Map(), documents: new Map() };
  const head = { year: 2027, size: 1, root: "" };
  await ledger.append({
    ...files,
    expected: await ledger.head(),
    head,
    decided,
    finalized: ["old-1"],
  });
  await ledger.put("checkpoint", "text");
  await ledger.read("2027/tile/entries/000");
  await ledger.due(5_000);
}

async function collect(retention, ids) {
  for (const level of ["votes", "all"]) {
    const query = { level, settledForMs: 0, limit: 100 };
    const { next } = await retention.purgeable({ ...query, after: null });
    const { txIds } = await retention.purgeable({ ...query, after: next });
    await retention.notePurged(txIds, level);
  }
  await retention.purgedResults(["older-1", "old-101", ...ids]);
  const due = { waitingForMs: 0, beforeEpoch: 2 };
  await retention.overdue({ ...due, after: null, limit: 100 });
  await retention.noteDropped(ids, due);
  await retention.archiveSubmissions({ confirmedForMs: 0, limit: 20 });
  for (const to of ["delete", "archive"])
    await retention.retireVotes({ recordedForMs: 0, limit: 20, to });
  await retention.submissionCounts();
  expect(await retention.unpurgedCount()).toEqual({
    count: expect.closeTo(AGED, -4),
    isExact: false,
  });
  await retention.newestResultBlock();
}
