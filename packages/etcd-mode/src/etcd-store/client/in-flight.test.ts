import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { mapInFlight } from "./in-flight.ts";

function start(count) {
  const calls = [];
  const all = mapInFlight(Array.from({ length: count }), () => {
    calls.push(Promise.withResolvers());
    return calls.at(-1).promise;
  });
  return { calls, all };
}

test("four items are in flight, and results keep the items' order", async () => {
  const { calls, all } = start(5);
  expect(calls).toHaveLength(4);
  for (const index of [3, 4, 1, 2, 0]) {
    calls[index].resolve(index);
    await setImmediate();
  }
  expect(await all).toEqual([0, 1, 2, 3, 4]);
});

test("a failure begins no further item, and waits for those in flight", async () => {
  const { calls, all } = start(9);
  const ended = all.catch((error) => error.message);
  calls[1].reject(new Error("etcd is away"));
  expect(await Promise.race([ended, setImmediate("waiting")])).toBe("waiting");
  for (const call of calls) call.resolve();
  expect(await ended).toBe("etcd is away");
  expect(calls).toHaveLength(4);
});
