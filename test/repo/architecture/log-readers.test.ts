import { expect, test } from "vitest";
import { find, read } from "./lint.ts";

const PRODUCT = find("packages/*/src/**/*.ts").filter(
  (file) => !/\.test\.ts$|\.generated\.ts$|\/testing\/|^packages\/testkit\//.test(file),
);
const filesWith = (pattern: RegExp): readonly string[] =>
  PRODUCT.filter((file) => pattern.test(read(file))).toSorted();

test("one reader asks for logs, apart from the consumer kit and the local example bridge", () => {
  expect(filesWith(/"eth_getLogs"|\b(?:getLogs|getContractEvents)\(/)).toEqual([
    "packages/chain-evm/src/bridge/consumer/receipt-reader.ts",
    "packages/chain-evm/src/bridge/setup/deploy-bridge.ts",
    "packages/chain-evm/src/logs/list-logs.ts",
  ]);
});

test("one loop pages logs, and a node, which reads a page a step, shares its spans", () => {
  expect(filesWith(/\.onServed\(/)).toEqual([
    "packages/chain-evm/src/bridge/consumer/receipt-reader.ts",
    "packages/chain-evm/src/logs/log-pages.ts",
    "packages/engine/src/trustee/records/log-reader.ts",
  ]);
});
