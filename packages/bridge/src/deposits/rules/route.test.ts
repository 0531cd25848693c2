import { expect, test } from "vitest";
import { logHashOf, logKeyOf } from "../../chain/consumer/ids.ts";
import { mismatchesOf, nameOfRoute, routeOf, withIds } from "./route.ts";

const hex = (digit, bytes) => `0x${digit.repeat(2 * bytes)}`;
const [VAULT, GUARD, TOPIC] = [hex("a", 20), hex("b", 20), hex("c", 32)];
const ROUTE = { sourceChainId: 1, source: VAULT, destinationChainId: 2, consumer: GUARD };

test("the name of a route, which state files store, never changes", () => {
  const route = routeOf({
    source: { chainId: 1, address: VAULT },
    destination: { chainId: 2, consumer: GUARD },
  });
  expect(nameOfRoute(route, TOPIC)).toBe(`1 ${VAULT} 2 ${GUARD} ${TOPIC}`);
});

test("a log's key and hash depend on its position in its own transaction", () => {
  const logOf = (digit) => ({
    address: VAULT,
    topics: [TOPIC],
    data: "0x",
    transactionHash: hex(digit, 32),
  });
  const logs = [logOf("1"), logOf("1"), logOf("2")];
  const expected = [0, 1, 0].map((ordinal, at) => {
    const log = { ...logs[at], ordinal };
    return { ...log, key: logKeyOf(ROUTE, log), hash: logHashOf(ROUTE, log) };
  });
  expect(withIds(ROUTE, logs)).toEqual(expected);
});

test.each([
  ["a consumer of the same source matches", {}, []],
  ["a consumer that names no event matches", { sourceEvent: null }, []],
  ["another chain is a mismatch", { sourceChainId: 3 }, ["source.chainId"]],
  [
    "each wrong setting is named",
    { source: GUARD, sourceEvent: "0x" },
    ["source.address", "source.event"],
  ],
])("%s", (_, views, settings) => {
  const consumer = { sourceChainId: 1, source: VAULT, sourceEvent: TOPIC, ...views };
  const expected = settings.map((setting) => expect.stringContaining(setting));
  expect(mismatchesOf(consumer, ROUTE, TOPIC)).toEqual(expected);
});
