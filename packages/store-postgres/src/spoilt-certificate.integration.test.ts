import { type PostgresServer, startPostgres } from "@quorate/devkit";
import type { SenderLease, SubmissionStore } from "@quorate/ports";
import { submissionRows } from "@quorate/testkit";
import type { Pool } from "pg";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";

import { createSubmissionStore } from "./submission-store.ts";
import { startTestServer, type TestServer } from "./testing/database.ts";

const { certifiedBatch, itemOf, SENDER, submission } = submissionRows;
const [FIRST, SECOND] = [submission("first"), submission("second")];
/** As somebody could write it who has the submitter's password. */
const JUNK = `{"kind":"results","items":[["first","7"],["second"],7]}`;

let server: TestServer<PostgresServer>;
let pool: Pool;
let store: SubmissionStore;
let lease: SenderLease;
beforeAll(async () => {
  server = await startTestServer(startPostgres);
});
afterAll(() => server.stop());
beforeEach(async () => {
  ({ pool } = await server.world());
  store = createSubmissionStore(pool);
  lease = await store.becomeLeader(SENDER, 0n);
  await store.enqueue([FIRST, SECOND], SENDER);
  await pool.query(`INSERT INTO certificate (id, body) VALUES (sha256('${JUNK}'), '${JUNK}');
    UPDATE submission SET state = 'CERTIFIED', certificate = sha256('${JUNK}') WHERE tx_id = 'first'`);
});

test("a certificate that can't be read is set aside alone, and its result is queued again", async () => {
  const good = certifiedBatch([itemOf(SECOND)]);
  await store.certify(lease, good.certificate);
  const [spoilt, ...others] = await store.peekCertified(SENDER, 10);
  if (spoilt === undefined) throw new Error("two were found");
  expect(spoilt.certificate).toBeNull();
  expect(others).toEqual([good]);
  await store.uncertify(lease, spoilt.id);
  expect((await store.peekQueued(lease, 10)).map(({ txId }) => txId)).toEqual(["first"]);
  expect(await store.peekCertified(SENDER, 10)).toEqual([good]);
});

test("a nonce that was given to such a certificate can be followed to its end, and its result goes again", async () => {
  await pool.query(
    `INSERT INTO slot (chain_id, sender, nonce, state, certificate, gas_limit, epoch)
      VALUES (${SENDER.chainId}, decode(repeat('a1', 20), 'hex'), 0, 'SIGNED', sha256('${JUNK}'), 21000, 1);
    UPDATE submission SET state = 'ASSIGNED', sender = decode(repeat('a1', 20), 'hex'), nonce = 0
      WHERE tx_id = 'first'`,
  );
  const [slot] = await store.liveSlots(SENDER);
  expect(slot).toMatchObject({ certified: { certificate: null } });
  expect(slot?.items).toEqual([itemOf(FIRST)]);
  await store.markFinalized(lease, 0n, {
    state: "FINALIZED_FOREIGN",
    blockNumber: 9n,
    items: [{ txId: FIRST.txId, outcome: "again", txHash: null }],
    requeuesMax: null,
  });
  expect(await store.get(FIRST.txId)).toMatchObject({ state: "CERTIFIED", nonce: null });
});
