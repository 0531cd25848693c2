import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { expect, it, onTestFinished } from "vitest";
import { Driver } from "./driver.ts";

type Vote = { readonly txId: string };

/** A driver of one node. The node answers each vote with a status, and decides what it takes. */
async function driverOf(statusOf: (txId: string) => number) {
  const seen: string[] = [];
  const take = ({ txId }: Vote) => {
    const httpStatus = statusOf(txId);
    seen.push(txId);
    if (httpStatus === 200) driver.decided(txId);
    return httpStatus === 200 ? { httpStatus } : { httpStatus, error: {} };
  };
  const server = createServer((request, response) => {
    void json(request).then((body) => {
      const results = ((body as { votes?: Vote[] }).votes ?? [body as Vote]).map(take);
      const status = request.url === "/v1/votes" ? results[0]!.httpStatus : 200;
      response.writeHead(status, { "retry-after": "1" }).end(JSON.stringify({ results }));
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const driver = new Driver([{ name: "node", url, token: "token" }], "tx");
  onTestFinished(() => {
    driver.stop();
    server.close();
  });
  return { driver, seen };
}

it("a vote that gets 503 is sent again after Retry-After, and its latency includes the wait", async () => {
  const statuses = [503, 200];
  const { driver } = await driverOf(() => statuses.shift()!);
  await driver.pace(1, 1);
  const { dueMs, decidedMs } = driver.timings.get("tx-0")!;
  expect(decidedMs! - dueMs).toBeGreaterThan(990);
  expect(driver.votes).toEqual({ cast: 1, retried: 1 });
});

it("of a batch only the votes that got 503 are sent again", async () => {
  const busy = new Set(["tx-0", "tx-2"]);
  const { driver, seen } = await driverOf((txId) => (busy.delete(txId) ? 503 : 200));
  await driver.saturate(1, 3, 1);
  expect(seen.slice(0, 5)).toEqual(["tx-0", "tx-1", "tx-2", "tx-0", "tx-2"]);
  expect(driver.votes.retried).toBe(2);
});

it("a refusal that no retry mends is reported, and its vote is not counted", async () => {
  const { driver } = await driverOf(() => 409);
  void driver.pace(1, 1);
  await expect.poll(() => driver.refusal, { timeout: 10_000 }).toContain("409");
  expect(driver.votes).toEqual({ cast: 0, retried: 0 });
});
