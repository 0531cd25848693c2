import { expect, test } from "vitest";
import { testCluster, txIdOf, valueOf } from "../builders.ts";
import { SimClock } from "../clocks.ts";
import { MemoryChain } from "./memory-chain.ts";
import { MemoryEndpoint } from "./memory-endpoint.ts";

const WRONG_CHAIN = { code: "WRONG_CHAIN" };

/** A chain with one record in each of the blocks 1 and 2. */
function setUp() {
  const clock = new SimClock();
  const cluster = testCluster({ trustees: 3, threshold: 2 });
  const chain = new MemoryChain({ cluster }, { clock });
  for (const name of ["a", "b"]) chain.plant(txIdOf(name), valueOf(7));
  return { clock, chain, endpoint: new MemoryEndpoint(chain, { clock }) };
}

test("a rollback shortens the chain, and the next block has another hash", async () => {
  const { chain } = setUp();
  const { hash } = chain.tip;
  chain.rollBack(1);
  expect([chain.tip.number, await chain.recordsOf([txIdOf("b")], "latest")]).toEqual([1n, [null]]);
  chain.mine();
  expect(chain.tip.hash).not.toBe(hash);
});

test.each([
  ["after a minute", 60_000, {}],
  ["at once, by a read that asks for it", 0, { checksChainId: true }],
])("another chain is noticed %s", async (_, waitMs, how) => {
  const { clock, chain, endpoint } = setUp();
  const other = chain.unrelated(chain.chainId + 1);
  other.mine(2);
  endpoint.routeTo(other);
  expect((await endpoint.client.blockAt(2n))?.hash).toBe(other.tip.hash);
  expect(other.tip.hash).not.toBe(chain.tip.hash);
  await clock.advance(waitMs);
  await expect(endpoint.client.blockAt(2n, how)).rejects.toMatchObject(WRONG_CHAIN);
  await expect(endpoint.client.head()).rejects.toMatchObject(WRONG_CHAIN);
  endpoint.routeTo(chain);
  expect(await endpoint.client.head()).toBe(chain.tip);
});

test("expired logs are refused or left out, and newer ones are served", async () => {
  const { endpoint } = setUp();
  const newer = { keys: [{ block: 2n }], hasDeployment: false };
  endpoint.expiry = { beforeBlock: 2n, answer: "refusal" };
  await expect(endpoint.client.recordedIn(0n, 2n)).rejects.toMatchObject({ code: "RPC_ERROR" });
  expect(await endpoint.client.recordedIn(2n, 2n)).toMatchObject(newer);
  endpoint.expiry = { beforeBlock: 2n, answer: "empty" };
  expect(await endpoint.client.recordedIn(0n, 2n)).toMatchObject(newer);
});
