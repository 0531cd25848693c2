import { expect, test } from "vitest";
import { SECOND, startSubmitter } from "./submitter-over-rpc.ts";

test("an idle submitter polls once per block, and once a second while a result is under way", async () => {
  let polls = 0;
  const counting = (method, [at]) => {
    if (method === "eth_getBlockByNumber" && at === "latest") polls++;
  };
  const world = await startSubmitter([null, null, null]);
  world.lies[2] = counting;
  const pollsDuring = async (work: Promise<void>): Promise<number> => {
    polls = 0;
    await work;
    return polls;
  };
  await world.pass(20 * SECOND);
  // Ten blocks, and two reads for the check of the charter.
  expect(await pollsDuring(world.pass(40 * SECOND))).toBeLessThanOrEqual(12);
  expect(await pollsDuring(world.passDeciding(20 * SECOND))).toBeGreaterThan(15);
  expect(await world.confirmed()).toBe(1);
  expect(await pollsDuring(world.pass(40 * SECOND))).toBeLessThanOrEqual(12);
  expect(world.problems()).toEqual([]);
});

test("an idle submitter reads its nonce only for the account's check, and once a minute for gaps", async () => {
  let reads = 0;
  const world = await startSubmitter([null, null, null]);
  await world.pass(20 * SECOND);
  world.lies[2] = (method) => {
    if (method === "eth_getTransactionCount") reads++;
  };
  await world.pass(60 * SECOND);
  expect(reads).toBeGreaterThan(0);
  expect(reads).toBeLessThanOrEqual(9);
});
