// What a node does for its backend's questions. `test/sim/questions` checks the cluster's laws under
// faults, in both ordering modes.

import { LIMITS } from "@quorate/core";
import { memoryQuestionStore, txIdOf, valueOf } from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { ALL, openQuestionWorld } from "./question-world.ts";
import { CLUSTER, RULES } from "./world.ts";

const names = (count: number) => Array.from({ length: count }, (_, i) => `q-${i}`);

test("a late backend's value leads to the result on the first attempt, through restarts", async () => {
  const { ask, at, pass, reach, restart, hasVoted } = await openQuestionWorld();
  await ask("report", 7, [0, 1]);
  await pass(5 * RULES.deadlineMs);
  expect(at(0).get("report")).toMatchObject({ state: "waiting", attempt: 1 });
  const trustees = CLUSTER.nodes.slice(2).map(({ nodeId }) => nodeId);
  expect(at(0).get("report").wait).toMatchObject({ kind: "values", trustees });
  expect(hasVoted(0, "report:1")).toBe(false);
  for (const index of ALL) await restart(index);
  await ask("report", 7, [2]);
  await reach("report", "answered", [0, 1, 2]);
  await pass(2_000);

  expect([at(3).get("report"), at(3).hasRecord("report")]).toEqual([null, true]);
  const [{ question }] = await ask("report", 8, [3]);
  expect(question).toMatchObject({ state: "overruled", result: { attempt: 1, value: 7n } });
  expect(at(3).alarmsSince(0, 9)).toMatchObject([{ name: "report" }]);
});

test("a split gets no vote until the backends have corrected it", async () => {
  const { ask, at, pass, reach, hasVoted } = await openQuestionWorld();
  await Promise.all([ask("split", 7, [0, 1]), ask("split", 8, [2, 3])]);
  await reach("split", "disputed");
  await ask("split", 7, [0, 1]);
  await at(0).confirm(["split"]);
  await pass(2 * RULES.deadlineMs);
  expect(at(0).get("split")).toMatchObject({ attempt: 1, wait: { kind: "agreement" } });
  expect(ALL.some((index) => hasVoted(index, "split:1"))).toBe(false);
  await ask("split", 7, [2, 3], 8);
  await reach("split", "answered");
});

test("the answer to a confirmation names the trustees that have yet to confirm", async () => {
  const { ask, at, pass } = await openQuestionWorld();
  await ask("job", 8, [3]);
  await ask("job", 7, [0, 1, 2]);
  await pass(2_000);
  const [{ question }] = await at(0).confirm(["job"]);
  const trustees = CLUSTER.nodes.slice(1, 3).map(({ nodeId }) => nodeId);
  expect(question.wait).toMatchObject({ kind: "readiness", trustees });
});

test.each(["lost", "older"])(
  "a file that is %s undoes no correction that has a vote",
  async (kind) => {
    const { ask, at, pass, until, reach, disks, stop, start, seats, hasVoted, chain } =
      await openQuestionWorld();
    await ask("job", 8, [0]);
    const backup = kind === "lost" ? memoryQuestionStore() : disks[0].questions.restarted();
    // The result stays off the chain until the node has its file back.
    const send = vi.spyOn(chain, "send").mockRejectedValue(new Error("the pool is full"));
    await ask("job", 7, [0], 8);
    await ask("job", 7, [1, 2]);
    await until("it has voted", () => hasVoted(0, "job:1"));
    await stop(0);
    disks[0].questions = backup;
    await start(0);
    await pass(1_000);
    // The backend repeats its first request.
    expect(await ask("job", 8, [0])).toEqual([{ kind: "VALUE_GIVEN", value: 7n }]);
    expect(at(0).hasRecord("job")).toBe(false);
    send.mockRestore();
    await ask("job", 7, [0]);
    await reach("job", "answered", [0, 1, 2]);
    expect(seats[1].node.view.bans.size).toBe(0);
  },
);

test("a result that the feed would list without its id answers its question", async () => {
  const { ask, at, reach, chain, seats } = await openQuestionWorld();
  await Promise.all([ask(["open", "stopped"], 7, [0, 1]), ask(["open", "stopped"], 8, [2, 3])]);
  for (const name of ["open", "stopped"]) await reach(name, "disputed");
  await at(0).withdraw(["stopped"]);
  // No tally and no ledger knows these ids.
  for (const id of ["open:2", "stopped:64"]) chain.plant(txIdOf(id), valueOf(7));
  for (const name of ["open", "stopped"]) await reach(name, "answered", [0, 1]);
  const listed = seats[0].node.outcomeFeed.read(null, 9).entries.map(({ txId }) => txId);
  expect(listed).toEqual(expect.arrayContaining(["open:2", "stopped:64"]));
});

test("a tally that can't be read for one question delays no other's timer", async () => {
  const { ask, pass, reach, seats } = await openQuestionWorld({ expireAfterMs: 10_000 });
  await ask("broken", 7, [0]);
  await pass(3_000);
  const { view, store } = seats[0].node;
  const [snapshot, read] = [view.snapshot.bind(view), store.read.bind(store)];
  vi.spyOn(view, "snapshot").mockImplementation((id) => (id === "broken:1" ? null : snapshot(id)));
  vi.spyOn(store, "read").mockImplementation((id, options) =>
    id === "broken:1" ? Promise.reject(new Error("unreadable")) : read(id, options),
  );
  await ask("later", 7, [0]);
  await reach("later", "expired", [0]);
});

test("plain votes on a question's attempts are refused, and earlier ones are adopted", async () => {
  const { ask, cast, reach } = await openQuestionWorld();
  await cast("job:1", 7, [0]);
  expect(await ask("job", 8, [0])).toEqual([{ kind: "VALUE_GIVEN", value: 7n }]);
  await ask("job", 7, [0, 1]);
  for (const id of ["job:1", "job:64"]) expect(await cast(id, 7, [0])).toEqual(["ID_OF_QUESTION"]);
  for (const id of ["job:65", "deposit:1"]) expect(await cast(id, 7, [0])).toEqual(["RECORDED"]);
  await cast("job:1", 7, [2]);
  await reach("job", "answered", [0, 1]);
});

test("a record of a later attempt prevents the vote, also after the loss of every index", async () => {
  const { ask, at, cast, until, reach, hasVoted, disks, stop, start, chain } =
    await openQuestionWorld();
  await cast("job:9", 7, [1, 2, 3]);
  await until("it is recorded", () => at(0).hasRecord("job"));
  await stop(0);
  disks[0].questions = memoryQuestionStore();
  // No logs are served, so a new feed learns nothing, and only the contract's state has the record.
  const recordsOf = vi.spyOn(chain, "recordsOf");
  vi.spyOn(chain, "recordedEvents").mockRejectedValue(new Error("no logs"));
  disks[0].feedName = "new-feed";
  await start(0);
  await ask("job", 7, [0]);
  await reach("job", "answered", [0]);
  expect([at(0).get("job").attempt, hasVoted(0, "job:1")]).toEqual([9, false]);
  expect(recordsOf.mock.calls.some(([txIds]) => txIds.includes("job:64"))).toBe(true);
});

test("a second record raises an alarm, and changes no result", async () => {
  const { ask, at, cast, until, reach, seats } = await openQuestionWorld();
  await cast("job:1", 7, [1, 2, 3]);
  await ask("job", 7, [0]);
  await reach("job", "answered", [0]);
  await cast("job:2", 8, [1, 2, 3]);
  await until("the alarm", () => at(0).alarmsSince(0, 9).length > 0);
  expect(at(0).get("job")).toMatchObject({
    state: "answered",
    result: { attempt: 1, value: 7n },
    secondRecord: { attempt: 2, value: 8n },
  });
  expect(seats[0].logger.records.map(({ message }) => message).join()).toContain(
    "two attempts of a question have a record",
  );
});

test("stray questions open no id, and delay neither a plain vote nor a shared question", async () => {
  const { ask, cast, pass, reach, hasVoted, restart } = await openQuestionWorld({ openMax: 3_000 });
  const asked = names(LIMITS.authorLoneTransactionsMax + 20);
  expect((await ask(asked, 7, [0])).at(-1).kind).toBe("ASKED");
  await restart(0);
  await pass(3_000);
  expect(asked.filter((name) => hasVoted(0, `${name}:1`))).toEqual([]);
  expect(await cast("plain", 7, [0])).toEqual(["RECORDED"]);
  await ask(asked.at(-1), 7, [1, 2]);
  await reach(asked.at(-1), "answered", [0, 1, 2]);
});

test("a vote that the tally has removed is cast again once t trustees are ready", async () => {
  const { loneTransactionMs } = LIMITS;
  Object.assign(LIMITS, { loneTransactionMs: 3_000 });
  onTestFinished(() => void Object.assign(LIMITS, { loneTransactionMs }));
  const { ask, cast, pass, reach, seats } = await openQuestionWorld();
  await cast("job:1", 7, [0]);
  await ask("job", 7, [0]);
  await pass(10_000);
  expect(seats[1].node.view.status("job:1")).toBeNull();
  await ask("job", 7, [1, 2]);
  await reach("job", "answered", [0, 1, 2]);
});

test("a banned trustee keeps its questions, signs no vote, and learns the results", async () => {
  const { ask, cast, until, reach, hasVoted, seats } = await openQuestionWorld();
  await cast("other", 8, [0]);
  await cast("other", 7, [1, 2, 3]);
  await until("the ban", () => seats[0].node.view.bans.size === 1);
  await ask("job", 7);
  await reach("job", "answered");
  expect(hasVoted(0, "job:1")).toBe(false);
});

test("a withdrawn or expired question gets no further vote, but its result, and resumes", async () => {
  const { ask, at, pass, reach, hasVoted } = await openQuestionWorld({ expireAfterMs: 40_000 });
  await ask(["withdrawn", "expired"], 7, [0, 1]);
  await pass(1_000);
  expect(await at(0).withdraw(["withdrawn", "unknown"])).toMatchObject([
    { state: "withdrawn" },
    null,
  ]);
  await pass(2 * RULES.deadlineMs);
  await ask("withdrawn", 7, [2, 3]);
  await reach("withdrawn", "answered");
  expect(hasVoted(0, "withdrawn:1")).toBe(false);

  await reach("expired", "expired", [0, 1]);
  await ask("expired", 7, [2]);
  await pass(2_000);
  expect(hasVoted(0, "expired:1")).toBe(false);
  await ask("expired", 7, [0, 1]);
  await reach("expired", "answered", [0, 1, 2]);
});

test("a full store and a full disk refuse a question, and nothing is signed", async () => {
  const { ask, at, pass, hasVoted, disks } = await openQuestionWorld({ openMax: 2 });
  const kinds = async (asked: string[]) => (await ask(asked, 7, [0])).map(({ kind }) => kind);
  expect(await kinds(["a", "a", "b", "c"])).toEqual(["ASKED", "ASKED", "ASKED", "QUESTIONS_FULL"]);
  await at(0).withdraw(["a"]);
  disks[0].questions.isFull = true;
  await expect(kinds(["c"])).rejects.toThrow("the disk is full");
  await pass(1_000);
  expect([at(0).get("c"), hasVoted(0, "c:1")]).toEqual([null, false]);
  disks[0].questions.isFull = false;
  expect(await kinds(["c", "a"])).toEqual(["ASKED", "QUESTIONS_FULL"]);
});

test("an answer survives a power cut, and a waiting request hears of the result", async () => {
  const { ask, at, disks, until } = await openQuestionWorld();
  await ask("job", 7, [0]);
  expect(disks[0].questions.restarted().get("job")).toMatchObject({ value: 7n });
  const states = [];
  const { signal } = new AbortController();
  void at(0)
    .nextChange("job", { signal })
    .then(() => states.push(at(0).get("job").state));
  await ask("job", 7);
  await until("the request hears", () => states.length > 0);
  expect(states).toEqual(["answered"]);
});

test("a batch costs a few transactions and no read of the tally, and nothing once it is answered", async () => {
  const { ask, at, until, pass, disks, seats, chain } = await openQuestionWorld();
  const writes = vi.spyOn(disks[0].questions, "write");
  const reads = vi.spyOn(seats[0].node.store, "read");
  const recordsOf = vi.spyOn(chain, "recordsOf");
  await ask(names(300), 7);
  expect(writes).toHaveBeenCalledTimes(1);
  await until("all are answered", () => at(0).counts().answered === 300);
  expect(writes.mock.calls.length).toBeLessThan(8);
  expect(reads.mock.calls).toEqual([]);
  expect(recordsOf.mock.calls.flatMap(([txIds]) => txIds)).not.toContain("q-0:2");

  const gets = vi.spyOn(disks[0].questions, "get");
  await pass(2 * RULES.deadlineMs);
  expect([gets.mock.calls, [...at(0).openQuestions()]]).toEqual([[], []]);
});
