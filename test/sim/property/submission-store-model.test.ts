import * as fc from "fast-check";
import { test } from "vitest";
import { budget, timeoutMs } from "./budget.ts";
import { submissionCommands } from "./submission-commands.ts";
import { runSubmissions } from "./submission-run.ts";

test("the submission store in memory keeps its state machines over random commands", {
  timeout: timeoutMs(),
}, async () => {
  const property = fc.property(submissionCommands, (commands) => runSubmissions(commands));
  await fc.assert(property, budget("submission model, memory", 300));
});
