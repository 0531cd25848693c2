import { keccak256 } from "@quorate/core";
import { Problems } from "@quorate/core/runtime";
import { AgreedChain } from "@quorate/evm";
import { memoryLogger, SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { ChannelMonitor } from "./channel-monitor.ts";

const [DVN, LIBRARY, ENDPOINT] = ["d1", "d2", "d3"].map((byte) => `0x${byte.repeat(20)}`);
const digitsOf = (value) => BigInt(value).toString(16).padStart(64, "0");
const selectorOf = (view) => Buffer.from(keccak256(Buffer.from(view))).toString("hex", 0, 4);

/** One scripted chain plays both sides. The scenario `layerzero-channel` uses LayerZero's contracts. */
function setUp(changes) {
  const clock = new SimClock();
  const world = { sent: 3, final: 3, verified: 3, lagMs: 0, ...changes };
  const call = ({ data }, block) => {
    const views = {
      "path()": [1, 2, 3, 4],
      "sendLibrary()": [LIBRARY],
      "receiveLibrary()": [LIBRARY],
      "isRegisteredLibrary(address)": [1],
      "eid()": [1],
      "inboundNonce(address,uint32,bytes32)": [world.verified],
      "outboundNonce(address,uint32,bytes32)": [block === "latest" ? world.sent : world.final],
    };
    const name = Object.keys(views).find((view) => data.startsWith(selectorOf(view), 2));
    if (views[name]?.[0] === null)
      return { error: { code: -32_000, message: "missing trie node" } };
    return { result: `0x${(views[name] ?? []).map(digitsOf).join("")}` };
  };
  const results = {
    eth_chainId: "0x1",
    eth_syncing: false,
    eth_getCode: `0x7f${digitsOf(ENDPOINT)}`,
  };
  const post = async (_, { body }) => {
    const { id, method, params } = JSON.parse(body);
    const answer = method === "eth_call" ? call(...params) : { result: results[method] };
    return { status: 200, location: null, body: [Buffer.from(JSON.stringify({ id, ...answer }))] };
  };
  const tools = { clock, logger: memoryLogger(), post };
  const open = () =>
    new AgreedChain({ rpcUrls: ["http://127.0.0.1:1"], chainId: 1, timeoutMs: 1_000 }, tools, 1);
  const problems = new Problems(tools);
  const cursor = () => ({ block: 7, timeMs: clock.nowMs() - world.lagMs });
  const monitor = new ChannelMonitor(
    { source: DVN, consumer: DVN },
    { source: open(), destination: open(), cursor, problems, clock },
  );
  const checkAfter = async (minutes) => {
    for (let polls = 0; polls < 2 * minutes; polls++)
      await clock.advance(await monitor.poll(new AbortController().signal));
    return problems.checks()[0].detail;
  };
  return { world, monitor, checkAfter };
}

test("a final packet that stays unverified is named with its recovery, until it is verified", async () => {
  const { world, monitor, checkAfter } = setUp({ verified: 1 });
  expect(await checkAfter(4)).toBe("works");
  expect(await checkAfter(2)).toMatch(/nonce 2 .* \(1 so far\).*nilify/);
  expect(monitor.blockedMs).toBe(360_000);
  world.verified = 3;
  expect(await checkAfter(1)).toBe("works");
  expect(monitor.blockedMs).toBe(0);
});

test("a packet that is not final is not a gap", async () => {
  expect(await setUp({ sent: 9 }).checkAfter(10)).toBe("works");
});

test("a backlog that keeps moving is not a gap", async () => {
  const { world, checkAfter } = setUp({ sent: 9, final: 9 });
  for (; world.verified < 7; world.verified++) expect(await checkAfter(3)).toBe("works");
});

test("without the state of final blocks, a gap is found once the head has become final", async () => {
  const { checkAfter } = setUp({ sent: 4, final: null, lagMs: 600_000 });
  expect(await checkAfter(14)).toBe("works");
  expect(await checkAfter(2)).toContain("nonce 4");
});

test("a channel that can't be read counts as blocked", async () => {
  const { monitor, checkAfter } = setUp({ verified: null });
  expect(await checkAfter(6)).toContain("can't be read");
  expect(monitor.blockedMs).toBe(360_000);
});
