import { expect, test } from "vitest";
import { busy, SECOND, startSubmitter } from "./submitter-over-rpc.ts";

test.each([20, 300])(
  "on a chain that makes blocks only for transactions, results of an outage of %d s are recorded without another one",
  async (seconds) => {
    const world = await startSubmitter();
    await world.passDeciding(60 * SECOND);
    world.isQuiet = true;
    // The newest head is seen before the outage: after it there is no news.
    await world.pass(20 * SECOND);
    expect(await world.recorded()).toBe(world.decided);
    world.lies.fill(busy);
    await world.passDeciding(seconds * SECOND);
    expect(await world.recorded()).toBeLessThan(world.decided);
    world.lies.fill(null);
    await world.pass(40 * SECOND);
    expect(await world.recorded()).toBe(world.decided);
  },
);
