import { realClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { deployRecorder } from "../deploy.ts";
import { contractEventsAt } from "../records/read-events.ts";
import * as on from "../testing/scripted-chain.ts";
import { http, refusal } from "../testing/scripted-rpc.ts";
import { hex, parts } from "../testing/test-world.ts";

const { chainOf, failure, UNREACHABLE } = on;
const at = (current, highest) => ({ currentBlock: hex(current), highestBlock: hex(highest) });

function skippingClock() {
  const clock = { ...realClock, skippedMs: 0 };
  clock.monotonicMs = () => realClock.monotonicMs() + clock.skippedMs;
  return clock;
}

test.each([
  ["before the contract's block", { eth_syncing: at(5, 7), eth_getCode: "0x" }],
  ["without naming heights", { eth_syncing: { batchSeen: 5 }, eth_getCode: "0x" }],
  [
    "before EIP-1559",
    { eth_syncing: at(5, 7), eth_getBlockByNumber: on.block({ baseFeePerGas: null }) },
  ],
  ["without knowing its target", { eth_syncing: at(0, 0) }],
  ["after the contract's block", { eth_syncing: at(5, 5_000) }],
])("a start waits for an endpoint that syncs %s", async (_where, script) => {
  const clock = skippingClock();
  const chain = await chainOf([script], { clock });
  await failure(chain.start(), UNREACHABLE, "still syncing");
  clock.skippedMs = 3_600_000;
  await failure(chain.start(), UNREACHABLE, "still syncing");
  for (const method of Object.keys(script)) delete script[method];
  await chain.start();
});

test.each([
  ["is a few blocks behind", { eth_syncing: at(5, 8) }],
  ["only indexes transactions", { eth_syncing: at(5, 0) }],
  ["refuses the question", { eth_syncing: refusal("method not allowed") }],
  ["has a gateway that refuses it", { eth_syncing: http(403) }],
  [
    "has a current head, whatever its peers claim",
    {
      eth_syncing: at(5, 5_000),
      eth_getBlockByNumber: () => on.block({ timestamp: hex(Math.floor(Date.now() / 1_000)) }),
    },
  ],
])("an endpoint is used that %s", async (_what, script) => {
  const chain = await chainOf([script]);
  expect([(await chain.head()).number, chain.troubles]).toEqual([5n, []]);
});

test("an endpoint that begins to sync anew is passed over, and named", async () => {
  const [first, clock] = [{}, skippingClock()];
  const chain = await chainOf([first, { eth_getBlockByNumber: on.blockAt(500) }], { clock });
  expect((await chain.head()).number).toBe(5n);
  first.eth_syncing = at(5, 500);
  clock.skippedMs = 60_000;
  expect((await chain.head()).number).toBe(500n);
  const [report] = await chain.endpointReports(on.CONTRACT, on.LATEST);
  expect(report.problem).toContain("still syncing (1 % of the blocks)");
});

test("a node's reads, a deployment and an audit take nothing from a syncing endpoint", async () => {
  const chain = await chainOf([{ eth_syncing: at(5, 500), eth_getCode: "0x", eth_call: "0x" }]);
  const { url } = chain.at(0);
  await failure(chain.recordsOf(["a"], 5n, on.AGREED), UNREACHABLE, "still syncing");
  const payer = { rpcUrls: [url], chainId: chain.chainId, privateKey: `0x${"42".repeat(32)}` };
  await failure(
    deployRecorder(payer, { first: on.CLUSTER.set }, parts()),
    UNREACHABLE,
    "still syncing",
  );
  const events = contractEventsAt({ rpcUrl: url, fromBlock: 0n }, parts());
  await expect(events.look()).rejects.toThrow("still syncing");
});

test.each([
  ["after a minute", 60_000, {}],
  ["at once, by a read that asks for it", 0, { checksChainId: true }],
])("an endpoint that is routed to another chain is noticed %s", async (_, skippedMs, how) => {
  const [script, clock] = [{}, skippingClock()];
  const chain = await chainOf([script], { clock });
  await chain.blockAt(5n);
  script.eth_chainId = "0x1";
  clock.skippedMs = skippedMs;
  await expect(chain.blockAt(5n, how)).rejects.toMatchObject({ code: "WRONG_CHAIN" });
  await expect(chain.head()).rejects.toMatchObject({ code: "WRONG_CHAIN" });
});
