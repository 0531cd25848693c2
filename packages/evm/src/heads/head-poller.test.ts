import { SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { blockAt } from "../testing/scripted-chain.ts";
import { HeadPoller } from "./head-poller.ts";

/** Readers of one process. Each request is answered with a higher block, unless a test says otherwise. */
function start() {
  const clock = new SimClock();
  let requests = 0;
  const readerOf = (url = "http://a", tag = "latest") => {
    const poller = new HeadPoller(url, tag, clock);
    return async (options = { ageMsMax: 1_000 }, answer = async (block) => block) => {
      const call = poller.wrap(() => answer(blockAt(++requests)), options);
      return Number((await call("eth_getBlockByNumber", [tag, false]))?.number);
    };
  };
  const after = (ms: number) => (block) => clock.sleep(ms, {}).then(() => block);
  return { clock, readerOf, after, requests: () => requests };
}

test("a reader gets another reader's recent head, but never the same answer twice", async () => {
  const { readerOf } = start();
  const [first, second] = [readerOf(), readerOf()];
  expect([await first(), await second(), await second(), await first()]).toEqual([1, 1, 2, 2]);
});

test("no head is shared if it is too old, or is of another endpoint or tag", async () => {
  const { clock, readerOf } = start();
  await readerOf()();
  expect(await readerOf("http://b")()).toBe(2);
  expect(await readerOf("http://a", "finalized")()).toBe(3);
  expect(await readerOf()({})).toBe(4);
  await clock.advance(1_000);
  expect(await readerOf()()).toBe(5);
});

test("an answer that is not a block is not kept for other readers", async () => {
  const { readerOf } = start();
  await readerOf()(undefined, async () => ({ number: "0x1", hash: "nonsense" }));
  expect(await readerOf()()).toBe(2);
});

test("simultaneous polls share one request", async () => {
  const { clock, readerOf, after, requests } = start();
  const heads = Promise.all([readerOf()(undefined, after(300)), readerOf()()]);
  await clock.advance(1_000);
  expect([await heads, requests()]).toEqual([[1, 1], 1]);
});

test.each(["hangs", "fails"])(
  "a reader asks itself if another reader's request %s",
  async (how) => {
    const { clock, readerOf, after } = start();
    const answer = how === "hangs" ? after(60_000) : () => Promise.reject(new Error("aborted"));
    readerOf()(undefined, answer).catch(() => {});
    const head = readerOf()();
    await clock.advance(500);
    expect(await head).toBe(2);
  },
);

test("a reader that waits for another reader's request can be aborted", async () => {
  const { readerOf, after, requests } = start();
  void readerOf()(undefined, after(60_000));
  const stop = new AbortController();
  const head = readerOf()({ ageMsMax: 1_000, signal: stop.signal });
  stop.abort(new Error("stopped"));
  await expect(head).rejects.toThrow("stopped");
  expect(requests()).toBe(1);
});
