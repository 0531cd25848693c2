import { text } from "node:stream/consumers";
import { loopbackServer, SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { Installations } from "./installations.ts";

const CONSUMER = `0x${"bb".repeat(20)}`;

test("callers share one read for 90 s, and an outage is a problem and not an empty result", async () => {
  const chain = { id: "0x2", calls: 0 };
  const { url } = await loopbackServer((request, response) => {
    void text(request).then((body) => {
      const { id, method } = JSON.parse(body);
      if (method === "eth_call") chain.calls++;
      const answer = chain.calls > 1 ? {} : { result: method === "eth_chainId" ? chain.id : "0x" };
      response.end(JSON.stringify({ jsonrpc: "2.0", id, ...answer }));
    });
  });
  const clock = new SimClock();
  const installations = new Installations({ rpcUrls: [url], chainId: 2 }, clock);
  const look = () => installations.lookAt(CONSUMER);
  const empty = { findings: [], problem: null };
  expect([...(await Promise.all([look(), look()])), await look()]).toEqual([empty, empty, empty]);
  expect(chain.calls).toBe(1);
  await clock.advance(90_000);
  expect(await look()).toEqual({ findings: [], problem: expect.stringContaining("JSON-RPC") });
});
