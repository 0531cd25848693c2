import { type PostgresServer, startPostgres, waitUntil } from "@quorate/devkit";
import type { SenderLease, SubmissionStore } from "@quorate/ports";
import { auditRows, submissionRows } from "@quorate/testkit";
import type { Pool } from "pg";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";

import { createAuditLog } from "./audit-log.ts";
import type { PoolOptions } from "./pool.ts";
import { createSubmissionStore } from "./submission-store.ts";
import { type CutProxy, startCutProxy } from "./testing/cut-proxy.ts";
import { startTestServer, type TestServer } from "./testing/database.ts";

const { certifiedBatch, GAS_LIMIT, itemOf, SENDER, sign, submission, submissionSteps } =
  submissionRows;
const BATCH = certifiedBatch([itemOf(submission("tx-a"))]);
const REQUEST = { batch: BATCH.id, windowMax: 8, gasLimit: GAS_LIMIT, sign };

let server: TestServer<PostgresServer>;
let proxy: CutProxy;
let schema: string;
let pool: Pool;
let store: SubmissionStore;

beforeAll(async () => {
  server = await startTestServer(startPostgres);
  proxy = await startCutProxy(server.url);
});
afterAll(async () => {
  await server.stop();
  await proxy.close();
});
beforeEach(async () => {
  ({ schema, pool } = await server.world());
  store = createSubmissionStore(pool);
  return () => pool.end();
});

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
  let throughProxy: SubmissionStore;
  let lease: SenderLease;

  beforeEach(async () => {
    throughProxy = storeWith({ url: proxy.url });
    lease = await leaderWithWork();
  });

  test("rejects as retryable when the reply is lost; the slot is there and is not taken twice", async () => {
    proxy.cutNext("reply");
    const call = throughProxy.assign(lease, REQUEST);
    await expect(call).rejects.toMatchObject({ code: "UNAVAILABLE", retryable: true });
    expect(await store.liveSlots(SENDER)).toMatchObject([{ nonce: 0n, state: "SIGNED" }]);
    expect(await throughProxy.assign(lease, REQUEST)).toEqual({ kind: "nothing-certified" });
  });

  test("rejects as retryable when the request is lost; nothing is there and the same nonce is taken", async () => {
    proxy.cutNext("request");
    const call = throughProxy.assign(lease, REQUEST);
    await expect(call).rejects.toMatchObject({ code: "UNAVAILABLE", retryable: true });
    expect(await store.liveSlots(SENDER)).toEqual([]);
    expect(await throughProxy.assign(lease, REQUEST)).toMatchObject({ slot: { nonce: 0n } });
  });

  test("of an audit batch: the projector reads its position and records each change once", async () => {
    const log = createAuditLog(server.pool(schema, { url: proxy.url }));
    const { vote, violation } = auditRows;
    const batch = {
      revision: 5n,
      rows: [vote(5n, "tx", "A"), violation(5n, "tx", "B", "SILENT_FAILURE")],
    };
    proxy.cutNext("reply");
    const call = log.append(null, batch);
    await expect(call).rejects.toMatchObject({ code: "UNAVAILABLE", retryable: true });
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

/** Connections that wait for a lock, of any schema of this server. */
async function lockWaiters(): Promise<number> {
  const text = "SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock'";
  return (await pool.query(text)).rows.length;
}

describe("bounds", () => {
  test("an abort ends a call that waits for a lock, at once and with the signal's reason", async () => {
    await store.becomeLeader(SENDER, 0n);
    const controller = new AbortController();
    const reason = new Error("shutting down");
    await whileSenderIsLocked(async () => {
      const waiting = storeWith({ statementTimeoutMs: 600_000 });
      const call = waiting.becomeLeader(SENDER, 0n, { signal: controller.signal });
      const rejected = expect(call).rejects.toBe(reason);
      await waitUntil(async () => (await lockWaiters()) === 1, {
        what: "the call to wait for the lock",
        timeoutMs: 10_000,
      });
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
      await expect(call).rejects.toMatchObject({ code: "TIMEOUT", retryable: true });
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
    try {
      const call = impatient.counts();
      await expect(call).rejects.toMatchObject({ code: "TIMEOUT", retryable: true });
    } finally {
      await server.postgres.resume();
    }
  });

  test("that crashes and comes back has all that was committed, and the pool works on", async () => {
    const lease = await leaderWithWork();
    const assigned = await store.assign(lease, REQUEST);
    await server.postgres.kill();
    await expect(store.counts()).rejects.toMatchObject({ code: "UNAVAILABLE", retryable: true });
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
