import { setImmediate } from "node:timers/promises";
import { SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { LogUnion } from "../client/log-union.ts";
import { listingChain, recordIn, word } from "../testing/listing-chain.ts";
import { block, CONTRACT } from "../testing/scripted-chain.ts";
import { hex, parts } from "../testing/test-world.ts";
import { AgreedChain } from "./agreed-chain.ts";

const OPTIONS = { chainId: 1_337, timeoutMs: 10_000 };

/** Endpoints in simulated time. `finish` advances the clock until a read has ended. */
function world(endpoints, quorum) {
  const clock = new SimClock();
  const post = async (url, { body, signal }) => {
    const { delayMs, script, ...own } = endpoints[Number(new URL(url).port) - 1];
    const { id, method, params } = JSON.parse(body);
    if (delayMs) await clock.sleep(delayMs, { signal });
    const answer = { ...listingChain({ head: 20, logs: [recordIn(5, 1)], ...own }), ...script }[
      method
    ];
    const result = typeof answer === "function" ? answer({ params }) : (answer ?? null);
    return { status: 200, location: null, body: [Buffer.from(JSON.stringify({ id, result }))] };
  };
  const rpcUrls = endpoints.map((_, at) => `http://127.0.0.1:${at + 1}`);
  const finish = async (read) => {
    const ended = Promise.allSettled([read]).then(() => true);
    while (!(await Promise.race([ended, setImmediate(false)]))) await clock.advance(100);
    return await read;
  };
  const chain = new AgreedChain({ ...OPTIONS, rpcUrls }, { ...parts(), clock, post }, quorum);
  return { chain, clock, finish };
}

const slow = { delayMs: 2_000 };
const serving = (change) => ({
  script: { eth_getBlockByNumber: block({ number: hex(20), hash: word(20), ...change }) },
});

test("two quick endpoints on a fork do not outvote a majority", async () => {
  const fork = serving({ hash: word(666) });
  const { chain, finish } = world([fork, fork, slow, slow, slow], "majority");
  expect(await finish(chain.hashAt(20n, {}))).toBe(word(20));
  expect(chain.pool.whyAside(0)).toMatch(/^disagreed/);
  expect(await finish(chain.head({}))).toMatchObject({ hash: word(20) });
});

test.each([
  ["pair", 19n],
  ["majority", 18n],
  [5, 16n],
])("the head for the quorum %s is the highest block that it has", async (quorum, number) => {
  const { chain, finish } = world(
    [20, 19, 18, 17, 16].map((head) => ({ head })),
    quorum,
  );
  expect(await finish(chain.head({}))).toMatchObject({ number });
});

test("one endpoint cannot attach its own time to the agreed head", async () => {
  const { chain, finish } = world([{}, serving({ timestamp: hex(9e9) }), slow], "pair");
  expect((await finish(chain.head({}))).timestampSeconds).toBe(BigInt(block().timestamp));
});

test("a quick stalled endpoint does not hide the newest blocks from a command", async () => {
  const { chain, finish } = world([{ head: 4 }, {}, slow], "majority");
  expect(await finish(chain.highestHead({}))).toMatchObject({ number: 20n });
});

test("the only endpoint that lists a log is awaited, although it is slow", async () => {
  const blind = { list: () => [] };
  const { chain, finish } = world([blind, blind, slow], "majority");
  const query = { filter: { address: CONTRACT } };
  const read = new LogUnion(chain.pool).read(query, { from: 0, to: 20 }, (logs) => logs);
  expect(await finish(read)).toMatchObject([{ transactionHash: word(1) }]);
});

test("a silent endpoint costs a command one timeout", async () => {
  const { chain, clock, finish } = world([{}, {}, { delayMs: 1e9 }], "majority");
  for (let reads = 0; reads < 5; reads++) await finish(chain.highestHead({}));
  expect(clock.monotonicMs()).toBeLessThan(2 * OPTIONS.timeoutMs);
});

test("URLs that differ in credentials, a fragment or a trailing slash are one endpoint", () => {
  const rpcUrls = ["http://localhost:1/v", "http://a:b@LOCALHOST:1/v", "http://localhost:1/v/#2"];
  expect(new AgreedChain({ ...OPTIONS, rpcUrls }, parts(), "pair").pool.labels).toHaveLength(1);
});
