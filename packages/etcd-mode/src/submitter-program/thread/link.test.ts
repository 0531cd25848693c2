import { once } from "node:events";
import { MessageChannel } from "node:worker_threads";
import { Refusal, refuse } from "@quorate/api";
import { ChainError, StoreError } from "@quorate/core/ports";
import { Problems } from "@quorate/core/runtime";
import { memoryLogger, SimClock } from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { Link } from "./link.ts";
import { mainMethods } from "./main-methods.ts";
import { MainProblems, mainChain, mainCharters, mainLogger } from "./main-ports.ts";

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

test("an abort that crosses its answer is ignored", async () => {
  const stop = new AbortController();
  const link = linkTo({ work: () => queueMicrotask(() => stop.abort()) });
  await link.call("work", null, stop).catch(() => {});
  expect(await link.call("ping", null)).toBe("pong");
});

test("advice stays advisory, and a task that never failed sends nothing", async () => {
  const problems = { advise: vi.fn(), noteTask: vi.fn() };
  const link = linkTo(mainMethods({ problems }));
  const there = new MainProblems(link, new SimClock());
  there.noteTask("projecting history", null);
  for (const advice of ["it is slow", null, null]) there.advise("keeping up", advice);
  await link.call("ping", null);
  expect(problems.advise.mock.calls).toMatchObject([
    ["keeping up", { message: "it is slow" }],
    ["keeping up", null],
  ]);
  expect(problems.noteTask).not.toHaveBeenCalled();
});

test.each([
  [false, { error: true, warn: true, info: false }],
  [true, { error: true, warn: true, info: true, debug: true }],
])("with debugging %s, the levels and their stacks are %j", async (isDebugging, expected) => {
  const logger = memoryLogger();
  const link = linkTo(mainMethods({ logger }));
  for (const level of ["error", "warn", "info", "debug"])
    mainLogger(link, isDebugging)[level]("it has failed", { error: new Error("a bug") });
  await link.call("ping", null);
  const hasStack = ({ level, fields }) => [level, JSON.stringify(fields).includes("link.test.ts")];
  expect(Object.fromEntries(logger.records.map(hasStack))).toEqual(expected);
});

test.each([
  ["finalizedHead", [{ kind: "finalized" }]],
  ["blockAt", [7n]],
  ["recordsOf", [["a", "b"], 7n]],
  ["receipt", ["0x01"]],
])("the chain's %s keeps its arguments and its quorum", async (name, given) => {
  const chain = { [name]: (...all) => [...all.slice(0, -1), all.at(-1).agreed] };
  const there = mainChain(linkTo(mainMethods({ chain })), {});
  expect(await there[name](...given, { agreed: true })).toEqual([...given, true]);
  expect(await there[name](...given)).toEqual([...given, false]);
});

test("the thread knows which charters were closed at its last read", async () => {
  const configOf = (...epochs) => ({ sets: new Map(epochs.map((epoch) => [epoch, {}])) });
  const charters = {
    readConfig: () => configOf(1),
    follow: () => configOf(1, 2, 3),
    closedAt: (epoch) => (epoch < 3 ? 100 * epoch : null),
  };
  const there = mainCharters(linkTo(mainMethods({ charters })));
  expect([await there.readConfig(), there.closedAt(2)]).toEqual([configOf(1), null]);
  expect(await there.follow()).toEqual(configOf(1, 2, 3));
  expect([1, 2, 3].map(there.closedAt)).toEqual([100, 200, null]);
});

test("anchors are read and sent by the main thread, if it has the ports for that", async () => {
  const anchoring = { anchors: { anchored: () => "newest" }, sendAnchor: (anchor) => [anchor] };
  const link = linkTo(mainMethods({ anchoring }));
  expect([await link.call("anchored"), await link.call("sendAnchor", 7)]).toEqual(["newest", [7]]);
  await expect(linkTo(mainMethods({})).call("sendAnchor", 7)).rejects.toThrow("anchor key");
});
