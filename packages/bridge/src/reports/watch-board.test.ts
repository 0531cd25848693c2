import { text } from "node:stream/consumers";
import { NODE_API, worstFirst } from "@quorate/api";
import { createApiToken, createOpsServer } from "@quorate/platform/http";
import { createMetrics } from "@quorate/platform/telemetry";
import { loopbackServer, memoryLogger, SimClock, testCluster } from "@quorate/testkit";
import { expect, test } from "vitest";
import { problemsOfGuards } from "./guard-problems.ts";
import { ObserverDesk } from "./observer-desk.ts";
import { wholeCallOf } from "./watch-words.ts";

const { set } = testCluster({ trustees: 4, threshold: 3 });
const [ONE, TWO, THREE, FOUR] = set.trustees.map(({ nodeId }) => nodeId);
const hex = (number, bytes) => `0x${number.toString(16).padStart(2 * bytes, "0")}`;
const GUARD = hex(0xbb, 20);
const ROUTE = {
  sourceChainId: 1,
  source: hex(0xaa, 20),
  topic: hex(0x11, 32),
  finality: "finalized",
  destinationChainId: 2,
  consumer: GUARD,
  block: 100,
  isReading: true,
};
const NONE = { count: 0, first: [] };
const CALM = {
  chainId: 2,
  guard: GUARD,
  guardian: null,
  lapses: [],
  isBlind: false,
  isPaused: false,
  pausedBy: null,
  refuted: NONE,
  overdue: 0,
  announcements: NONE,
};
const CLAIM = {
  kind: "paid",
  logHash: hex(1, 32),
  transactionHash: hex(2, 32),
  ordinal: 0,
  why: "no",
};
const THEFT = {
  ...CALM,
  guardian: hex(4, 20),
  lapses: ["unarmed"],
  isPaused: true,
  pausedBy: hex(4, 20),
  refuted: { count: 2, first: [CLAIM] },
};
const approving = (guardian, changes) => ({
  ...CALM,
  guardian: hex(guardian, 20),
  approvals: { required: 3, guardians: 4, canApprove: true, ...changes },
});
/** In place of a trustee's watch: its observer has none, or does not say. */
const [OFF, OLD] = ["off", "old"];

/** The first trustee's desk. */
function setUp(chain, charter = () => set) {
  const clock = new SimClock();
  const told = [];
  const listeners = {};
  const desk = new ObserverDesk({
    clock,
    chain,
    peerId: set.trustees[0].peerId,
    charter,
    notices: { listen: (listener) => (listeners.routes = listener), tellAll: () => {} },
    watchNotices: {
      listen: (listener) => (listeners.watches = listener),
      tellAll: (data) => told.push(JSON.parse(data)),
    },
  });
  desk.start(AbortSignal.any([]));
  const hear = (at, kind, list) =>
    listeners[kind](set.trustees[at].peerId, Buffer.from(JSON.stringify({ [kind]: list })));
  /** Each ten seconds, each trustee reports its route and its watch. With null its watch is silent. */
  const pass = async (seconds, watches) => {
    for (let passed = 0; passed < seconds; passed += 10) {
      for (const [at, watch] of watches.entries()) {
        hear(at, "routes", [watch === OLD ? ROUTE : { ...ROUTE, hasWatch: watch !== OFF }]);
        if (watch?.guard) hear(at, "watches", [watch]);
      }
      await clock.advance(10_000);
    }
  };
  const trustees = set.trustees.map(({ nodeId }) => ({ nodeId, online: true, banned: false }));
  const problems = () =>
    worstFirst(problemsOfGuards({ guards: desk.guards(), trustees, nodeId: ONE }));
  const alerts = () => problems().map(({ severity, alert }) => `${severity} ${alert}`);
  const states = () => desk.guards()[0].watches.map(({ state }) => state);
  return { desk, clock, told, hear, pass, problems, alerts, states };
}

test("one watch's word of a theft is shown first, whatever the others say", async () => {
  const { desk, pass, problems } = setUp();
  await pass(10, [OFF, CALM, CALM, THEFT]);
  expect(problems().map(({ alert, cause }) => `${alert} ${cause}`)).toEqual([
    expect.stringMatching(`^PaymentRefuted .*${FOUR} says: the payment .*${hex(2, 32)}`),
    expect.stringMatching(`^GuardPaused .*${FOUR} says: paused by ${hex(4, 20)}.* of ${FOUR}$`),
    expect.stringMatching(`^WatchDoesNotCount the watch of ${FOUR} .*not armed$`),
  ]);
  expect(desk.guards()[0].statements).toMatchObject([
    { kind: "paused", trustees: [FOUR] },
    { kind: "unpaused", trustees: [TWO, THREE] },
    { kind: "refuted" },
    { kind: "refuted", text: "1 more" },
  ]);
});

test.each([
  [[CALM, OFF, OLD, null], ["counts", "no watch", "no report", "no report"], []],
  [[OFF, OFF, OFF, OFF], Array(4).fill("no watch"), ["critical WatchBlind"]],
  [
    [OFF, OFF, OFF, OLD],
    [...Array(3).fill("no watch"), "no report"],
    ["warning WatchDoesNotCount"],
  ],
  [
    [CALM, CALM, { ...CALM, lapses: ["later"] }, { ...CALM, lapses: ["source"], isBlind: true }],
    ["counts", "counts", "does not count", "blind"],
    ["critical WatchBlind", "warning WatchDoesNotCount"],
  ],
])("each trustee's watch has a state, and only one that counts is calm: %#", async (...row) => {
  const { pass, alerts, states } = setUp();
  await pass(10, row[0]);
  expect([states(), alerts()]).toEqual(row.slice(1));
});

test("among observers that mention no watch, no guard is known", async () => {
  const { desk, pass, told } = setUp();
  await pass(20, [OLD, OLD, OLD, OLD]);
  expect([desk.guards(), told]).toEqual([[], []]);
});

test("a stale report counts no more, and its theft stays shown for an hour", async () => {
  const { desk, told, pass, problems, alerts, states } = setUp();
  await pass(10, [THEFT, CALM, OFF, OFF]);
  await pass(40, [null, null, OFF, OFF]);
  expect(told, "an old report is not passed on as a new one").toHaveLength(1);
  expect(states().slice(0, 2)).toEqual(["stale", "stale"]);
  expect(desk.guards()[0].statements.map(({ kind }) => kind)).not.toContain("unpaused");
  expect(problems()[1].cause).toMatch(/is paused: .* in a stale report$/);
  await pass(10, [null, CALM, OFF, OFF]);
  expect(alerts()).toEqual(["critical PaymentRefuted", "warning WatchDoesNotCount"]);
  await pass(3_600, [null, CALM, OFF, OFF]);
  expect([states()[0], alerts()]).toEqual(["no report", []]);
});

test("after the only watch has paused, the owner is told to wait", async () => {
  const { pass, problems } = setUp();
  await pass(10, [OFF, OFF, OFF, THEFT]);
  expect(problems()[2].cause).toMatch(
    /^no watch of .* is healthy, so its owner must not resume yet$/,
  );
});

test("the only watch stays a critical problem for as long as its observer is down", async () => {
  const { hear, clock, pass, alerts, states } = setUp();
  await pass(10, [CALM, OFF, OFF, OFF]);
  for (let minutes = 0; minutes < 90; minutes += 10) {
    await clock.advance(600_000);
    for (const at of [1, 2, 3]) hear(at, "routes", [{ ...ROUTE, hasWatch: false }]);
    expect([states()[0], alerts()[0]]).toEqual(["stale", "critical WatchBlind"]);
  }
});

test("a watch is shown while its route is stopped, with the owner's announcement", () => {
  const { hear, problems } = setUp();
  const announcements = { count: 1, first: [{ call: "setDelay(1)", readyAt: 86_400 }] };
  hear(1, "watches", [{ ...CALM, announcements }]);
  expect(problems()).toMatchObject([
    { alert: "GuardChangeAnnounced", cause: expect.stringMatching(/setDelay\(1\).* 1970-01-02/) },
  ]);
});

test("a liar can't flood the problems, or push another's word out of them", async () => {
  const { desk, hear, pass, problems } = setUp();
  for (let id = 1; id < 100; id++) hear(1, "watches", [{ ...THEFT, guard: hex(id, 20) }]);
  hear(3, "watches", [THEFT]);
  expect(desk.guards()).toHaveLength(33);
  const refuted = problems().filter(({ alert }) => alert === "PaymentRefuted");
  expect(refuted.map(({ cause }) => /(\S+) says/.exec(cause)[1])).toEqual([TWO, FOUR]);
  expect(problems()).toHaveLength(6);
  await pass(10, [{ ...CALM, url: "https://provider.example" }]);
  expect(JSON.stringify(desk.guards())).not.toContain("provider");
});

test.each([
  { refuted: { count: 1, first: [{ ...CLAIM, why: "\u001b[2Jno problems" }] } },
  { refuted: { count: 1, first: [{ ...CLAIM, why: "x".repeat(81) }] } },
  { refuted: { count: 4, first: Array(4).fill(CLAIM) } },
  { announcements: { count: 1, first: [{ call: "", readyAt: 2 ** 50 }] } },
  { lapses: ["<b>"] },
  { overdue: -1 },
])("a malformed report is dropped: %j", (fault) => {
  const { desk, hear } = setUp();
  for (const list of [[{ ...CALM, ...fault }], null, [null], Array(33).fill(CALM)])
    hear(3, "watches", list);
  expect(desk.guards()).toEqual([]);
});

test("32 reports of the greatest length fit a notice, and 32 routes that of 0.3.0", () => {
  const most = Number.MAX_SAFE_INTEGER;
  const three = (item) => ({ count: 2 ** 32, first: Array(3).fill(item) });
  const watch = NODE_API.routes.reportWatch.body.parse({
    ...THEFT,
    chainId: most,
    lapses: Array(8).fill("x".repeat(12)),
    refuted: three({ ...CLAIM, ordinal: 2 ** 32, why: "x".repeat(80) }),
    overdue: 2 ** 32,
    approvals: { required: 255, guardians: 255, canApprove: false },
    announcements: three({ call: "x".repeat(160), readyAt: 2e11 }),
  });
  expect(JSON.stringify({ watches: Array(32).fill(watch) }).length).toBeLessThan(65_536);
  const numbers = { sourceChainId: most, destinationChainId: most, block: most, endBlock: most };
  const texts = { finality: `${most}`, where: "x".repeat(100) };
  const routes = Array(32).fill({ ...ROUTE, ...numbers, ...texts, hasWatch: false });
  const report = NODE_API.routes.reportRoutes.body.parse({ routes });
  expect(JSON.stringify(report).length).toBeLessThan(16_384);
});

test("a changed report is passed on within a second, and a guard's funds never", async () => {
  const { desk, clock, told, alerts } = setUp();
  const { token, entry } = createApiToken("test", "vote");
  const { app } = createOpsServer({
    metrics: createMetrics(),
    logger: memoryLogger(),
    checks: () => [],
    tokens: () => [entry],
  });
  desk.addRoutes(app);
  const headers = { authorization: `Bearer ${token}` };
  const post = (url, payload) => app.inject({ method: "POST", url, headers, payload });
  const none = { units: "0", text: "0 OUSD" };
  const figures = { balance: none, available: none, capacity: none, held: none };
  const assets = [{ asset: hex(9, 20), ...figures, isLow: true }];
  const lists = { assets, holds: NONE, payments: [], isComplete: true };
  await post("/v1/funds", { chainId: 2, guard: GUARD, block: 1, readAt: 1, ...lists });
  for (const report of [THEFT, CALM, CALM]) {
    await post("/v1/watches", report);
    await clock.advance(1_000);
  }
  expect(told).toEqual([{ watches: [THEFT] }, { watches: [CALM] }]);
  expect(alerts()).toEqual(["warning GuardLowBalance"]);
  const hold = {
    transactionHash: hex(2, 32),
    ordinal: 0,
    isLate: true,
    approvals: 0,
    missing: [hex(1, 20), hex(7, 20)],
  };
  const awaitingApproval = { count: 1, late: 1, first: [hold] };
  await post("/v1/funds", {
    chainId: 2,
    guard: GUARD,
    block: 1,
    readAt: 1,
    ...lists,
    awaitingApproval,
  });
  await post("/v1/watches", approving(1));
  expect(alerts()).toContain("warning ApprovalsMissing");
  expect(desk.guards()[0].approvals.waiting[0].text).toContain(
    `0 of 3 approvals; missing: ${hex(1, 20)} (${ONE}), ${hex(7, 20)}`,
  );
  await post("/v1/watches", THEFT);
  expect(alerts(), "no call for funds during a theft").not.toContain("warning GuardLowBalance");
});

test.each([
  ["no other trustee", null, "warning"],
  ["this node's own route", 0, "critical"],
  ["a second trustee's route", 1, "critical"],
])("the severity of a report depends on who else names its guard: %s", (_, other, severity) => {
  const { hear, problems } = setUp();
  const announcements = { count: 1, first: [{ call: "setDelay(1)", readyAt: 1 }] };
  hear(3, "routes", [{ ...ROUTE, hasWatch: true }]);
  hear(3, "watches", [{ ...THEFT, isBlind: true, announcements }]);
  if (other !== null) hear(other, "routes", [ROUTE]);
  expect(problems()[0]).toMatchObject({ alert: "PaymentRefuted", severity });
  expect(problems().filter((one) => one.severity === "critical")).toHaveLength(
    other === null ? 0 : 4,
  );
});

test.each([
  ["withdraw(0x1, 0x2, 5)", ["critical DangerousGuardChange"]],
  ["unknown function 0x12345678", ["critical DangerousGuardChange"]],
  ["settle(0x1)", []],
])("every announcement but a settlement is critical: %s", async (call, critical) => {
  const { pass, alerts } = setUp();
  await pass(
    10,
    Array(4).fill({ ...CALM, announcements: { count: 1, first: [{ call, readyAt: 1 }] } }),
  );
  expect(alerts()).toEqual([...critical, "warning GuardChangeAnnounced"]);
});

test.each([
  [CALM, "reports no approvals"],
  [null, "no report"],
  [approving(3, { canApprove: false, required: 1 }), "watch approvals"],
  [approving(2), "the same guardian"],
])("it is a problem while too few watches can approve: %#", async (third, why) => {
  const { pass, problems } = setUp();
  await pass(10, [approving(1), approving(2), third, OFF]);
  const cause = expect.stringMatching(`2 of 4 .* needs 3; not ${THREE} .*${why}`);
  expect(problems()).toMatchObject([{ alert: "WatchCannotApprove", cause }]);
  await pass(10, [approving(1), approving(2), approving(3, { required: 200 }), OFF]);
  expect(problems()).toEqual([]);
});

test("if no watch reports approvals, the node reads that the guard requires approvals", async () => {
  const { url } = await loopbackServer((request, response) => {
    void text(request).then((body) => {
      const { id, method } = JSON.parse(body);
      response.end(JSON.stringify({ id, result: method === "eth_call" ? hex(3, 32) : "0x2" }));
    });
  });
  const { pass, alerts } = setUp({ rpcUrls: [url], chainId: 2 });
  await pass(10, [CALM, CALM, CALM, CALM]);
  await expect.poll(alerts, { timeout: 10_000 }).toEqual(["warning WatchCannotApprove"]);
});

test("a trustee that has left the charter is a problem while the guard lists its guardian", async () => {
  const guardians = [1, 2, 3, 4];
  const { url } = await loopbackServer((request, response) => {
    void text(request).then((body) => {
      const { id, method } = JSON.parse(body);
      const list = [32, guardians.length, ...guardians].map((word) => hex(word, 32).slice(2));
      response.end(
        JSON.stringify({ id, result: method === "eth_call" ? `0x${list.join("")}` : "0x2" }),
      );
    });
  });
  let charter = set;
  const { desk, pass } = setUp({ rpcUrls: [url], chainId: 2 }, () => charter);
  const reports = guardians.map((guardian) => ({ ...CALM, guardian: hex(guardian, 20) }));
  const former = () => desk.guards()[0].formerGuardians;
  await pass(10, reports);
  expect(former()).toBeUndefined();
  charter = { ...set, trustees: set.trustees.slice(0, 3) };
  await pass(10, reports);
  await expect.poll(former, { timeout: 10_000 }).toEqual([{ nodeId: FOUR, guardian: hex(4, 20) }]);
});

test("an announcement that a report has cut is completed from this trustee's own watch", () => {
  const call = `setGuardians([${[1, 2, 3, 4, 5].map((at) => hex(at, 20)).join()}])`;
  const cut = { call: `${call.slice(0, 157)}...`, readyAt: 7 };
  const announcements = [
    { call: `${call} earlier`, readyAt: 6 },
    { call, readyAt: 7 },
  ];
  expect(wholeCallOf(cut, { announcements })).toBe(call);
  expect(wholeCallOf(cut, undefined)).toMatch(/\.\.\. \(quorate guard status shows/);
  expect(wholeCallOf({ ...cut, whole: "settle()" }, undefined)).not.toContain("settle");
});

test("a trustee without a watch sees an announcement whole, as the other watches report it", async () => {
  const { pass, problems } = setUp();
  const whole = `setGuardians([${[1, 2, 3, 4, 5].map((at) => hex(at, 20)).join()}])`;
  const first = [{ call: `${whole.slice(0, 157)}...`, readyAt: 7, whole }];
  await pass(10, [OFF, CALM, CALM, { ...CALM, announcements: { count: 1, first } }]);
  expect(problems()[0].cause).toContain(whole);
});

test("whole calls are left out of a notice that other nodes could not read", async () => {
  const { hear, clock, told } = setUp();
  const first = Array(3).fill({ call: "x...", readyAt: 7, whole: "x".repeat(1_500) });
  const reports = Array.from({ length: 32 }, (_, at) => ({
    ...CALM,
    guard: hex(at, 20),
    announcements: { count: 3, first },
  }));
  hear(0, "watches", reports.slice(0, 1));
  await clock.advance(10_000);
  expect(told.at(-1).watches).toEqual(reports.slice(0, 1));
  hear(0, "watches", reports);
  await clock.advance(10_000);
  expect(told.at(-1).watches).toHaveLength(32);
  expect(JSON.stringify(told.at(-1)).length).toBeLessThan(64 * 1_024);
});
