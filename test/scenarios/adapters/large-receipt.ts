import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { toEventSelector, toHex } from "viem";
import { Chain } from "../lib/adapters/chain.ts";
import { Crossing } from "../lib/adapters/crossing.ts";
import { type ObserverProcess, startObserver } from "../lib/bridge/observer-process.ts";
import { jsonRpc } from "../lib/json-rpc.ts";
import type { Scenario } from "../lib/scenario.ts";

const EVENT = "Sent(uint256 indexed kind)";
const SOURCE = `0x${"50".repeat(20)}`;
const BLOCK_GAS = 60_000_000;
const PEAK_MIB_MAX = 400;

const push = (value: number): string => `62${value.toString(16).padStart(6, "0")}`;
/** Code that emits the event. The route keeps only kind 1, but must number the others too. */
const emit = (kind: number, dataBytes = 0): string =>
  `${push(kind)}7f${toEventSelector(EVENT).slice(2)}${push(dataBytes)}5fa2`;
/** Code that repeats the padding until 200,000 gas are left, and then emits the deposit. */
const floodOf = (padding: string): string => `0x5b${padding}${push(200_000)}5a115f57${emit(1)}`;

/** The first makes the largest receipt, and the others the most that an observer has to keep. */
const PADDINGS = {
  "empty logs": "5f5fa0".repeat(100),
  "long logs of the event": emit(0, 20_000),
  "short logs of the event": emit(0).repeat(10),
};

export const scenario: Scenario = {
  name: "large-receipt",
  summary:
    "one transaction fills a block of 60 million gas with logs: its deposit is recorded, and no observer needs over 400 MiB",
  short: false,
  // The third takes minutes, because an observer asks its node about each log that its filter leaves out.
  settings: { paddings: 2 },
  play: async (context) => {
    const [from, to] = await Chain.startTwo(context);
    const { rpcUrl, accounts } = from.anvil;
    await jsonRpc(rpcUrl, "evm_setBlockGasLimit", [toHex(BLOCK_GAS)]);
    const crossing = await Crossing.start(context, from, to);
    const route = crossing.routeOf({ source: SOURCE, consumer: crossing.recorder });
    // The first observer reads three answers at once. Anvil is slow to build them.
    const endpoints = [[1, 2, 3].map((number) => `${rpcUrl}/?${number}`), [rpcUrl]];
    const settings = { event: EVENT, where: { kind: 1 }, timeoutMs: 60_000 };
    for (const [index, urls] of endpoints.entries()) {
      const node = crossing.cluster.nodes[index];
      const observer = await startObserver(node, route, urls, undefined, settings);
      context.atEnd(() => observer.process().kill());
      crossing.observers.push(observer);
    }

    const problems = [];
    const detail = {};
    const records = async () => (await crossing.recorder.events("Recorded")).length;
    const paddings = Object.entries(PADDINGS).slice(0, context.settings.paddings);
    for (const [index, [name, padding]] of paddings.entries()) {
      await jsonRpc(rpcUrl, "anvil_setCode", [SOURCE, floodOf(padding)]);
      const transaction = { from: accounts[0].address, to: SOURCE, gas: toHex(BLOCK_GAS) };
      const hash = await jsonRpc(rpcUrl, "eth_sendTransaction", [transaction]);
      await crossing.until(`the deposit among ${name}`, async () => (await records()) > index);
      const [three, one] = await Promise.all(crossing.observers.map(peakMibOf));
      const receipt = await jsonRpc(rpcUrl, "eth_getTransactionReceipt", [hash]);
      assert(Number(receipt.gasUsed) > 0.99 * BLOCK_GAS, "the block is not full");
      const size = `${receipt.logs.length} logs in ${JSON.stringify(receipt).length} bytes`;
      detail[name] = `${size}: a peak of ${three} MiB with three endpoints, and ${one} with one`;
      context.say(detail[name]);
      if (Math.max(three, one) > PEAK_MIB_MAX) problems.push(`${name}: ${detail[name]}`);
    }
    return { problems, detail };
  },
};

async function peakMibOf(observer: ObserverProcess): Promise<number> {
  const status = await readFile(`/proc/${observer.process().pid}/status`, "utf8");
  return Math.ceil(Number(/VmHWM:\s*(\d+)/.exec(status)[1]) / 1_024);
}
