// The HTTP routes, status, problems and metrics of questions, on whole nodes.

import { NODE_API } from "@quorate/api";
import { emptySnapshot } from "@quorate/core";
import { questionMetrics, summarizeQuestions } from "@quorate/engine";
import { createApiToken, createOpsServer } from "@quorate/platform/http";
import { createMetrics } from "@quorate/platform/telemetry";
import { assertDocumented, memoryLogger } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { addOutcomeRoute } from "../../../packages/node/src/http/outcome-route.ts";
import { problemsOfQuestions } from "../../../packages/node/src/http/questions/question-problems.ts";
import { addRoutes } from "../../../packages/node/src/http/routes.ts";
import { openQuestionWorld } from "./question-world.ts";
import { CLUSTER, RULES } from "./world.ts";

const [SELF, SECOND, THIRD, FOURTH] = CLUSTER.nodes.map(({ nodeId }) => nodeId);
const OVERDUE_MS = 5_000;
const refused = (status: number, code: string) => ({ status, error: { code } });

/** A cluster, with the first node's API. Each answer is checked against the contract. */
async function begin(options = {}) {
  const world = await openQuestionWorld(options);
  const { clock } = world;
  const { node } = world.seats[0];
  const tokens = { vote: createApiToken("a", "vote"), read: createApiToken("b", "read") };
  const metrics = createMetrics();
  const { app } = createOpsServer({
    host: "127.0.0.1",
    port: 0,
    version: "0",
    metrics,
    logger: memoryLogger(),
    checks: () => [],
    tokens: () => [tokens.vote.entry, tokens.read.entry],
  });
  const time = { aheadMs: 0 };
  const questionSummary = () =>
    summarizeQuestions(node.questions, {
      nowMs: clock.nowMs() + time.aheadMs,
      overdueAfterMs: OVERDUE_MS,
    });
  questionMetrics(metrics, questionSummary);
  const self = { ...CLUSTER.nodes[0], clusterId: CLUSTER.set.clusterId, version: "0" };
  addRoutes(app, { ...self, node, store: node.store, clock, questionSummary });
  const parts = { feed: () => node.outcomeFeed, questions: () => node.questions };
  addOutcomeRoute(app, { cluster: "0x", nodeId: SELF, ...parts });

  async function call(method: string, path: string, payload?: unknown, role = "vote") {
    const url = `/v1/${path}`;
    const headers = { authorization: `Bearer ${tokens[role].token}` };
    const response = await app.inject({ method, url, headers, payload });
    if (response.statusCode !== 403 && response.json().error?.code !== "BODY_INVALID")
      assertDocumented(NODE_API, method, url, response);
    return { status: response.statusCode, ...response.json() };
  }
  return {
    ...world,
    time,
    call,
    get: (path: string) => call("GET", path, undefined, "read"),
    put: (name: string, body: unknown) => call("PUT", `questions/${name}`, body),
    gauges: async () => (await metrics.text()).match(/^questions(?!_oldest).*$/gm).join(", "),
  };
}

test("a question is asked, awaited and answered, and the feed names only it", async () => {
  const { put, get, call, ask, cast, reach, until, at } = await begin();
  const waiting = { status: 200, state: "waiting", value: "42", attempt: 1, result: null };
  expect(await put("a%3Ab", { value: "0x2a" })).toMatchObject({ ...waiting, name: "a:b" });
  expect(await put("a:b", { value: "42" })).toMatchObject(waiting);
  expect(await put("a:b", { value: "43" })).toMatchObject(refused(409, "ALREADY_VOTED"));
  const plain = await call("POST", "votes", { txId: "a:b:2", value: "42" });
  expect(plain).toMatchObject(refused(409, "ID_OF_QUESTION"));
  expect(await get("questions/a:b?waitMs=1")).toMatchObject(waiting);
  expect(await get("questions/a:b?waitMs=60000&while=disputed")).toMatchObject(waiting);
  expect(await get("questions/a?waitMs=60000")).toMatchObject(refused(404, "QUESTION_UNKNOWN"));

  const waits = vi.spyOn(at(0), "nextChange");
  const awaited = get("questions/a:b?waitMs=60000");
  await vi.waitUntil(() => waits.mock.calls.length > 0);
  await ask("a:b", 42, [1, 2, 3]);
  await reach("a:b", "answered");
  const result = { attempt: 1, value: "42" };
  expect(await awaited).toMatchObject({ state: "answered", result, awaited: [], expiresAt: null });

  await cast("deposit:1", 7);
  await until("the plain id is recorded", () => at(0).hasRecord("deposit"));
  expect((await get("outcomes")).outcomes).toMatchObject([
    { txId: "a:b:1", question: "a:b", attempt: 1 },
    { txId: "deposit:1", question: null, attempt: null },
  ]);
});

test("a name has one meaning, alone and in a batch", async () => {
  const { put, call, cast } = await begin();
  await cast("plain", 7, [0]);
  await put("asked", { value: "7" });
  const vote = { txId: "asked", value: "8" };
  const ofQuestion = {
    code: "ID_OF_QUESTION",
    message: expect.stringMatching(/^asked is the name/),
  };
  expect(await call("POST", "votes", vote)).toMatchObject({ status: 409, error: ofQuestion });
  const votes = await call("POST", "votes/batch", { votes: [vote] });
  expect(votes.results).toMatchObject([{ httpStatus: 409, error: ofQuestion }]);
  for (const name of ["plain", "asked:2"]) {
    const { status, error } = await put(name, { value: "8" });
    expect({ status, error }).toMatchObject(refused(409, "NAME_USED"));
    const { results } = await call("POST", "questions", { questions: [{ name, value: "8" }] });
    expect(results).toEqual([{ httpStatus: 409, name, error }]);
  }
});

test("a name that can't be checked gets a retryable refusal, which names the way forward", async () => {
  const { put, disks } = await begin();
  disks[0].questions.write({ records: [{ name: "ahead", attempt: 3, value: 5n }] });
  const error = { code: "NAME_UNCHECKED", message: expect.stringContaining("equals the record") };
  expect(await put("ahead", { value: "6" })).toMatchObject({ status: 503, error });
});

test("a bad question gets the same error alone and in a batch, and spoils no other", async () => {
  const { put, get, call, disks } = await begin({ openMax: 2 });
  const bad = [
    ["n".repeat(126), { value: "1" }, 400, "NAME_INVALID"],
    ["-a", { value: "1" }, 400, "NAME_INVALID"],
    ["a", { value: 1 }, 400, "VALUE_INVALID"],
    ["a", { value: "1".repeat(79) }, 400, "VALUE_INVALID"],
    ["a", { value: "1", uri: "x" }, 400, "BODY_INVALID"],
    ...[2, "", "-1", null].map((replaces) => ["a", { value: "1", replaces }, 400, "VALUE_INVALID"]),
    ["a", { value: "1", attempt: 2 }, 409, "ATTEMPT_INVALID"],
  ];
  for (const [name, body, status, code] of bad)
    expect(await put(name, body), name).toMatchObject(refused(status, code));
  const good = ["n".repeat(125), "b", "c"].map((name) => ({ name, value: "1" }));
  const questions = [null, ...bad.map(([name, body]) => ({ name, ...body })), ...good];
  expect((await call("POST", "questions", { questions })).results).toMatchObject([
    { name: null, httpStatus: 400 },
    ...bad.map(([, , httpStatus, code]) => ({ httpStatus, error: { code } })),
    { name: good[0].name, httpStatus: 200, state: "waiting" },
    { name: "b", httpStatus: 200, state: "waiting" },
    { name: "c", httpStatus: 503, error: { code: "QUESTIONS_FULL" } },
  ]);

  for (const [method, path] of [
    ["PUT", "questions/d"],
    ["POST", "questions"],
    ["DELETE", "questions/b"],
    ["POST", "questions/b/confirm"],
    ["POST", "confirmations"],
    ["POST", "withdrawals"],
  ])
    expect(await call(method, path, {}, "read")).toMatchObject(refused(403, "ROLE_MISSING"));
  expect(await call("DELETE", "questions/b")).toMatchObject({ state: "withdrawn" });
  expect(await call("DELETE", "questions/d")).toMatchObject(refused(404, "QUESTION_UNKNOWN"));

  disks[0].questions.isFull = true;
  const error = { code: "QUESTIONS_UNAVAILABLE", message: expect.stringContaining("disk is full") };
  expect(await put("d", { value: "1" })).toMatchObject({ status: 503, error });
  disks[0].questions.isFull = false;

  const first = await get("questions?limit=1");
  expect(first).toMatchObject({ questions: [{ name: "b" }], next: "b" });
  const rest = { questions: [{ name: good[0].name }], next: null };
  expect(await get("questions?limit=1&after=b")).toMatchObject(rest);
  expect(await get("questions?state=waiting,disputed")).toMatchObject(rest);
  expect(await get("questions?after=-")).toMatchObject({ error: { code: "QUERY_INVALID" } });
});

test("disputed, overruled and overdue questions show in status, problems and metrics", async () => {
  const { put, get, ask, reach, until, at, pass, gauges, time } = await begin();
  const alerts = async () =>
    problemsOfQuestions(await get("status")).map(
      ({ alert, cause, subject }) => `${alert} ${cause.split(": ")[1] ?? subject}`,
    );
  expect(await alerts()).toEqual([]);
  expect(await gauges()).toMatch(/^(questions\S* 0(, |$)){7}$/);

  await Promise.all([ask("split", 7, [0, 1]), ask("split", 8, [2, 3]), ask("late", 7, [1, 2, 3])]);
  await reach("split", "disputed");
  await until("the result is known", () => at(0).hasRecord("late"));
  const result = { attempt: 1, value: "7" };
  expect(await put("late", { value: "8" })).toMatchObject({ state: "overruled", result });
  await ask(["q1", "q2", "q3", "q4", "q5", "q6", "q7"], 7, [0]);
  const ended = ["QuestionOverruled late", "QuestionDisputed split"];
  expect(await alerts()).toEqual(ended);
  await pass(OVERDUE_MS + 500);
  const overdue = "QuestionWaiting q1, q2, q3, q4, q5 and 2 more";
  expect(await alerts()).toEqual([...ended, overdue]);
  expect(await gauges()).toBe(
    'questions{state="waiting"} 7, questions{state="disputed"} 1, questions{state="overruled"} 1, questions{state="expired"} 0, questions{state="exhausted"} 0, questions_overdue 7, questions_recorded_twice 0',
  );

  const disputed = { state: "disputed", dispute: "dissent", attempt: 1 };
  expect(await put("split", { value: "7" })).toMatchObject(disputed);
  await put("split", { value: "8", replaces: "7" });
  await at(1).withdraw(["split"]);
  await reach("split", "answered", [0, 2, 3]);
  // Before its withdrawal, the second trustee's value differed from three equal ones.
  expect(await alerts()).toEqual([ended[0], overdue, expect.stringContaining("TrusteeDisagrees")]);
  time.aheadMs = 86_400_000;
  expect((await alerts()).join()).not.toContain("QuestionOverruled");
});

test("a second value needs the first, and a repeated old request undoes no correction", async () => {
  const { put, get } = await begin();
  await put("q", { value: "41" });
  const second = await put("q", { value: "42" });
  expect(second).toMatchObject({ status: 409, error: { code: "ALREADY_VOTED", given: "41" } });
  expect(second.error.message).toContain('"quorate ask q 42 --replace"');
  expect(await put("q", { value: "42", replaces: "40" })).toEqual(second);
  expect((await put("q", { value: "42", attempt: 2 })).error.message).toMatch(
    /quorate ask q VALUE --replace.*quorate questions confirm q/,
  );
  const correction = { value: "42", replaces: "0x29" };
  for (const _ of [1, 2]) expect(await put("q", correction)).toMatchObject({ value: "42" });
  expect(await put("q", { value: "41" })).toMatchObject({ status: 409, error: { given: "42" } });
  expect((await get("questions/q")).trustees[0]).toMatchObject({ nodeId: SELF, corrected: true });
});

test("a correction or a withdrawal after this trustee's vote says that the vote stands", async () => {
  const { put, call, cast } = await begin();
  await cast("q:1", 41, [0]);
  expect(await put("q", { value: "42" })).toMatchObject({ status: 409, error: { given: "41" } });
  expect(await put("q", { value: "42", replaces: "41" })).toMatchObject({ standingVote: "41" });
  await cast("w:1", 41, [0]);
  expect(await put("w", { value: "41" })).not.toHaveProperty("standingVote");
  expect(await call("DELETE", "questions/w")).toMatchObject({ standingVote: "41" });
});

test("a held question names its dissenter, and three confirmations overrule it", async () => {
  const { get, call, ask, at, pass, reach } = await begin();
  await ask(["held", "also"], 43, [3]);
  await pass(500);
  await ask(["held", "also"], 42, [0, 1, 2]);
  await ask("calm", 42, [0]);
  await pass(2 * RULES.deadlineMs);
  expect(await get("questions/held")).toMatchObject({
    nodeId: SELF,
    state: "disputed",
    waitsFor: { kind: "hold", trustees: [FOURTH], until: null },
    awaited: [FOURTH],
    trustees: [
      { nodeId: SELF, stance: "equal", value: "42" },
      { nodeId: SECOND, stance: "equal", value: "42", heldBy: [FOURTH] },
      { nodeId: THIRD, stance: "equal", value: "42", heldBy: [FOURTH] },
      { nodeId: FOURTH, stance: "differs", value: "43", holds: true },
    ],
  });
  expect(await call("POST", "questions/calm/confirm")).toMatchObject(refused(409, "NOT_DISPUTED"));
  expect(await call("POST", "questions/held/confirm")).toMatchObject({
    waitsFor: { kind: expect.not.stringMatching("hold") },
  });
  const names = ["also", "calm", "unknown", "-"];
  expect((await call("POST", "confirmations", { names })).results).toMatchObject([
    { httpStatus: 200, name: "also", trustees: [{ confirmed: true }, {}, {}, {}] },
    { httpStatus: 409, name: "calm", error: { code: "NOT_DISPUTED" } },
    { httpStatus: 404, name: "unknown", error: { code: "QUESTION_UNKNOWN" } },
    { httpStatus: 400, name: null, error: { code: "NAME_INVALID" } },
  ]);
  await Promise.all([1, 2].map((index) => at(index).confirm(["held"])));
  await reach("held", "answered", [0, 1, 2]);
  expect((await call("POST", "withdrawals", { names: ["held", ...names] })).results).toMatchObject([
    { state: "answered" },
    { state: "withdrawn", waitsFor: null },
    { state: "withdrawn" },
    { httpStatus: 404 },
    { httpStatus: 400 },
  ]);
});

test("a dry run answers as the request would, stores nothing, and shows no other value", async () => {
  const { put, get, call, ask, at, pass, until } = await begin();
  await ask("open", 987_654, [1]);
  await ask("decided", 7, [1, 2, 3]);
  await until("the result is known", () => at(0).hasRecord("decided"));
  await put("given", { value: "7" });
  const questions = ["open", "decided", "given", "new"].map((name) => ({ name, value: "8" }));
  const expected = [
    { state: "disputed", dispute: "dissent" },
    { state: "overruled" },
    { httpStatus: 409 },
    { state: "waiting" },
  ];
  const dry = await call("POST", "questions", { questions, dryRun: true });
  expect(dry.results).toMatchObject(expected);
  expect(JSON.stringify(dry)).not.toContain("987654");
  await pass(1_000);
  expect((await get("questions")).questions).toMatchObject([{ name: "given", value: "7" }]);
  expect(at(1).get("open").state).toBe("waiting");
  expect((await call("POST", "questions", { questions })).results).toMatchObject(expected);
});

test("a dry run and a request see the others' values after an attempt has timed out", async () => {
  const { call, ask, cast, at, until } = await begin();
  await cast("late:1", 7, [1, 2]);
  await ask("late", 7, [1, 2]);
  await until("the abort is final", () => at(1).get("late").attempt === 2);
  const questions = [{ name: "late", value: "8" }];
  for (const dryRun of [true, false]) {
    const { results } = await call("POST", "questions", { questions, dryRun });
    expect(results).toMatchObject([{ state: "disputed", dispute: "dissent" }]);
  }
});

test("a read by names costs nothing for the other questions", async () => {
  const { get, ask, at } = await begin();
  await ask(["a", "m-1", "m-2", "z"], 7, [0]);
  const lists = vi.spyOn(at(0), "list");
  const namesIn = async (query: string) =>
    (await get(`questions?${query}`)).questions.map(({ name }) => name);
  expect(await namesIn("names=z,a,unknown,a")).toEqual(["a", "z"]);
  expect(await namesIn("names=z,a&after=a")).toEqual(["z"]);
  expect(await namesIn("names=z,a&state=answered")).toEqual([]);
  expect(await get("questions?names=z,a&limit=1")).toMatchObject({ next: "a" });
  expect(lists).not.toHaveBeenCalled();
  for (const names of ["", "a,,z", Array(257).fill("a").join()])
    expect(await get(`questions?names=${names}`)).toMatchObject(refused(400, "QUERY_INVALID"));
});

test("pending lists each question and id that lacks this trustee's value once, without values", async () => {
  const { put, get, ask, cast, pass } = await begin();
  const listed = async (limit: number) => {
    const pages = [await get(`pending?limit=${limit}`)];
    while (pages.at(-1).next)
      pages.push(await get(`pending?limit=${limit}&after=${pages.at(-1).next}`));
    const entries = pages.flatMap(({ pending }) => pending);
    expect(pages[0]).toMatchObject({ nodeId: SELF, total: entries.length, complete: true });
    expect(JSON.stringify(entries)).not.toContain("987654");
    return entries.map(
      ({ txId, status, isQuestion }) => `${txId} ${isQuestion ? "asked" : status}`,
    );
  };
  await cast("lone", 987_654, [1]);
  await cast("own", 987_654, [0]);
  await cast("plain:1", 987_654, [1, 2]);
  await cast("both:1", 987_654, [3]);
  await ask(["report", "both", "a"], 987_654, [1]);
  await ask("report", 987_654, [2]);
  await pass(500);
  const all = [
    "plain:1 COLLECTING",
    "lone COLLECTING",
    "both:1 asked",
    "a:1 asked",
    "report:1 asked",
  ];
  for (const limit of [1, 2, 100]) expect(await listed(limit)).toEqual(all);
  expect((await get("pending")).pending.at(-1)).toMatchObject({
    question: "report",
    voters: [SECOND, THIRD],
    deadlineAt: null,
  });

  await pass(3 * RULES.deadlineMs);
  await put("a", { value: "987654" });
  await put("both", { value: "987654" });
  expect(await listed(1)).toEqual([
    "lone COLLECTING",
    "plain:1 ABORTED_BYZANTINE",
    "report:1 asked",
  ]);
  await put("plain", { value: "987654" });
  expect(await listed(1)).toEqual(["lone COLLECTING", "report:1 asked"]);

  // A differing value leaves the question on the list, because it needs this trustee's decision.
  await put("report", { value: "1" });
  expect(await listed(1)).toEqual(["lone COLLECTING", "report:1 asked"]);
  expect((await get("pending")).pending.at(-1).dissenters).toEqual([SECOND, THIRD]);
});

test("pending pages through more names than the list of aborts holds, and says if it may lack some", async () => {
  const { get, ask, at, pass, seats } = await begin({ openMax: 2_000 });
  const names = Array.from({ length: 1_200 }, (_, i) => `report-${1_000 + i}`);
  await ask(names, 7, [1]);
  await pass(5_000);
  const first = await get("pending?limit=1000");
  const rest = await get(`pending?limit=1000&after=${first.next}`);
  expect(rest).toMatchObject({ total: 1_200, complete: true, next: null });
  expect([...first.pending, ...rest.pending].map(({ question }) => question)).toEqual(names);

  const full = vi.spyOn(seats[0].node.aborts, "list").mockReturnValue({ aborts: [], isFull: true });
  expect(await get("pending")).toMatchObject({ complete: false });
  full.mockRestore();
  vi.spyOn(at(0), "pending").mockReturnValue({ questions: [], total: 0, isComplete: false });
  expect(await get("pending")).toMatchObject({ complete: false });
});

/** "kept" and "pay" are answered at all four nodes, and the chain then loses the block of "pay". */
async function beginWithRollback() {
  const world = await begin({ keepsHashes: true });
  const { ask, reach, pass, chain } = world;
  await ask("kept", 7);
  await reach("kept", "answered");
  await pass(25_000);
  const kept = chain.tip.number;
  await ask("pay", 42);
  await reach("pay", "answered");
  await pass(25_000);
  const rollBack = () => {
    // A restart resets a node's sender here, which would deliver the lost results again.
    vi.spyOn(chain, "send").mockRejectedValue(new Error("the chain takes no transaction"));
    const depth = Number(chain.tip.number - kept);
    chain.rollBack(depth);
    chain.mine(depth);
  };
  const rebuildFeed = async (index: number) => {
    await world.stop(index);
    world.disks[index].feedName = "rebuilt";
    await world.start(index);
  };
  return { ...world, rollBack, rebuildFeed };
}

test("a lost result is final in no view, also after a rebuild of the feed, until it is back", async () => {
  const { get, put, call, at, chain, reach, until, pass, rollBack, rebuildFeed } =
    await beginWithRollback();
  const namesIn = async (query: string) =>
    (await get(`questions?${query}`)).questions.map(({ name }) => name);
  const comparisons = vi.spyOn(chain, "recordsAt").mockRejectedValue(new Error("no state"));
  rollBack();
  await reach("pay", "waiting");
  expect(await get("questions/pay")).toMatchObject({ result: null, lost: "checking" });
  expect(await get("transactions/pay:1")).toMatchObject({ status: "SUBMITTED", final: false });
  expect(await get("lost-results")).toMatchObject({ results: [], checking: true });
  comparisons.mockRestore();
  await until("it is missing", () => [0, 1].every((i) => at(i).get("pay").lost === "missing"));

  const lost = { state: "waiting", result: null, lost: "missing", expiresAt: null };
  expect(await put("pay", { value: "42" })).toMatchObject(lost);
  const batch = await call("POST", "questions", { questions: [{ name: "pay", value: "42" }] });
  expect(batch.results).toMatchObject([lost]);
  expect([await namesIn("state=answered"), await namesIn("state=waiting")]).toEqual([
    ["kept"],
    ["pay"],
  ]);
  expect(await get("transactions/pay:1")).toMatchObject({ status: "SUBMITTED", lost: "missing" });
  expect(await namesIn("after=kept")).toEqual(["pay"]);
  expect((await get("search?text=pay:1")).matches).toMatchObject([{ status: "SUBMITTED" }]);
  expect((await get("lost-results")).results).toMatchObject([{ txId: "pay:1", value: "42" }]);
  await rebuildFeed(1);
  expect(at(1).get("pay")).toMatchObject({ state: "waiting", lost: "missing" });
  await pass(10_000);
  expect([at(1).get("pay").lost, at(1).get("kept").state]).toEqual(["missing", "answered"]);

  const waits = vi.spyOn(at(0), "nextChange");
  const awaited = get("questions/pay?waitMs=60000");
  await vi.waitUntil(() => waits.mock.calls.length > 0);
  chain.plant("pay:1", 42n);
  await reach("pay", "answered");
  expect(await awaited).toMatchObject({ state: "answered", result: { value: "42" } });
  // The tally and the feed name the delivery that the chain has lost.
  const returned = { status: "CONFIRMED", chain: null };
  expect(await get("transactions/pay:1")).toMatchObject({ ...returned, final: true });
  expect((await get("search?text=pay:1")).matches).toMatchObject([returned]);
  expect((await get("search?text=kept:1")).matches[0].chain).not.toBeNull();
});

test("a feed that is rebuilt before it has found a loss hides no question's loss", async () => {
  const { at, until, stop, start, disks, rollBack, seats } = await beginWithRollback();
  await stop(1);
  rollBack();
  disks[1].feedName = "rebuilt";
  await start(1);
  await until("the node notices", () => at(1).get("pay").state === "waiting");
  await until("it is missing", () => {
    expect(at(1).get("pay").result).toBeNull();
    return at(1).get("pay").lost === "missing";
  });
  expect(seats[1].node.outcomeFeed.problem).toContain("pay:1");
  await until("the other is final", () => at(1).get("kept").state === "answered");
});

test("a rebuilt feed with another value for a question's id hides no loss", async () => {
  const { at, until, stop, start, disks, rollBack, chain } = await beginWithRollback();
  await stop(1);
  rollBack();
  chain.plant("pay:1", 999n);
  disks[1].feedName = "rebuilt";
  await start(1);
  await until("the node notices", () => at(1).get("pay").state === "waiting");
  await until("it is missing", () => {
    expect(at(1).get("pay").result).toBeNull();
    return at(1).get("pay").lost === "missing";
  });
});

test("a rebuilt feed hides no loss of a name that is asked only later", async () => {
  const { ask, at, cast, pass, until, stop, start, disks, rollBack, seats } =
    await beginWithRollback();
  await cast("late:1", 5, [0, 2, 3]);
  await until("it is recorded", () => at(1).hasRecord("late"));
  await pass(25_000);
  await stop(1);
  rollBack();
  disks[1].feedName = "rebuilt";
  await start(1);
  const { lost } = seats[1].node.outcomeFeed;
  await until("the check has ended", () => lost.count > 0 && !lost.isChecking);
  expect(await ask("late", 5, [1])).toMatchObject([{ question: { lost: "missing" } }]);
});

test("while the chain is shorter, only the results above its end are not final", async () => {
  const { get, at, clock, chain, until } = await beginWithRollback();
  const { blockAt } = chain;
  const [record] = await chain.recordsOf(["pay:1"], "latest");
  const end = await blockAt(record.blockNumber - 1n);
  const lag = [
    vi.spyOn(chain, "finalizedHead").mockResolvedValue(end),
    vi
      .spyOn(chain, "blockAt")
      .mockImplementation(async (number, how) =>
        number > end.number ? null : blockAt(number, how),
      ),
  ];
  for (let seconds = 0; seconds < 50; seconds++) {
    await clock.advance(1_000);
    expect(at(0).get("kept").state).toBe("answered");
  }
  expect(await get("questions/pay")).toMatchObject({ state: "waiting", lost: "checking" });
  expect(await get("transactions/pay:1")).toMatchObject({ status: "SUBMITTED", final: false });
  expect(await get("outcomes")).toMatchObject({ outcomes: [{ txId: "kept:1" }], caughtUp: false });
  expect(await get("lost-results")).toMatchObject({ results: [], checking: true });

  const waits = vi.spyOn(at(0), "nextChange");
  const awaited = get("questions/pay?waitMs=60000");
  await vi.waitUntil(() => waits.mock.calls.length > 0);
  for (const spy of lag) spy.mockRestore();
  await until("the doubt has ended", () => at(0).get("pay").state === "answered");
  expect(await awaited).toMatchObject({ state: "answered" });
  expect(await get("lost-results")).toMatchObject({ results: [], checking: false });
});

test("a purged id is not called archived while the node checks its result", async () => {
  const { get, seats, chain, reach, rollBack } = await beginWithRollback();
  vi.spyOn(chain, "recordsAt").mockRejectedValue(new Error("no state"));
  rollBack();
  await reach("pay", "waiting");
  const { view, store } = seats[0].node;
  const snapshot = { ...emptySnapshot("pay:1"), decision: { kind: "SUBMIT", value: 42n } };
  vi.spyOn(view, "snapshot").mockReturnValue(null);
  vi.spyOn(store, "read").mockResolvedValue({ snapshot });
  expect(await get("transactions/pay:1")).toMatchObject(refused(503, "CHAIN_UNSURE"));
});

test("a dropped result ends the alarm and the wait, and answers no question", async () => {
  const { get, put, call, at, until, rollBack, seats } = await beginWithRollback();
  rollBack();
  await until("it is missing", () => at(0).get("pay").lost === "missing");
  const [{ key }] = (await get("lost-results")).results;
  const kept = await get("transactions/kept:1/key");
  expect(await call("DELETE", `lost-results/${kept.key}`)).toMatchObject(refused(404, "NOT_LOST"));
  expect((await call("DELETE", `lost-results/${key}`, undefined, "read")).status).toBe(403);
  expect(await call("DELETE", `lost-results/${key}`)).toMatchObject({ state: "dropped" });
  const dropped = { state: "withdrawn", result: null, lost: "dropped" };
  expect(await put("pay", { value: "42" })).toMatchObject(dropped);
  expect(await get("outcomes")).toMatchObject({ outcomes: [{ txId: "kept:1" }], problem: null });
  expect((await get("search?text=pay:1")).matches).toMatchObject([{ status: "SUBMITTED" }]);
  expect(seats[0].node.checks().filter(({ name }) => name === "finality")).toEqual([]);
});
