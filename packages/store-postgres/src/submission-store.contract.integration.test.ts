import { submissionStoreContract } from "@quorate/testkit";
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
