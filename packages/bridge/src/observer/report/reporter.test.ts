import { writeFileSync } from "node:fs";
import { ApiError, NODE_API } from "@quorate/api";
import { LIMITS } from "@quorate/core";
import { memoryLogger, scratchFile, SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { AnnouncedCalls } from "../funds/announced-calls.ts";
import { reportedFilter } from "./reported-filter.ts";
import { reporter } from "./reporter.ts";
import { watchReportOf } from "./watch-report.ts";

test("a change is sent at once and the same report every 10 s, whatever fails", async () => {
  const environment = { clock: new SimClock(), logger: memoryLogger() };
  const node = { url: "http://127.0.0.1:1", tokenFile: scratchFile("vote.token") };
  const world = { report: "calm", failure: null, sent: [] };
  const stop = new AbortController();
  const running = reporter(node, environment, {
    subject: "the watch",
    make: () => world.report,
    send: async (_client, report) => {
      world.sent.push(report);
      if (world.failure !== null) throw world.failure;
    },
  })(stop);
  const sentWithin = async (ms) => (await environment.clock.advance(ms), world.sent.splice(0));
  expect(await sentWithin(5_000), "its token is missing").toEqual([]);
  writeFileSync(node.tokenFile, "qrt_vote_test", { mode: 0o600 });
  world.failure = new ApiError("NOT_A_NODE", "a proxy answers", { httpStatus: 404 });
  expect(await sentWithin(20_000)).toEqual(["calm", "calm"]);
  expect(JSON.stringify(environment.logger)).toContain("a proxy answers");
  expect(JSON.stringify(environment.logger)).not.toContain("a problem is over");
  Object.assign(world, { report: "theft", failure: null });
  expect(await sentWithin(1_000)).toEqual(["theft"]);
  stop.abort();
  await running;
});

test("any state of a watch makes a report that a node takes, and that names no endpoint", () => {
  const hash = `0x${"11".repeat(32)}`;
  const address = `0x${"Ab".repeat(20)}`;
  const odd = 'move("\\\u001b[2J\u202e💸'.repeat(500);
  const claim = {
    kind: "paid",
    logHash: hash,
    transactionHash: hash,
    ordinal: 2 ** 32 - 1,
    why: odd,
  };
  const report = watchReportOf(
    { chainId: 2, consumer: address },
    {
      lapses: [{ reason: "source", detail: "rpc.example fails" }],
      isBlind: true,
      guardian: address,
      isPaused: true,
      pausedBy: address,
      refuted: { count: 900, first: Array(5).fill(claim) },
      overdue: { count: 1, first: [{ ...claim, why: "rpc.example fails" }] },
      announcements: Array(16).fill({ callHash: hash, call: odd, readyAtMs: 1_500 }),
    },
    new AnnouncedCalls(() => [], memoryLogger()),
  );
  expect(NODE_API.routes.reportWatch.body.parse(report)).toMatchObject({
    refuted: { count: 900 },
    announcements: { count: 16 },
  });
  expect(JSON.stringify(report)).not.toContain("rpc.example");
  expect(JSON.stringify(report).length).toBeLessThan(LIMITS.httpBodyBytesMax);
});

test("filters that differ only beyond the reported text have other hashes", () => {
  const [one, other] = ["0x01", "0x02"].map((topic) =>
    reportedFilter({ text: `to=${"ab".repeat(100)}`, topics: [[topic]] }),
  );
  expect(one).toMatch(/^to=.{79} #\w{16}$/);
  expect(one).not.toBe(other);
});
