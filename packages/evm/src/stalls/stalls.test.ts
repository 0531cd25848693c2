import { createIdlePace } from "@quorate/core/runtime";
import { memoryMetrics, SimClock } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { HeadReader } from "./head-reader.ts";
import { stallGauges, StallMonitor } from "./stall-monitor.ts";

const { signal } = new AbortController();
const follows = (newest) => newest;
const stuck = () => 1_000;
const down = () => null;

/** A chain that was at block 1,000 at the start. Each endpoint maps its newest block to its own. */
function setUp(views, { gapSeconds = 2, ...settings } = {}) {
  const clock = new SimClock();
  const startSeconds = Math.floor(clock.nowMs() / 1_000);
  const post = async (url, { body }) => {
    const { id, method, params } = JSON.parse(body);
    const view = views[Number(new URL(url).port) - 1];
    const own = view(1_000 + Math.floor((clock.nowMs() / 1_000 - startSeconds) / gapSeconds));
    const number = params[0] === "latest" ? own : Number(params[0]);
    const timestamp = startSeconds + (number - 1_000) * gapSeconds;
    const block = { number, timestamp, hash: `0x${"00".repeat(32)}` };
    const result = method === "eth_chainId" ? (view.chainId ?? 1) : block;
    const answer = own === null ? { id, error: { code: -1, message: "down" } } : { id, result };
    return { status: 200, location: null, body: [Buffer.from(JSON.stringify(answer))] };
  };
  const rpcUrls = views.map((_, place) => `http://127.0.0.1:${place + 1}/s3cret`);
  const options = { rpcUrls, chainId: 1, timeoutMs: 1_000, ...settings };
  const metrics = memoryMetrics();
  const reports = [];
  const monitor = new StallMonitor("source", options, {
    clock,
    post,
    idlePace: createIdlePace({ pollMs: 1_000, idlePollMs: settings.idlePollMs ?? 0 }, clock),
    gauges: stallGauges(metrics),
    report: (problem) => reports.push(problem),
  });
  return {
    reports,
    /** Lets the monitor work, up to a look at this moment. @returns what it and a command say */
    after: async (seconds) => {
      for (let left = 1_000 * seconds; left > 0; left -= 15_000)
        await clock.advance(await monitor.look(signal));
      await monitor.look(signal);
      const isStalled = (endpoint) =>
        metrics.value("chain_endpoint_stalled", { chain: "source", endpoint: String(endpoint) });
      return {
        stalled: views.map((_, place) => place + 1).filter(isStalled),
        isStill: metrics.value("chain_standstill_seconds", { chain: "source" }) > 0,
        problem: reports.at(-1),
        once: await new HeadReader("source", options, { clock, post }).lookOnce({ signal }),
      };
    },
  };
}

describe("after five minutes", () => {
  const foreign = Object.assign((newest) => 2 * newest, { chainId: 9 });
  const boastful = (newest) => (newest < 1_010 ? 1e9 : null);
  test.each([
    ["all follow", [follows, follows, follows], [], false],
    ["one is a few blocks late", [follows, (newest) => newest - 5], [], false],
    ["one fails", [follows, follows, down], [], false],
    ["one is on another chain", [follows, follows, foreign], [], false],
    ["one named a far block, and fails since", [follows, follows, boastful], [], false],
    ["the same beside a stuck one", [follows, stuck, boastful], [2], true],
    ["one of three is stuck", [follows, stuck, follows], [2], false],
    ["one of two is stuck", [stuck, follows], [1], true],
    ["two of three are stuck", [stuck, stuck, follows], [1, 2], true],
    ["the only one is stuck", [stuck], [], true],
    ["all are stuck", [stuck, stuck, stuck], [], true],
    ["the only one alternates between stuck nodes", [(newest) => 999 + (newest % 2)], [], true],
    ["one of two moves, far behind", [follows, (newest) => newest - 50], [2], false],
  ])("%s", async (_, views, stalled, isStill) => {
    const seen = await setUp(views).after(300);
    expect(seen).toMatchObject({ stalled, isStill });
    for (const text of [seen.problem ?? "", seen.once ?? ""]) {
      const named = [...text.matchAll(/endpoint (\d) \S+ of source.rpcUrls is stalled/g)];
      expect(named.map(([, place]) => Number(place))).toEqual(stalled);
      expect(text.includes("may not be current")).toBe(isStill);
      expect(text).not.toContain("s3cret");
    }
  });
});

test("a stall is named after a minute, a standstill after two, and both end by themselves", async () => {
  const views = [follows, stuck];
  const { after } = setUp(views);
  expect(await after(60)).toMatchObject({ problem: null });
  expect(await after(15)).toMatchObject({ stalled: [2], isStill: false });
  expect(await after(30)).toMatchObject({ isStill: false });
  expect(await after(15)).toMatchObject({ isStill: true });
  views[1] = follows;
  expect(await after(0)).toEqual({ stalled: [], isStill: false, problem: null, once: null });
});

test("a slow chain stands still only after 20 of its gaps", async () => {
  const { after, reports } = setUp([(newest) => Math.min(newest, 1_010)], { gapSeconds: 60 });
  expect(await after(29 * 60)).toMatchObject({ once: null });
  expect(new Set(reports)).toEqual(new Set([null]));
  expect(await after(60)).toMatchObject({ isStill: true, once: expect.stringContaining("quiet") });
});

test("a watch is not advised to hide a standstill", () => {
  const options = { rpcUrls: ["http://127.0.0.1:1"], chainId: 1, timeoutMs: 1_000 };
  const adviceFor = (section) =>
    new HeadReader(section, options, { clock: new SimClock() })
      .describe([1_000], { stalled: [], standstillMs: 120_000 })
      .split("no empty blocks, ")[1];
  expect(adviceFor("watch")).toBe("send it a transaction every minute");
  expect(adviceFor("source")).toMatch(/source.quiet. If a watch reads it, rather send/);
  expect(adviceFor("chain")).toBe("set chain.quiet");
});

test.each([
  [1, 2, 1],
  [3, 1, 2],
])("of %i endpoints with chain.quorum %i, the heads of %i count", (endpoints, quorum, expected) => {
  const rpcUrls = Array.from({ length: endpoints }, (_, at) => `http://127.0.0.1:${at + 1}`);
  const options = { rpcUrls, quorum, chainId: 1, timeoutMs: 1_000 };
  expect(new HeadReader("chain", options, { clock: new SimClock() }).quorum).toBe(expected);
});

test("a quiet chain may stand still, and its stalled endpoint is still named", async () => {
  const { after } = setUp([stuck, (newest) => Math.min(newest, 1_001)], { quiet: true });
  const named = expect.stringMatching(/stalled at block 1000; endpoint 2 \S+ has block 1001$/);
  expect(await after(600)).toEqual({ stalled: [1], isStill: false, problem: named, once: named });
});

test("a single absurd answer leaves no trace", async () => {
  const views = [follows, () => 1e9];
  const { after, reports } = setUp(views);
  await after(0);
  views[1] = follows;
  await after(300);
  expect(new Set(reports)).toEqual(new Set([null]));
});

test("the configured quorum counts", async () => {
  const { after } = setUp([follows, follows, stuck], { quorum: 3 });
  expect(await after(300)).toMatchObject({ stalled: [3], isStill: true });
});

describe("an idle process", () => {
  test("reports a stuck endpoint at its second poll", async () => {
    const { after, reports } = setUp([follows, follows, stuck], { idlePollMs: 50_000 });
    expect(await after(15)).toMatchObject({ stalled: [] });
    expect([(await after(300)).stalled, reports.length]).toEqual([[3], 4]);
  });

  test("takes one failed poll for no standstill, but a lasting outage", async () => {
    let isDown = false;
    const view = (newest) => (isDown ? null : newest);
    const { after } = setUp([view, view, view], { idlePollMs: 50_000 });
    await after(30);
    isDown = true;
    expect(await after(300)).toMatchObject({ isStill: false, problem: null });
    expect(await after(60)).toMatchObject({ isStill: true });
  });
});
