import { once } from "node:events";
import { MessageChannel } from "node:worker_threads";
import { Refusal, refuse } from "@quorate/api";
import { ChainError, StoreError } from "@quorate/ports";
import { Problems } from "@quorate/runtime";
import { memoryLogger, SimClock } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { Link } from "./link.ts";
import { mainMethods } from "./main-methods.ts";
import { mainLogger, MainProblems } from "./main-ports.ts";

/** A link to these methods. */
function linkTo(methods) {
  const { port1, port2 } = new MessageChannel();
  const link = new Link(port1);
  link.listen({});
  new Link(port2).listen({ ping: () => "pong", ...methods });
  onTestFinished(() => port1.close());
  return link;
}

const rejectionOf = (thrown) =>
  linkTo({ fail: () => Promise.reject(thrown) })
    .call("fail", null)
    .catch((error) => error);

test("an error keeps its class, fields and cause", async () => {
  const cause = new StoreError("TIMEOUT", "slow", { retryable: true, server: "postgres" });
  const error = await rejectionOf(
    new ChainError("STATE_PRUNED", "gone", { retryable: false, cause }),
  );
  expect(error).toBeInstanceOf(ChainError);
  expect(error).toMatchObject({ code: "STATE_PRUNED", message: "gone", retryable: false });
  expect(error.cause).toBeInstanceOf(StoreError);
  expect(error.cause).toMatchObject({ name: "StoreError", server: "postgres", retryable: true });
});

test("a refusal stays a refusal", async () => {
  const refusal = refuse("LEDGER_LACKS", { what: "such file" });
  const crossed = await rejectionOf(refusal);
  expect(crossed).toBeInstanceOf(Refusal);
  expect(crossed).toEqual(refusal);
});

test("an answer that can't be copied fails its call", async () => {
  await expect(linkTo({ odd: () => () => {} }).call("odd", null)).rejects.toThrow("cloned");
});

test("an abort ends the call in both threads", async () => {
  const aborted = Promise.withResolvers();
  const link = linkTo({ wait: (_, { signal }) => once(signal, "abort").then(aborted.resolve) });
  const stop = new AbortController();
  const call = link.call("wait", null, stop);
  stop.abort(new Error("enough"));
  await expect(call).rejects.toThrow("enough");
  await aborted.promise;
});

test("the thread's problems and log lines are the process's own", async () => {
  const clock = new SimClock();
  const logger = memoryLogger();
  const problems = new Problems({ clock, logger });
  const link = linkTo(mainMethods({ logger, problems }));
  const there = new MainProblems(link, clock);
  const how = { retryable: true, server: "postgres", diagnosis: "postgres-down" };
  there.noteTask("projecting history", new StoreError("UNAVAILABLE", "refused", how));
  mainLogger(link, false).child({ a: 1 }).info("hello", { revision: 7n });
  await link.call("ping", null);
  expect(problems.all).toMatchObject([{ name: "postgres", diagnosis: "postgres-down" }]);
  expect(logger.records.at(-1)).toMatchObject({
    message: "hello",
    fields: { a: 1, revision: "7" },
  });
  there.noteTask("projecting history", null);
  await link.call("ping", null);
  expect(problems.all).toEqual([]);
});
