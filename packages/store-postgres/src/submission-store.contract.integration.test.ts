import { type PostgresServer, startPostgres } from "@quorate/devkit";
import { submissionStoreContract } from "@quorate/testkit";
import type { Pool } from "pg";
import { afterAll, beforeAll } from "vitest";

import { createSubmissionStore } from "./submission-store.ts";
import { type CutProxy, startCutProxy } from "./testing/cut-proxy.ts";
import {
  emptyTables,
  startTestServer,
  submissionDatabase,
  type TestServer,
} from "./testing/database.ts";

let server: TestServer<PostgresServer>;
let proxy: CutProxy;
let pool: Pool;
let otherPool: Pool;
let cutPool: Pool;
beforeAll(async () => {
  server = await startTestServer(startPostgres);
  proxy = await startCutProxy(server.url);
  const world = await server.world();
  pool = world.pool;
  otherPool = server.pool(world.schema);
  cutPool = server.pool(world.schema, { url: proxy.url });
});
afterAll(async () => {
  await server.stop();
  await proxy.close();
});

submissionStoreContract("PostgreSQL", async () => {
  await emptyTables(pool);
  return {
    ...submissionDatabase(pool),
    other: createSubmissionStore(otherPool),
    lossy: createSubmissionStore(cutPool),
    loseNextReply: () => proxy.cutNext("reply"),
    close: async () => undefined,
  };
});
