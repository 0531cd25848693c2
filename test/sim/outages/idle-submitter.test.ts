import { expect, test } from "vitest";
import { SECOND, startSubmitter } from "./submitter-over-rpc.ts";

test("an idle submitter asks little, polls no heads, and wakes for a result", async () => {
  const calls: string[] = [];
  const world = await startSubmitter([null, null, null]);
  world.lies.fill((method, [at]) => void calls.push(at === "latest" ? "head" : method));
  const during = async (work: () => Promise<void>): Promise<string[]> => {
    calls.length = 0;
    await work();
    return [...calls];
  };
  const expectIdle = async (): Promise<void> => {
    await world.pass(120 * SECOND);
    const idle = await during(() => world.pass(600 * SECOND));
    // Ten checks of a final block and two of the endpoints on all three, and twelve of the nonce on one.
    expect(idle.length).toBeLessThanOrEqual(3 * (10 + 2 * 2) + 12);
    expect(idle).toContain("eth_chainId");
    expect(idle).not.toContain("head");
  };
  await expectIdle();
  const busy = await during(() => world.passDeciding(20 * SECOND));
  expect(busy.filter((call) => call === "head").length).toBeGreaterThan(3 * 15);
  expect(await world.confirmed()).toBe(1);
  await expectIdle();
  expect(world.problems()).toEqual([]);
});

async function pollsHeads(world): Promise<boolean> {
  let hasPolled = false;
  world.lies.fill((_, [at]) => void (hasPolled ||= at === "latest"));
  await world.pass(4 * SECOND);
  return hasPolled;
}

test("a change of the tally keeps a submitter awake, though it has nothing left to send", async () => {
  const world = await startSubmitter();
  await world.pass(40 * SECOND);
  expect(await pollsHeads(world)).toBe(false);
  await world.passDeciding(20 * SECOND);
  await world.pass(8 * SECOND);
  expect(await world.confirmed()).toBe(1);
  expect(await pollsHeads(world)).toBe(true);
});

test("a submitter stays awake while its transaction waits to be mined", async () => {
  const world = await startSubmitter();
  world.chain.poolHeld = true;
  await world.passDeciding(20 * SECOND);
  await world.pass(20 * SECOND);
  expect(world.chain.poolSize).toBe(1);
  expect(await pollsHeads(world)).toBe(true);
});
