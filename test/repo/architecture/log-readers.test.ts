import { expect, test } from "vitest";
import { find, read } from "./lint.ts";

const PRODUCT = find("packages/*/src/**/*.ts").filter(
  (file) => !/\.test\.ts$|\.generated\.ts$|\/testing\/|^packages\/testkit\//.test(file),
);
const filesWith = (pattern: RegExp): readonly string[] =>
  PRODUCT.filter((file) => pattern.test(read(file))).toSorted();

test("one reader asks for logs, apart from the consumer kit and the local example bridge", () => {
  expect(filesWith(/"eth_getLogs"|\b(?:getLogs|getContractEvents)\(/)).toEqual([
    "packages/bridge/src/chain/consumer/receipt-reader.ts",
    "packages/bridge/src/chain/setup/deploy-bridge.ts",
    "packages/evm/src/logs/list-logs.ts",
  ]);
});

test("one loop pages logs, and a node, which reads a page a step, shares its spans", () => {
  expect(filesWith(/\.onServed\(/)).toEqual([
    "packages/bridge/src/chain/consumer/receipt-reader.ts",
    "packages/engine/src/trustee/records/log-reader.ts",
    "packages/evm/src/logs/log-pages.ts",
  ]);
});
