import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { Surge } from "./surge.ts";

test("a fixed load is given up when the cluster is swamped, and says what to do", async () => {
  const surge = new Surge([], new AbortController().signal);
  const paced = surge.pace(100, 2_000, () => surge.offered >= 20);
  await expect(paced).rejects.toThrow("does not keep up with 100 ids a second");
  expect(surge.offered).toBe(20);
});

test.each([
  { first: { outcome: "PENDING" }, pending: 1, faults: [] },
  { first: { error: { code: "INTERNAL" } }, pending: 0, faults: ["a answered INTERNAL"] },
])(
  "a vote is repeated after $first, and that answer is kept",
  async ({ first, pending, faults }) => {
    const answers = [first, { outcome: "RECORDED" }];
    const server = createServer(async (request, response) => {
      await json(request);
      response.end(JSON.stringify({ results: [answers.shift()] }));
    }).listen(0, "127.0.0.1");
    onTestFinished(() => {
      server.close().closeAllConnections();
    });
    await once(server, "listening");
    const url = `http://127.0.0.1:${server.address().port}`;
    const surge = new Surge([{ name: "a", url, token: "t" }], new AbortController().signal);
    await surge.pace(10, 100, () => false);
    expect([...surge.accepted.keys()]).toEqual(["surge-0/a"]);
    expect({ pending: surge.pending, faults: [...surge.faults] }).toEqual({ pending, faults });
  },
);
