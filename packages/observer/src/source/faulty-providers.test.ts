import { observerSchema } from "@quorate/settings";
import { SimClock } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { rawLog, word } from "../testing/scripted-source.ts";
import { setStage, signal, voteOn } from "../testing/stage.ts";
import { AgreedSource } from "./agreed-source.ts";

const first = rawLog(5, 1);
const second = { ...rawLog(5, 1, 1), data: word(26) };
const other = rawLog(6, 2);

describe("one log never gets two keys", () => {
  test.each([
    ["in an earlier block", { blockNumber: 4 }, "a transaction in two blocks"],
    ["at the same height", { blockHash: word(666) }, "two blocks of one height"],
  ])("if an index keeps its orphaned copy %s", async (_, place, words) => {
    const log = { ...first, blockHash: word(5) };
    const { work, node, check } = await setStage([{ ...log, ...place, logIndex: 3 }, log]);
    await work();
    expect(node.votes).toEqual([]);
    expect(check("source")).toContain(words);
  });

  test("if the first reading omits an earlier log of its transaction", async () => {
    const { work, node, endpoints, metric } = await setStage([first, second, other]);
    endpoints[0].serve = (logs) => logs.slice(1);
    await work();
    endpoints[0].serve = (logs) => logs;
    await work(600_000);
    await work(600_000);
    expect(metric("conflicts_total")).toBe(1);
    expect(node.votes).toEqual([voteOn(second), voteOn(other)]);
  });
});

test("a hash that the second reading contradicts gets no more votes, until --from-block", async () => {
  const { work, node, endpoints, restart } = await setStage([first]);
  endpoints[0].serve = (logs) => logs.map(() => second);
  await work();
  endpoints[0].serve = (logs) => logs;
  await work(600_000);
  await work(600_000);
  node.views.set(voteOn(first).txId, { status: "ABORTED_BYZANTINE", final: true, votes: [] });
  await work(60_000);
  restart();
  await work();
  expect(node.votes).toEqual([voteOn(second)]);
  restart(5);
  await work();
  expect(node.votes).toEqual([voteOn(second), voteOn(first, { attempt: 2 })]);
});

describe("two endpoints go on while the third serves blocks but no logs", () => {
  const refuse = () => {
    throw new Error("too many requests");
  };

  test("if one of them is a block behind", async () => {
    const log = rawLog(101, 1);
    const { work, node, chain, endpoints } = await setStage([log], 3);
    await work();
    endpoints[0].serve = refuse;
    endpoints[1].finalAhead = -1;
    for (chain.final = 102; chain.final < 106; chain.final++) await work();
    expect(node.votes).toEqual([voteOn(log)]);
  });

  test("if one of them serves narrow ranges", async () => {
    const log = rawLog(101, 1);
    const { work, node, chain, endpoints } = await setStage([log], 3);
    await work();
    endpoints[0].serve = refuse;
    endpoints[1].serve = (logs, blocks) => {
      if (blocks > 1) throw new Error("the range is too wide");
      return logs;
    };
    chain.final = 180;
    for (let round = 0; round < 4 && node.votes.length === 0; round++) await work();
    expect(node.votes).toEqual([voteOn(log)]);
  });
});

test.each([
  ["is stuck", { finalBlock: async () => 100 }],
  ["is on a fork", { block: async () => ({ hash: word(666), timestampSeconds: 0n }) }],
])("a slow endpoint is awaited if a quick one %s", async (_, fault) => {
  const { connections } = await setStage([]);
  const clock = new SimClock();
  const quick = {
    rangeBlocks: 10,
    finalBlock: async () => 101,
    block: async (at) => ({ hash: word(at), timestampSeconds: 0n }),
    logs: async () => [],
  };
  const slow = { ...quick, finalBlock: () => clock.sleep(2_000).then(() => 101) };
  const endpoints = [quick, { ...quick, ...fault }, slow];
  const source = new AgreedSource(endpoints, 2, { ...connections(), clock });
  const poll = async () => {
    const asked = source.finalBlock(signal);
    for (let step = 0; step < 6; step++) await clock.advance(500);
    return (await asked) > 100 ? await source.read(101, 101, signal).catch(String) : "no new block";
  };
  await poll();
  expect(await poll()).toMatchObject({ block: 101, hash: word(101) });
});

test.each(["http://LOCALHOST:1/v", "http://a:b@localhost:1/v", "http://localhost:1/v/#spare"])(
  "an endpoint can't count twice as %s",
  async (url) => {
    const { settings } = await setStage([]);
    const source = { ...settings.source, finality: 2, rpcUrls: ["http://localhost:1/v", url] };
    const { error } = observerSchema.safeParse({ ...settings, source });
    expect(error?.issues).toMatchObject([{ message: expect.stringContaining("twice") }]);
  },
);
