import { observerSchema } from "@quorate/platform/settings";
import { SimClock } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { AgreedSource } from "../../deposits/source/agreed-source.ts";
import { rawLog, word } from "../../deposits/testing/entry.ts";
import { setStage, signal, voteOn } from "../testing/stage.ts";

describe("two endpoints go on while the third serves blocks but no logs", () => {
  const refuse = () => {
    throw new Error("too many requests");
  };

  test("if one of them is a block behind", async () => {
    const log = rawLog(101, 1);
    const { work, node, chain, endpoints, skipPauses } = await setStage([log], 3);
    await work();
    skipPauses();
    endpoints[0].serve = refuse;
    endpoints[1].finalAhead = -1;
    for (chain.final = 102; chain.final < 106; chain.final++) await work();
    expect(node.votes).toEqual([voteOn(log)]);
  });

  test("if one of them serves narrow ranges", async () => {
    const log = rawLog(101, 1);
    const { work, node, chain, endpoints, skipPauses } = await setStage([log], 3);
    await work();
    skipPauses();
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
  ["is on a fork", { header: async () => ({ hash: word(666), timeMs: 0 }) }],
])("a slow endpoint is awaited if a quick one %s", async (_, fault) => {
  const { connections } = await setStage([]);
  const clock = new SimClock();
  const quick = {
    rangeBlocks: 10,
    finalBlock: async () => 101,
    header: async (at) => ({ hash: word(at), timeMs: 0 }),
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

test("the only endpoint that lists a log is heard, although it is slow", async () => {
  const { connections } = await setStage([]);
  const clock = new SimClock();
  const quick = {
    rangeBlocks: 10,
    finalBlock: async () => 101,
    header: async (at) => ({ hash: word(at), timeMs: 0 }),
    logs: async () => [],
  };
  const log = { ...rawLog(101, 1), block: 101 };
  const slow = { ...quick, logs: () => clock.sleep(4_000).then(() => [log]) };
  const source = new AgreedSource([quick, { ...quick }, slow], 2, { ...connections(), clock });
  await source.finalBlock(signal);
  const survey = source.survey({ from: 101, last: 101 }, "prompt", signal);
  await clock.advance(4_000);
  expect((await survey).leads).toMatchObject([{ transactionHash: log.transactionHash }]);
});

test.each(["http://LOCALHOST:1/v", "http://a:b@localhost:1/v", "http://localhost:1/v/#spare"])(
  "an endpoint can't count twice as %s",
  async (url) => {
    const { settings } = await setStage([]);
    const source = { ...settings.source, finality: 2, rpcUrls: ["http://localhost:1/v", url] };
    expect(observerSchema.parse({ ...settings, source }).source.rpcUrls).toHaveLength(1);
    const { error } = observerSchema.safeParse({ ...settings, source: { ...source, quorum: 2 } });
    expect(error?.issues).toMatchObject([{ path: ["source", "quorum"] }]);
  },
);
