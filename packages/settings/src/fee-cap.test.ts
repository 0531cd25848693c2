import { unwrap } from "@quorate/core";
import { expect, test } from "vitest";
import { NO_FEE_CAP_WEI, nodeFeeCapWei } from "./fee-cap.ts";
import { loadSettings } from "./load-settings.ts";
import { nodeSchema } from "./schemas.ts";

const GWEI = 10n ** 9n;
const NODE = [
  "clusterId=main",
  "nodeId=trustee-1",
  `charter=0x${"11".repeat(32)}`,
  "keyFile=node.key",
  "order=trustees",
  "network.listen=/ip4/127.0.0.1/tcp/1",
  "chain.chainId=1",
  "chain.rpcUrls=http://127.0.0.1:1",
  `chain.contractAddress=0x${"11".repeat(20)}`,
];

test.for([
  [1, [], NO_FEE_CAP_WEI],
  [1, ["sender.batchMax=5"], NO_FEE_CAP_WEI],
  [1, ["sender.feeCapGwei=500"], 500n * GWEI],
  [2, [], 500n * GWEI],
  [2, ["sender.feeCapGwei=700"], 700n * GWEI],
])("with a first charter of rules version %i and the settings %j", ([version, set, capWei]) => {
  const request = { schema: nodeSchema, file: null, env: {}, set: [...NODE, ...set] };
  expect(nodeFeeCapWei(unwrap(loadSettings(request)), { rules: { version } })).toBe(capWei);
});

test("a cap that a program sets on loaded settings holds", () => {
  const request = { schema: nodeSchema, file: null, env: {}, set: [...NODE, "sender.batchMax=5"] };
  const loaded = unwrap(loadSettings(request));
  const settings = { ...loaded, sender: { ...loaded.sender, feeCapGwei: 30 } };
  expect(nodeFeeCapWei(settings, { rules: { version: 1 } })).toBe(30n * GWEI);
});
