import { loopbackServer } from "@quorate/testkit";
import { expect, test } from "vitest";
import { createNodeClient } from "./node-client.ts";
import { OUTCOME_PAGE } from "../outcomes.ts";

const entryAt = (position: number) => ({
  cursor: `c${position}`,
  kind: "result",
  key: `0x${position.toString(16).padStart(64, "0")}`,
  txId: `tx-${position}`,
  value: "7",
  chain: { txHash: null, blockNumber: "1" },
  reason: null,
  singleEndpoint: false,
  forged: false,
});

/** Answers with the entries after the request's cursor. */
const page =
  (count: number, more = {}) =>
  (after: number, response) => {
    const outcomes = Array.from({ length: count }, (_, i) => entryAt(after + i + 1));
    const rest = {
      next: `c${after + count}`,
      caughtUp: false,
      problem: null,
      lacking: null,
      ...more,
    };
    response.end(JSON.stringify({ outcomes, ...rest }));
  };
const refusal = (status: number, code: string) => (_after, response) =>
  response.writeHead(status).end(JSON.stringify({ error: { code, message: code } }));
const cutOff = (_after, response) => response.write('{"outcomes":[', () => response.destroy());
const silence = () => {};

/** A client of a server that gives these answers in turn, and then repeats the last. */
async function answering(...answers) {
  const asked: string[] = [];
  const { url } = await loopbackServer((request, response) => {
    const after = new URL(request.url, "http://localhost").searchParams.get("after") ?? "c0";
    const answer = answers[Math.min(asked.length, answers.length - 1)];
    asked.push(after);
    answer(Number(after.slice(1)), response);
  });
  return { asked, client: createNodeClient({ url, token: undefined }) };
}

async function readInto(cursors: string[], feed: AsyncIterable<{ cursor: string }>) {
  for await (const { cursor } of feed) cursors.push(cursor);
  return cursors;
}

test("each outcome comes once and in order, across refusals, broken answers and empty pages", async () => {
  const { client, asked } = await answering(
    page(2),
    refusal(503, "STARTING"),
    page(1),
    cutOff,
    page(0),
    page(1, { caughtUp: true }),
  );
  const retried: string[] = [];
  const onRetry = ({ code }) => void retried.push(code);
  const feed = client.outcomes({ after: "c4", follow: false, onRetry });
  expect(await readInto([], feed)).toEqual(["c5", "c6", "c7", "c8"]);
  expect(asked).toEqual(["c4", "c6", "c6", "c7", "c7", "c7"]);
  expect(retried).toEqual(["STARTING", "UNREACHABLE"]);
});

test("a follower goes on when it has caught up, asks only when it is read, and obeys its signal", async () => {
  const { client, asked } = await answering(page(1, { caughtUp: true }), page(2), silence);
  const stop = new AbortController();
  const feed = client.outcomes({ after: null, signal: stop.signal });
  for (const cursor of ["c1", "c2", "c3"]) expect((await feed.next()).value.cursor).toBe(cursor);
  expect(asked).toEqual(["c0", "c1"]);
  const waiting = feed.next();
  await expect.poll(() => asked).toHaveLength(3);
  stop.abort(new Error("enough"));
  await expect(waiting).rejects.toThrow("enough");
});

test("no outcome of a fetched page follows the signal", async () => {
  const { client } = await answering(page(2));
  const stop = new AbortController();
  const feed = client.outcomes({ signal: stop.signal });
  await feed.next();
  stop.abort(new Error("enough"));
  await expect(feed.next()).rejects.toThrow("enough");
});

test("a stalled feed yields all that it has, and then rejects with the node's reason", async () => {
  const stall = { problem: "no endpoint answers" };
  const { client } = await answering(page(OUTCOME_PAGE.max, stall), page(1, stall));
  const cursors: string[] = [];
  await expect(readInto(cursors, client.outcomes({ retryMs: 0 }))).rejects.toMatchObject({
    code: "FEED_STALLED",
    message: expect.stringContaining("no endpoint answers"),
    retryable: true,
  });
  expect(cursors).toHaveLength(OUTCOME_PAGE.max + 1);
});

test("entries that still arrive do not hide a stall", async () => {
  const { client } = await answering(page(1, { problem: "no endpoint answers" }));
  const reading = readInto([], client.outcomes({ retryMs: 1_600 }));
  await expect(reading).rejects.toMatchObject({ code: "FEED_STALLED" });
});

test("a stall is reported while it lasts, and reading goes on after it", async () => {
  const { client } = await answering(page(0, { problem: "why" }), page(1, { caughtUp: true }));
  const retried: string[] = [];
  const feed = client.outcomes({ follow: false, onRetry: ({ code }) => void retried.push(code) });
  expect([await readInto([], feed), retried]).toEqual([["c1"], ["FEED_STALLED"]]);
});

test.each([
  [400, "CURSOR_INVALID"],
  [409, "CURSOR_FOREIGN"],
  [410, "CURSOR_OUTDATED"],
  [401, "TOKEN_UNKNOWN"],
])("%i %s ends the reading at once, and never starts it again", async (status, code) => {
  const { client, asked } = await answering(refusal(status, code), page(1));
  await expect(client.outcomes({ after: "c9" }).next()).rejects.toMatchObject({ code });
  expect(asked).toEqual(["c9"]);
});

test("a reader outlasts a proxy's pages, but not a URL at which no node has answered", async () => {
  const proxyPage = (status: number) => (_after, response) =>
    response.writeHead(status).end("<html>");
  const last = page(1, { caughtUp: true });
  const { client } = await answering(proxyPage(521), page(1), proxyPage(404), last);
  expect(await readInto([], client.outcomes({ follow: false }))).toEqual(["c1", "c2"]);
  const other = await answering(proxyPage(404), last);
  await expect(other.client.outcomes().next()).rejects.toMatchObject({ code: "NOT_A_NODE" });
});
