import { testServer } from "@quorate/node/testing";
import { SimClock, testCluster } from "@quorate/testkit";
import { expect, test } from "vitest";
import { ObserverDesk } from "./observer-desk.ts";
import { RouteBoard } from "./route-board.ts";
import { problemsOfRoutes } from "./route-problems.ts";

const { set } = testCluster({ trustees: 4, threshold: 3 });
const [ONE, , , FOUR] = set.trustees.map(({ nodeId }) => nodeId);
const ROUTE = {
  sourceChainId: 1,
  source: `0x${"aa".repeat(20)}`,
  topic: `0x${"11".repeat(32)}`,
  finality: "finalized",
  destinationChainId: 2,
  consumer: `0x${"bb".repeat(20)}`,
  block: 100,
  isReading: true,
};
const SECOND = { ...ROUTE, topic: `0x${"22".repeat(32)}` };

/** The first trustee's desk. */
function setUp(deadlineMs = 30_000) {
  const clock = new SimClock();
  const told = [];
  let listener;
  const desk = new ObserverDesk({
    clock,
    peerId: set.trustees[0].peerId,
    chain: { rpcUrls: [], chainId: 2 },
    charter: () => ({ ...set, rules: { ...set.rules, deadlineMs } }),
    notices: {
      listen: (onNotice) => (listener = onNotice),
      tellAll: (data) => told.push(JSON.parse(data)),
    },
  });
  desk.start(AbortSignal.any([]));
  const hear = (at, text) => listener(set.trustees[at].peerId, Buffer.from(text));
  /** Each ten seconds, each trustee reports `routesOf(its index, seconds)`. */
  const pass = async (seconds, routesOf) => {
    for (let passed = 0; passed < seconds; passed += 10) {
      for (const at of [0, 1, 2, 3]) hear(at, JSON.stringify({ routes: routesOf(at, passed) }));
      await clock.advance(10_000);
    }
  };
  const trustees = set.trustees.map(({ nodeId }) => ({ nodeId, online: true, banned: false }));
  const problems = () => problemsOfRoutes({ routes: desk.view(), trustees, threshold: 3 });
  const causes = () => problems().map(({ cause }) => cause);
  return { desk, told, hear, pass, problems, causes };
}

const naming = (nodeId, what) => [expect.stringMatching(new RegExp(`${nodeId} ${what}`))];
const growing = (seconds) => ({ ...ROUTE, block: 100 + seconds });

test.each([
  [[ROUTE], [{ ...ROUTE, finality: "12" }], "its source.finality is 12, not finalized$"],
  [[ROUTE], [{ ...ROUTE, destinationChainId: 1 }], "its destination.chainId is 1, not 2$"],
  [[ROUTE], [SECOND], "its source.event is 0x22"],
  [[ROUTE, SECOND], [ROUTE], "it does not observe .* event 0x22222222$"],
  [[ROUTE], [ROUTE, SECOND], "most trustees do not observe .* event 0x22222222$"],
])("a trustee with other routes is named, until it corrects them", async (usual, own, what) => {
  const { desk, pass, causes } = setUp();
  await pass(10, (at) => (at === 3 ? own : usual));
  expect(causes()).toEqual(naming(FOUR, `differ.*${what}`));
  await pass(40, () => usual);
  expect([causes(), desk.view().length]).toEqual([[], usual.length]);
});

test.each([
  ["stands still", () => ROUTE],
  ["is too slow", (seconds) => growing(Math.floor(seconds / 10))],
  ["can't read", (seconds) => ({ ...growing(seconds), isReading: false })],
])("an observer that %s lags, until it is level", async (_name, slow) => {
  const { pass, causes } = setUp();
  await pass(100, (at, seconds) => [at === 3 ? slow(seconds) : growing(seconds)]);
  expect(causes()).toEqual(naming(FOUR, "lags"));
  await pass(10, () => [growing(100)]);
  expect(causes()).toEqual([]);
});

test.each([
  ["report only another route", [SECOND], ["critical"]],
  ["report no more, as after a rollback", [], ["warning"]],
  ["differ only in their finality", [{ ...ROUTE, finality: "12" }], []],
])("a route's lack of observers, if two of four trustees %s", async (_name, own, severities) => {
  const { pass, problems } = setUp();
  const lacks = () => problems().filter(({ cause }) => /deposit .* be decided/.test(cause));
  await pass(60, (at) => (at < 2 ? [ROUTE] : []));
  expect(problems()).toEqual([]);
  if (own.length === 0) await pass(10, () => [ROUTE]);
  await pass(60, (at) => (at < 2 ? [ROUTE] : own));
  expect(lacks().map(({ severity }) => severity)).toEqual(severities);
  await pass(10, () => [ROUTE, SECOND]);
  expect(lacks()).toEqual([]);
});

test("a delay within half of the deadline is no lag", async () => {
  const { pass, causes } = setUp(900_000);
  await pass(400, (at, seconds) => [at === 3 ? ROUTE : growing(seconds)]);
  expect(causes()).toEqual([]);
});

test("one trustee that claims a later block makes no other lag", async () => {
  const { pass, causes } = setUp();
  await pass(100, (at) => [at === 3 ? growing(1e9) : ROUTE]);
  expect(causes()).toEqual([]);
});

test("a trustee that never reports is not blamed, and one that stops is", async () => {
  const { pass, causes } = setUp();
  await pass(60, (at) => (at === 3 ? [] : [ROUTE]));
  expect(causes()).toEqual([]);
  await pass(40, (at) => (at === 0 || at === 3 ? [] : [ROUTE]));
  expect(causes()).toEqual(naming(ONE, "has stopped reporting"));
});

test("a route that all have closed is forgotten, and a node without one tells nothing", async () => {
  const { desk, told, pass, causes } = setUp();
  await pass(10, () => [ROUTE]);
  await pass(60, () => []);
  expect(causes()).toHaveLength(4);
  told.length = 0;
  await pass(3_600, () => []);
  expect([desk.view(), told]).toEqual([[], []]);
});

test("a node passes on only the fields of a route, and keeps 32 routes of a trustee", async () => {
  const { desk, told, hear, pass, causes } = setUp();
  await pass(10, () => [{ ...ROUTE, url: "https://provider.example" }]);
  expect(told).toEqual([{ routes: [ROUTE] }]);
  for (const text of ["{", "null", JSON.stringify({ routes: [{ ...ROUTE, finality: "<b>" }] })])
    hear(3, text);
  expect(causes()).toEqual([]);
  for (let id = 2; id < 200; id++)
    hear(3, JSON.stringify({ routes: [{ ...ROUTE, sourceChainId: id }] }));
  expect([desk.view().length, causes().length]).toEqual([33, 1]);
});

test("a read token may ask for a consumer, and may not report", async () => {
  const { app, headers, ask } = testServer();
  setUp().desk.addRoutes(app);
  const { json } = await ask(`/v1/consumers/${ROUTE.consumer}`);
  expect(json).toEqual({ chainId: 2, found: "unknown", views: null });
  const report = { method: "POST", url: "/v1/routes", headers, payload: { routes: [ROUTE] } };
  expect((await app.inject(report)).statusCode).toBe(403);
});

test("trustees are named by their ends, and one that has reached its end does not lag", async () => {
  const { pass, causes } = setUp();
  const ended = { ...ROUTE, endBlock: 100 };
  await pass(100, (at, seconds) => [at < 2 ? ended : growing(seconds)]);
  expect(causes()).toEqual([
    expect.stringMatching(`endBlock.*: 100 at ${ONE}, .*; none at .*${FOUR}$`),
  ]);
  await pass(10, () => [ended]);
  expect(causes()).toEqual([]);
});

test("filters are compared by their hashes, and not by the names of their arguments", async () => {
  const { pass, causes } = setUp();
  await pass(10, (at) => [{ ...ROUTE, where: at === 3 ? "payee=7 #ab" : "to=7 #ab" }]);
  expect(causes()).toEqual([]);
  await pass(10, (at) => [{ ...ROUTE, where: at === 3 ? "to=8 #cd" : "to=7 #ab" }]);
  expect(causes()).toEqual([expect.stringMatching(`source.where.*; to=8 #cd at ${FOUR}$`)]);
});

test("status asks for the declaration of an overlap, but not on another trustee's report", async () => {
  const overlap = { consumer: `0x${"cc".repeat(20)}`, isRefused: false };
  const { pass, causes } = setUp();
  await pass(10, () => [{ ...ROUTE, overlap }]);
  expect(causes()).toEqual([]);
  const board = new RouteBoard(new SimClock());
  board.note(set.trustees[0].peerId, [{ ...ROUTE, overlap }]);
  const routes = board.view(set.trustees, 30_000);
  expect(problemsOfRoutes({ routes, trustees: [], threshold: 3 })).toMatchObject([
    { remedy: expect.stringContaining(`${overlap.consumer} to source.sharedWith`) },
  ]);
});

test("status names the faults of an adapter's installation, but not on another trustee's report", async () => {
  const report = { ...ROUTE, adapterFaults: ["installation.required"] };
  const { pass, causes } = setUp();
  await pass(10, () => [report]);
  expect(causes()).toEqual([]);
  const board = new RouteBoard(new SimClock());
  board.note(set.trustees[0].peerId, [report]);
  const routes = board.view(set.trustees, 30_000);
  expect(problemsOfRoutes({ routes, trustees: [], threshold: 3 })).toMatchObject([
    { alert: "AdapterMisconfigured", cause: expect.stringContaining("does not require it") },
  ]);
});

test("a read token can't make the node judge an installation", async () => {
  const { app, headers } = testServer();
  setUp().desk.addRoutes(app);
  const url = `/v1/consumers/${ROUTE.consumer}/installation`;
  expect((await app.inject({ url, headers })).statusCode).toBe(403);
});
