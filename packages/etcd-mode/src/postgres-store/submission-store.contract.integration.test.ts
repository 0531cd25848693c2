import { submissionRows, submissionStoreContract } from "@quorate/testkit";
import { expect, test } from "vitest";
import { createSubmissionStore } from "./submission-store.ts";
import { emptyTables, submissionDatabase, usePostgres } from "./testing/database.ts";

const server = await usePostgres();
const { schema, pool } = await server.world();
const [otherPool, cutPool] = [server.pool(schema), server.pool(schema, { url: server.proxy.url })];

submissionStoreContract("PostgreSQL", async () => {
  await emptyTables(pool);
  return {
    ...submissionDatabase(pool),
    other: createSubmissionStore(otherPool),
    lossy: createSubmissionStore(cutPool),
    loseNextReply: () => server.proxy.cutNext("reply"),
    close: async () => undefined,
  };
});

test("a live slot is read again only after a write to it, from whichever process", async () => {
  const { SENDER, GAS_LIMIT, certifiedBatch, sign, submissionSteps } = submissionRows;
  await emptyTables(pool);
  const [store, other] = [pool, otherPool].map((one) => createSubmissionStore(one));
  const lease = await other.becomeLeader(SENDER, 0n);
  const batch = certifiedBatch(await submissionSteps(other).certify(lease, "a")).id;
  await other.assign(lease, { batch, windowMax: 8, gasLimit: GAS_LIMIT, sign });
  const read = async () => (await store.liveSlots(SENDER))[0];
  const first = await read();
  expect(await read()).toBe(first);

  await other.noteSent(first.attempts[0].hash, "accepted");
  expect((await read()).attempts[0].sentCount).toBe(1);
  await pool.query(
    "BEGIN; SET LOCAL quorate.pruning = on; UPDATE certificate SET body = NULL; COMMIT",
  );
  expect((await read()).certified.certificate).toBeNull();
});
