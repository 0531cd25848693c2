import { auditRows, submissionRows } from "@quorate/testkit";
import { beforeEach, describe, expect, test } from "vitest";
import { createAuditLog } from "./audit-log.ts";
import type { PoolOptions } from "./pool.ts";
import { createSubmissionStore } from "./submission-store.ts";
import { emptyTables, usePostgres } from "./testing/database.ts";

const { certifiedBatch, GAS_LIMIT, itemOf, SENDER, sign, submission, submissionSteps } =
  submissionRows;
const BATCH = certifiedBatch([itemOf(submission("tx-a"))]);
const REQUEST = { batch: BATCH.id, windowMax: 8, gasLimit: GAS_LIMIT, sign };

const server = await usePostgres();
const { proxy } = server;
const { schema, pool } = await server.world();
const store = createSubmissionStore(pool);
const UNAVAILABLE = { code: "UNAVAILABLE", retryable: true };
const TIMEOUT = { code: "TIMEOUT", retryable: true };
beforeEach(() => emptyTables(pool));

/** A leader, and a certified submission for it. */
async function leaderWithWork() {
  const lease = await store.becomeLeader(SENDER, 0n);
  await submissionSteps(store).certify(lease, "tx-a");
  return lease;
}

const storeWith = (options: Partial<PoolOptions>) =>
  createSubmissionStore(server.pool(schema, options));

/** Runs `body` while another connection holds the sender's row. */
async function whileSenderIsLocked<T>(body: () => Promise<T>): Promise<T> {
  const client = await pool.connect();
  try {
    await client.query("BEGIN; SELECT 1 FROM sender FOR UPDATE");
    return await body();
  } finally {
    await client.query("ROLLBACK");
    client.release();
  }
}

describe("a commit whose outcome is unknown", () => {
  test.each([
    [
      "reply",
      "the slot is there and is not taken twice",
      [{ nonce: 0n, state: "SIGNED" }],
      { kind: "nothing-certified" },
    ],
    ["request", "nothing is there and the same nonce is taken", [], { slot: { nonce: 0n } }],
  ] as const)("rejects as retryable when the %s is lost; %s", async (lost, _law, slots, again) => {
    const [lossy, lease] = [storeWith({ url: proxy.url }), await leaderWithWork()];
    proxy.cutNext(lost);
    await expect(lossy.assign(lease, REQUEST)).rejects.toMatchObject(UNAVAILABLE);
    expect(await store.liveSlots(SENDER)).toMatchObject(slots);
    expect(await lossy.assign(lease, REQUEST)).toMatchObject(again);
  });

  test("of an audit batch: the projector reads its position and records each change once", async () => {
    const log = createAuditLog(server.pool(schema, { url: proxy.url }));
    const { vote, violation } = auditRows;
    const changes = [vote(5n, "tx", "A"), violation(5n, "tx", "B", "SILENT_FAILURE")];
    const batch = { revision: 5n, rows: changes };
    proxy.cutNext("reply");
    const call = log.append(null, batch);
    await expect(call).rejects.toMatchObject(UNAVAILABLE);
    expect(await log.append(null, batch)).toBe("stale");
    expect(await log.position()).toBe(5n);
    const { rows } = await pool.query(
      "SELECT total_votes, violations_count, penalty FROM node_reputation ORDER BY peer_id",
    );
    expect(rows).toEqual([
      { total_votes: 1n, violations_count: 0, penalty: 0 },
      { total_votes: 0n, violations_count: 1, penalty: 0.1 },
    ]);
  });
});

describe("bounds", () => {
  test("an abort ends a call that waits for a lock, at once and with the signal's reason", async () => {
    await store.becomeLeader(SENDER, 0n);
    const controller = new AbortController();
    const reason = new Error("shutting down");
    await whileSenderIsLocked(async () => {
      const waiting = storeWith({ statementTimeoutMs: 600_000 });
      const call = waiting.becomeLeader(SENDER, 0n, { signal: controller.signal });
      const rejected = expect(call).rejects.toBe(reason);
      const waiters = "SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock'";
      const blocked = async () => (await pool.query(waiters)).rowCount;
      await expect.poll(blocked, { timeout: 10_000 }).toBe(1);
      controller.abort(reason);
      await rejected;
    });
    // The lock is free, and the aborted call did not make a leader with it.
    expect((await store.becomeLeader(SENDER, 0n)).leaderEpoch).toBe(2n);
  });

  test("an abort while every connection is taken does not lose one", async () => {
    const single = server.pool(schema, { connectionsMax: 1 });
    const held = await single.connect();
    const controller = new AbortController();
    const call = createSubmissionStore(single).counts({ signal: controller.signal });
    controller.abort(new Error("shutting down"));
    await expect(call).rejects.toThrow("shutting down");
    held.release();
    expect(await createSubmissionStore(single).counts()).toMatchObject({ QUEUED: 0 });
  });

  test("a statement that takes too long is a TIMEOUT", async () => {
    await store.becomeLeader(SENDER, 0n);
    const impatient = storeWith({ statementTimeoutMs: 100 });
    await whileSenderIsLocked(async () => {
      const call = impatient.becomeLeader(SENDER, 0n);
      await expect(call).rejects.toMatchObject(TIMEOUT);
    });
  });

  test("a signer that hangs loses the sender's lock, and its slot is not stored", async () => {
    const strict = storeWith({ idleInTransactionTimeoutMs: 100 });
    const lease = await leaderWithWork();
    const call = strict.assign(lease, {
      ...REQUEST,
      sign: async (nonce) => {
        // Waits for the lock that this very transaction holds.
        await store.becomeLeader(SENDER, 0n);
        return REQUEST.sign(nonce);
      },
    });
    await expect(call).rejects.toMatchObject({ retryable: true });
    expect(await store.liveSlots(SENDER)).toEqual([]);
  });
});

describe("the server", () => {
  test("that does not answer is a TIMEOUT", async () => {
    const impatient = storeWith({ connectTimeoutMs: 200 });
    await server.postgres.pause();
    const call = impatient.counts().finally(() => server.postgres.resume());
    await expect(call).rejects.toMatchObject(TIMEOUT);
  });

  test("that crashes and comes back has all that was committed, and the pool works on", async () => {
    const lease = await leaderWithWork();
    const assigned = await store.assign(lease, REQUEST);
    await server.postgres.kill();
    await expect(store.counts()).rejects.toMatchObject(UNAVAILABLE);
    await server.postgres.restart();
    expect(assigned).toMatchObject({ slot: (await store.liveSlots(SENDER))[0] });
    expect(await store.isLeader(lease)).toBe(true);
  });

  test("commits synchronously, under the isolation and the settings we asked for", async () => {
    const text = `SELECT current_setting('synchronous_commit') AS commit,
      current_setting('application_name') AS name, current_setting('search_path') AS path,
      current_setting('statement_timeout') AS statement,
      current_setting('idle_in_transaction_session_timeout') AS idle`;
    expect((await pool.query(text)).rows).toEqual([
      { commit: "on", name: "quorate", path: schema, statement: "10s", idle: "15s" },
    ]);
  });
});

describe("a certificate that can't be read", () => {
  const [FIRST, SECOND] = [submission("first"), submission("second")];
  /** As somebody could write it who has the submitter's password. */
  const JUNK = `{"kind":"results","items":[["first","7"],["second"],7]}`;

  async function leaderWithJunk() {
    await store.enqueue([FIRST, SECOND], SENDER);
    await pool.query(`INSERT INTO certificate (id, body) VALUES (sha256('${JUNK}'), '${JUNK}');
      UPDATE submission SET state = 'CERTIFIED', certificate = sha256('${JUNK}') WHERE tx_id = 'first'`);
    return await store.becomeLeader(SENDER, 0n);
  }

  test("is set aside alone, and its result is queued again", async () => {
    const [lease, good] = [await leaderWithJunk(), certifiedBatch([itemOf(SECOND)])];
    await store.certify(lease, good.certificate);
    const [spoilt = expect.fail("there are two"), ...others] = await store.peekCertified(
      SENDER,
      10,
    );
    expect([spoilt.certificate, others]).toEqual([null, [good]]);
    await store.uncertify(lease, spoilt.id);
    expect((await store.peekQueued(lease, 10)).map(({ txId }) => txId)).toEqual(["first"]);
    expect(await store.peekCertified(SENDER, 10)).toEqual([good]);
  });

  test("has its nonce followed to the end, and its result goes again", async () => {
    const lease = await leaderWithJunk();
    await pool.query(`INSERT INTO slot (chain_id, sender, nonce, state, certificate, gas_limit, epoch)
        VALUES (${SENDER.chainId}, decode(repeat('a1', 20), 'hex'), 0, 'SIGNED', sha256('${JUNK}'), 21000, 1);
      UPDATE submission SET state = 'ASSIGNED', sender = decode(repeat('a1', 20), 'hex'), nonce = 0
        WHERE tx_id = 'first'`);
    const [slot] = await store.liveSlots(SENDER);
    expect(slot).toMatchObject({ certified: { certificate: null } });
    expect(slot?.items).toEqual([itemOf(FIRST)]);
    const items = [{ txId: FIRST.txId, outcome: "again", txHash: null }] as const;
    const final = {
      state: "FINALIZED_FOREIGN",
      blockNumber: 9n,
      items,
      requeuesMax: null,
    } as const;
    await store.markFinalized(lease, 0n, final);
    expect(await store.get(FIRST.txId)).toMatchObject({ state: "CERTIFIED", nonce: null });
  });
});
