import { expect, test, vi } from "vitest";
import { guardFilter } from "../../../chain/guard/guard-events.ts";
import { Doubt } from "../../../deposits/errors.ts";
import { rawLog, word } from "../../../deposits/testing/entry.ts";
import { WATCH_LIMITS } from "../../limits.ts";
import { ROUTE } from "../../testing/stage.ts";
import { judgeStartBlock, StartCheck } from "./start-check.ts";

const DEPLOYED = 3;
const [[OWNER_SET]] = guardFilter(ROUTE.consumer, { kinds: ["owned"] }).topics;
const CONSTRUCTED = {
  ...rawLog(DEPLOYED, 900),
  address: ROUTE.consumer,
  blockHash: word(DEPLOYED),
  topics: [OWNER_SET, word(1)],
};

/** `chain.named` is the guard's `deployedAtBlock`, which on a rollup may be lower or higher. */
function connectionsTo(chain) {
  const request = async (method, [filter, block]) => {
    if (method === "eth_getLogs") return Number(filter.fromBlock) === DEPLOYED ? [CONSTRUCTED] : [];
    if (!chain.isArchive) throw new Error("missing trie node");
    return Number(block) < DEPLOYED ? "0x" : "0x60";
  };
  const guard = {
    origin: async () => ({ deployedAtBlock: chain.named }),
    readAgreed: async (_, read) => {
      if (chain.isDisputed) throw new Doubt("the endpoints disagree");
      return await read(null, { request }, {});
    },
  };
  return { guard, route: ROUTE, problems: { set: vi.fn() } };
}

test.each([
  [0, { named: 1 }, "complete"],
  [3, { named: 3 }, "complete"],
  [2, { named: 3 }, "complete"],
  [4, { named: 3 }, "late"],
  [4, { named: 3, isDisputed: true }, "unknown"],
  [3, { named: 1 }, "complete"],
  [4, { named: 1 }, "unknown"],
  [2, { named: 1, isArchive: true }, "complete"],
  [3, { named: 900, isArchive: true }, "complete"],
  [4, { named: 900, isArchive: true }, "late"],
])("for a guard of block 3, the start block %i with %j is %s", async (startBlock, chain, kind) => {
  expect(await judgeStartBlock(startBlock, connectionsTo(chain))).toMatchObject({ kind });
});

test("a late start stays reported through an outage, while the checks back off", async () => {
  const { idleLookMs } = WATCH_LIMITS;
  const chain = { named: 3 };
  const connections = connectionsTo(chain);
  const check = new StartCheck(4, connections);
  expect([check.duty().isLapsed, await check.check()]).toEqual([false, idleLookMs]);
  chain.isDisputed = true;
  expect(await check.check()).toBe(2 * idleLookMs);
  connections.guard.origin = () => Promise.reject(new Doubt("it is down"));
  expect(await check.check()).toBe(idleLookMs);
  const { isLapsed, detail } = check.duty();
  expect([isLapsed, connections.problems.set.mock.lastCall[1]]).toEqual([true, detail]);
});
