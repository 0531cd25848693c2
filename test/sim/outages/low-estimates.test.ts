import { numberToHex as hex } from "viem";
import { expect, test } from "vitest";
import { SECOND, startSubmitter } from "./submitter-over-rpc.ts";

test("results are confirmed though the only endpoint keeps estimating at the prices before a fork", async () => {
  const world = await startSubmitter();
  await world.passDeciding(60 * SECOND);
  world.chain.terms.resultGas = 113_000n;
  world.lies[0] = (method) => (method === "eth_estimateGas" ? hex(75_000) : undefined);
  await world.passDeciding(200 * SECOND);
  await world.pass(120 * SECOND);
  expect(await world.confirmed()).toBe(world.decided);
  expect([world.chain.duplicates(), world.problems()]).toEqual([[], []]);
});
