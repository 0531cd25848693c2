import { describe, expect, test, vi } from "vitest";
import { numberLogs } from "../../chain/consumer/ids.ts";
import { rawLog, word } from "../../deposits/testing/entry.ts";
import { dryRun } from "../dry-run.ts";
import { setStage, signal, voteOn } from "../testing/stage.ts";

/** The recipient of each `rawLog`. */
const OWN = `0x${"7".padStart(40, "0")}`;
const ofStranger = (log) => ({ ...log, topics: log.topics.with(1, word(8)) });

async function setScope(logs, scope) {
  const stage = await setStage(logs);
  Object.assign(stage.settings.source, scope);
  stage.restart();
  return stage;
}

const listedBy = async ({ connections }) =>
  (await Array.fromAsync(dryRun(connections(), 0, signal)))
    .flatMap(({ findings }) => findings)
    .map(({ txId }) => txId);

describe("source.where", () => {
  test("of 1,000 logs gives the ten kept ones a vote under their own KEY, for a few calls", async () => {
    // Each transaction has two logs, and each kept log is the second.
    const logs = Array.from({ length: 1_000 }, (_, at) => {
      const log = rawLog(Math.floor(at / 10), 1 + Math.floor(at / 2), at);
      return at % 100 === 1 ? log : ofStranger(log);
    });
    const own = numberLogs(logs).filter(({ topics }) => topics[1] === word(7));
    const votes = own.map((log) => voteOn(log, { ordinal: 1 }));
    const stage = await setScope(logs, { where: { to: OWN } });
    await stage.work();
    expect(stage.node.votes).toEqual(votes);
    const receipts = () => stage.endpoints[0].calls.filter((method) => method.includes("Receipt"));
    expect(receipts()).toHaveLength(10);
    expect(stage.check("endpoint")).toBe("works");
    expect(await listedBy(stage)).toEqual(votes.map(({ txId }) => txId));
  });

  test("lets the audit find an omitted log, and no stranger's", async () => {
    const own = rawLog(100, 1);
    const stage = await setScope([own, ofStranger(rawLog(99, 2))], { where: { to: OWN } });
    stage.endpoints[0].serve = () => [];
    await stage.work();
    await stage.poll(6);
    await stage.work();
    expect(stage.node.votes).toEqual([voteOn(own)]);
    const single = stage.endpoints[0].calls.filter((name) => name === "eth_getTransactionReceipt");
    expect(single).toHaveLength(1);
  });

  test.each([
    ["its own hash", 0, 1],
    ["the kept log, as release 0.2.0 may have", 1, 0],
  ])("with a left-out sibling that is recorded with %s", async (_, content, votes) => {
    const logs = [ofStranger(rawLog(5, 1, 0)), rawLog(5, 1, 1)];
    const stage = await setScope(logs, { where: { to: OWN } });
    const { txId, value } = voteOn(logs[content], { ordinal: 0 });
    stage.node.views.set(txId, { status: "CONFIRMED", final: true, value });
    await stage.work();
    expect(stage.node.votes).toHaveLength(votes);
  });

  test.each([
    ["no votes", 0, 1],
    ["votes of release 0.2.0, the last with the kept log", 40, 0],
  ])("looks up few of 500 left-out siblings that have %s", async (_, recorded, votes) => {
    const logs = Array.from({ length: 500 }, (_, at) => ofStranger(rawLog(5, 1, at)));
    logs.push(rawLog(5, 1, 500));
    const stage = await setScope(logs, { where: { to: OWN } });
    for (let ordinal = 0; ordinal < recorded; ordinal++) {
      const { txId, value } = voteOn(logs[ordinal === recorded - 1 ? 500 : ordinal], { ordinal });
      stage.node.views.set(txId, { status: "CONFIRMED", final: true, value });
    }
    const lookUp = vi.spyOn(stage.node.views, "get");
    await stage.work();
    expect(stage.node.votes).toHaveLength(votes);
    expect(new Set(lookUp.mock.calls.flat()).size).toBeLessThan(50);
  });

  test("holds from the cursor on when it changes, until earlier blocks are read again", async () => {
    const [before, sibling] = [ofStranger(rawLog(5, 1, 0)), rawLog(5, 1, 1)];
    const after = ofStranger(rawLog(101, 2));
    const stage = await setScope([before, sibling, after], { where: { to: OWN } });
    await stage.work();
    delete stage.settings.source.where;
    stage.chain.final = 101;
    stage.restart();
    await stage.work();
    expect(stage.node.votes).toEqual([voteOn(sibling, { ordinal: 1 }), voteOn(after)]);
    stage.restart(0);
    await stage.work();
    expect(stage.node.votes.slice(2)).toEqual([voteOn(before)]);
  });
});

describe("source.endBlock", () => {
  const [LAST, LATE] = [rawLog(50, 1), rawLog(51, 2)];

  test("is the last block with votes, also for the dry run, and its cursor does not lag", async () => {
    const stage = await setScope([LAST, LATE], { endBlock: 50 });
    await stage.work();
    await stage.poll(3);
    await stage.work(3_600_000);
    expect(stage.node.votes).toEqual([voteOn(LAST)]);
    expect([stage.state().cursor().block, stage.metric("lag_seconds")]).toEqual([50, 0]);
    expect(await listedBy(stage)).toEqual([voteOn(LAST).txId]);
  });

  test("ends the wait for a listed transaction whose receipt is of a later block", async () => {
    const stage = await setScope([LATE], { endBlock: 50 });
    stage.endpoints[0].serve = () => [{ ...LATE, blockNumber: 5 }];
    await stage.work();
    expect([stage.node.votes, stage.state().scan.oldestLeadMs()]).toEqual([[], null]);
  });

  test("may be postponed until the cursor reaches it", async () => {
    const later = rawLog(150, 3);
    const stage = await setScope([later], { endBlock: 101 });
    await stage.work();
    Object.assign(stage.chain, { final: 200 });
    stage.settings.source.endBlock = 150;
    stage.restart();
    await stage.work();
    expect(stage.node.votes).toEqual([voteOn(later)]);
  });

  test("gives no vote to a later event that an earlier reading has left open", async () => {
    const stage = await setScope([LAST, LATE], { startBlock: 1 });
    await stage.poll(20);
    Object.assign(stage.settings.source, { startBlock: 0, endBlock: 50 });
    stage.restart();
    await stage.work();
    expect(stage.node.votes).toEqual([voteOn(LAST)]);
  });
});
