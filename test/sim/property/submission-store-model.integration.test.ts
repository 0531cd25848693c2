import * as fc from "fast-check";
import { onTestFinished, test } from "vitest";
import {
  emptyTables,
  startTestServer,
  submissionDatabase,
} from "../../../packages/etcd-mode/src/postgres-store/testing/database.ts";
import { budget, timeoutMs, sizesOf } from "./budget.ts";
import { submissionCommands } from "./submission-commands.ts";
import { runSubmissions } from "./submission-run.ts";

for (const { runs, tags } of sizesOf(20))
  test(`PostgreSQL answers and holds what the store in memory does, in ${runs} runs of random commands`, {
    tags,
    timeout: timeoutMs(),
  }, async () => {
    const server = await startTestServer();
    onTestFinished(() => server.stop());
    const { pool } = await server.world();
    const property = fc.property(submissionCommands, async (commands) => {
      await emptyTables(pool);
      await runSubmissions(commands, submissionDatabase(pool));
    });
    await fc.assert(property, budget("submission model, PostgreSQL", runs));
  });
