// A text is either a plain id or a question's name at one node, whichever request comes first.

import { txIdOf, valueOf } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { ALL, openQuestionWorld } from "./question-world.ts";
import { RULES } from "./world.ts";

const used = (use: object) => [{ kind: "NAME_USED", use }];
const ASKED = [{ kind: "ASKED" }];

test("a plain vote on a question's name is refused, also after its result and a restart", async () => {
  const { ask, cast, pass, reach, restart, hasVoted } = await openQuestionWorld();
  await ask("pay", 42);
  expect(await cast("pay", 41, [0])).toEqual(["ID_OF_QUESTION"]);
  await reach("pay", "answered");
  await restart(0);
  await pass(3_000);
  expect(await cast("pay", 41, [0])).toEqual(["ID_OF_QUESTION"]);
  expect(hasVoted(0, "pay")).toBe(false);
});

test("a question is refused if the node has voted on its name, or that id has a record", async () => {
  const { ask, at, cast, until, restart, seats } = await openQuestionWorld();
  await cast("lone", 42, [0]);
  await cast("pay", 42, [1, 2, 3]);
  await until("it is listed", () => seats[0].node.outcomeFeed.read(null, 9).entries.length > 0);
  await restart(0);
  await until("the feed is open", () => seats[0].node.outcomeFeed.hasNewestResults);
  expect(await ask("lone", 42, [0])).toEqual(used({ as: "votedId" }));
  expect(await ask("pay", 41, [0])).toEqual(used({ as: "recordedId" }));
  expect([at(0).get("lone"), at(0).get("pay")]).toEqual([null, null]);
});

test("a record takes its name although the node never learns the id", async () => {
  const { ask, pass, chain } = await openQuestionWorld();
  chain.plant(txIdOf("retired"), valueOf(7));
  await pass(30_000);
  expect(await ask("retired", 7, [0])).toEqual(used({ as: "recordedId" }));
});

test("of a vote and a question that arrive at once, only the first is taken", async () => {
  const { ask, pass, seats, disks, hasVoted } = await openQuestionWorld();
  // Such a journal makes the node read the id before it queues the vote.
  disks[0].journal.noteGaps();
  const vote = (id: string) => seats[0].node.cast(txIdOf(id), valueOf(7));
  const answers = Promise.all([vote("a"), ask("a", 7, [0]), ask("b", 7, [0]), vote("b")]);
  await pass(2_000);
  expect(await answers).toMatchObject([
    { kind: "RECORDED" },
    used({ as: "votedId" }),
    ASKED,
    { kind: "ID_OF_QUESTION" },
  ]);
  expect([hasVoted(0, "a:1"), hasVoted(0, "b")]).toEqual([false, false]);
});

test("a parked vote takes its name", async () => {
  const { ask, seats } = await openQuestionWorld();
  expect(seats[0].node.parking.park(txIdOf("parked"), valueOf(7), true)).not.toBeNull();
  expect(await ask("parked", 7, [0])).toEqual(used({ as: "votedId" }));
});

test("other trustees' votes on a name refuse no question, even if they abort that id", async () => {
  const { ask, cast, pass, reach } = await openQuestionWorld();
  await cast("lone", 8, [3]);
  await cast("aborted", 8, [2, 3]);
  await cast("later:5", 8, [2, 3]);
  await pass(2 * RULES.deadlineMs);
  expect(await ask(["lone", "aborted", "later"], 7, [0])).toMatchObject(ASKED.concat(ASKED, ASKED));
  await ask("lone", 7, [1, 2]);
  await reach("lone", "answered", [0, 1, 2]);
});

test("the id of a question's attempt is no name, also within one batch", async () => {
  const { ask } = await openQuestionWorld();
  const attempt = used({ as: "attempt", name: "payout" });
  const answers = await ask(["payout", "payout:1", "payout:65"], 7, [0]);
  expect(answers).toMatchObject([ASKED, attempt, ASKED].flat());
  expect(await ask("payout:64", 7, [0])).toEqual(attempt);
});

test("a question and a vote that an older release has stored under one name both go on", async () => {
  const { ask, cast, reach, disks, seats } = await openQuestionWorld();
  await ask("both", 7, [0]);
  const { epoch } = seats[0].node.set;
  await disks[0].journal.append([{ txId: txIdOf("both"), value: valueOf(8), epoch }]);
  expect(await cast("both", 8, [0])).toEqual(["RECORDED"]);
  await ask("both", 7);
  await reach("both", "answered", ALL);
});

test("a record of a later attempt refuses the name, unless an abort precedes it", async () => {
  const { ask, at, cast, pass, until } = await openQuestionWorld();
  await cast("retried:1", 5, [1, 2]);
  await pass(2 * RULES.deadlineMs);
  for (const id of ["T12:30", "retried:2"]) await cast(id, 5, [1, 2, 3]);
  await until("both are recorded", () => at(0).hasRecord("T12") && at(0).hasRecord("retried"));
  expect(await ask("T12", 6, [0])).toEqual(used({ as: "prefix", txId: "T12:30" }));
  expect(await ask("retried", 5, [0])).toMatchObject([{ question: { state: "answered" } }]);
});

test("an own vote on a later attempt refuses the name, unless an abort precedes it", async () => {
  const { ask, cast, pass, restart, seats } = await openQuestionWorld();
  await cast("retried:1", 5, [0, 1]);
  await pass(2 * RULES.deadlineMs);
  for (const id of ["T12:30", "retried:2", "moved:1", "wide:65"]) await cast(id, 5, [0]);
  expect(seats[0].node.parking.park(txIdOf("parked:64"), valueOf(7), true)).not.toBeNull();
  expect(await ask("parked", 7, [0])).toEqual(used({ as: "prefix", txId: "parked:64" }));
  await restart(0);
  await pass(3_000);
  expect(await ask("T12", 6, [0])).toEqual(used({ as: "prefix", txId: "T12:30" }));
  const free = ["retried", "moved", "wide", "T1"];
  expect(await ask(free, 5, [0])).toMatchObject(free.flatMap(() => ASKED));
});

test("a vote on a later attempt that arrives while the tally is read is not overlooked", async () => {
  const { ask, at, cast, pass, seats } = await openQuestionWorld();
  await cast("a:3", 5, [1, 2]);
  await pass(2 * RULES.deadlineMs);
  await cast("a:4", 5, [0]);
  const answer = ask("a", 5, [0]);
  seats[0].node.parking.park(txIdOf("a:2"), valueOf(7), true);
  expect(await answer).toMatchObject([{ kind: "NAME_UNCHECKED", txId: "a:2" }]);
  expect(at(0).get("a")).toBeNull();
});

test("a name with a later record waits until the tally can be read", async () => {
  const { ask, at, cast, pass, until, seats } = await openQuestionWorld();
  await cast("retried:1", 5, [1, 2]);
  await pass(2 * RULES.deadlineMs);
  for (const id of ["plain:2", "retried:2"]) await cast(id, 5, [1, 2, 3]);
  await until("both are recorded", () => at(0).hasRecord("plain") && at(0).hasRecord("retried"));
  const outage = vi.spyOn(seats[0].node.store, "read").mockRejectedValue(new Error("away"));
  expect(await ask(["plain", "other"], 5, [0])).toMatchObject([
    { kind: "NAME_UNCHECKED", txId: "plain:2", cause: "unreadable" },
    ...ASKED,
  ]);
  outage.mockRestore();
  expect(await ask("plain", 5, [0])).toEqual(used({ as: "prefix", txId: "plain:2" }));
  expect(await ask("retried", 5, [0])).toMatchObject(ASKED);
});

test("a record that the tally lacks is a retry only if the backend gives its value", async () => {
  const { ask, at, disks } = await openQuestionWorld();
  disks[0].questions.write({ records: [{ name: "ahead", attempt: 3, value: valueOf(5) }] });
  const unchecked = [{ kind: "NAME_UNCHECKED", txId: "ahead:3", attempt: 3, cause: "unknown" }];
  expect(await ask("ahead", 6, [0])).toEqual(unchecked);
  expect(at(0).get("ahead")).toBeNull();
  expect(await ask("ahead", 5, [0])).toMatchObject([{ question: { state: "answered" } }]);
});
